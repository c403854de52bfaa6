using System.Diagnostics.Metrics;
using Moldau.Broker.Tests.Coordination;
using Moldau.Broker.Tests.Handlers.Telemetry;
using Moldau.Broker.Tests.Node;
using Moldau.Broker.Tests.Quotas;
using Moldau.Broker.Tests.Sharing;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Metrics;

/// <summary>Tests that a node keeps no series and no object for a topic, group or client that is gone or has moved.</summary>
public sealed class ChurnTests
{
    private const string Gone = "gone-";

    private static readonly (string, string)[] Settings =
    [
        .. ShareWorld.NodeSettings,
        ("moldau.metrics.listener", "node:9404"),
        ("offsets.topic.num.partitions", "2"),
        ("transaction.state.log.num.partitions", "1"),
        ("transaction.state.log.replication.factor", "1"),
        ("transaction.state.log.min.isr", "1"),
        ("transactional.id.expiration.ms", "600000"),
        ("transaction.remove.expired.transaction.cleanup.interval.ms", "600000"),
        ("errors.deadletterqueue.auto.create.topics.enable", "true"),
        ("connections.max.idle.ms", "-1"),
    ];

    // Events are a history of bounded size. Pools, buffers and caches keep their last content until their next use. The last four
    // lead to the nodes of other tests.
    private static readonly HashSet<string> LeftOut =
    [
        "EventStore",
        "LoopPool`1",
        "PooledCall`2",
        "StringCache",
        "ShardWriter",
        "MetadataHash",
        "Meter",
        "ActivitySource",
        "ExecutionContext",
        "ArrayPoolWatch",
    ];

    [Theory]
    [Trait("category", "full")]
    [InlineData(1UL, true)]
    [InlineData(2UL, false)]
    public void After_churn_a_node_has_the_series_and_objects_of_a_fresh_one(ulong seed, bool isScraped)
    {
        const int Subjects = 24;
        // Each kind is used on the fresh node too, because the node creates internal topics and pools on demand.
        Remains fresh = Churn(seed, subjects: 1, isScraped),
            aged = Churn(seed, Subjects, isScraped);

        Assert.Empty(aged.Series.Except(fresh.Series));
        string[] grown =
        [
            .. from each in aged.Objects
            let more = each.Count() - fresh.Objects[each.Key].Count()
            where more >= Subjects - 1
            select $"{more} more in {each.Last().Path}",
        ];
        Assert.True(aged.Names.Count + grown.Length == 0, string.Join('\n', aged.Names.Concat(grown).Take(20)));
    }

    [Fact]
    public void Share_groups_that_are_gone_have_no_series_and_leave_the_next_group_its_name() =>
        NodeWorld.Run(
            static async world =>
            {
                Uuid topic = await world.CreateTopicAsync("t");
                RawClient client = await world.ConnectAsync();
                await new GroupApiClient(client, "").FindCoordinatorAsync(4, 0, "g");
                await world.Scheduler.Delay(TimeSpan.FromSeconds(2));
                foreach (int[] numbers in Enumerable.Range(0, 1000).Chunk(50))
                {
                    foreach (ShareMember member in await Task.WhenAll(numbers.Select(i => JoinShareGroupAsync(world, topic, $"{Gone}{i}"))))
                        await member.CloseAsync();
                }

                await world.Scheduler.Delay(TimeSpan.FromSeconds(1));

                await JoinShareGroupAsync(world, topic, "next");

                string[] series =
                [
                    .. (await ScrapeAsync(world)).Names.Where(static each =>
                        each.StartsWith("moldau_share_lost", StringComparison.Ordinal)
                    ),
                ];
                Assert.Equal(3, series.Length);
                Assert.All(series, static each => Assert.Contains("group=\"next\"", each, StringComparison.Ordinal));
            },
            Settings
        );

    [Fact]
    public void Scrapes_do_not_keep_the_series_of_an_idle_client_with_a_quota() =>
        NodeWorld.Run(
            static async world =>
            {
                const string Rate = """kafka_server_produce_byte_rate{user="",client_id="app"}""";
                await world.CreateTopicAsync("t");
                RawClient client = await world.ConnectAsync();
                await ClientQuotaTests.SetAsync(client, "producer_byte_rate", 1e6, ("client-id", null));
                await client.AskAsync(Batches.Produce("t", 0, Batches.Of(world.Now(), "a")), 9, "app");
                Assert.True((await ScrapeAsync(world))[Rate] > 0);
                for (int i = 0; i < 3; i++)
                {
                    await world.Scheduler.Delay(TimeSpan.FromSeconds(6));
                    await ScrapeAsync(world);
                }

                Assert.DoesNotContain(Rate, (await ScrapeAsync(world)).Names);
            },
            Settings
        );

    [Fact]
    public void The_series_of_a_group_and_of_a_fetcher_move_with_the_leadership() =>
        ClusterWorld.Run(
            1,
            static async cluster =>
            {
                const string Rebalances = """kafka_consumergroup_group_rebalances_total{group="g"}""";
                await new GroupApiClient(await cluster.ConnectAsync(1), "g").FindCoordinatorAsync(4);
                await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(2));
                int first = cluster.Node(1).Context.Metadata.Image.Topics.Find("__consumer_offsets")!.Partition(0)!.Leader,
                    second = (first % 3) + 1,
                    third = (second % 3) + 1;
                string fetches = $$"""kafka_server_fetcherstats_requests_total{clientId="ReplicaFetcherThread-0-{{first}}"}""";
                await new GroupApiClient(await cluster.ConnectAsync(first), "g").JoinAsMemberAsync(5);
                Assert.Equal(1, (await ScrapeAsync(cluster, first))[Rebalances]);
                Assert.True((await ScrapeAsync(cluster, third))[fetches] > 0);

                var move = new AlterPartitionReassignmentsRequest
                {
                    Topics = [new() { Name = "__consumer_offsets", Partitions = [new() { Replicas = [second, third] }] }],
                };
                await (await cluster.ConnectAsync(1)).AskAsync(move, 0);
                await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(2));

                Assert.DoesNotContain(Rebalances, (await ScrapeAsync(cluster, first)).Names);
                Assert.DoesNotContain(fetches, (await ScrapeAsync(cluster, third)).Names);
            },
            ("moldau.metrics.listener", "node{id}:9404"),
            ("offsets.topic.num.partitions", "1"),
            ("offsets.topic.replication.factor", "3")
        );

    private static Remains Churn(ulong seed, int subjects, bool isScraped)
    {
        Remains? remains = null;
        NodeWorld.Prepare(
            async world =>
            {
                await world.StartNodeAsync(Settings);
                RawClient lasting = await world.ConnectAsync();
                await PrepareAsync(world, lasting);
                var random = new Random((int)seed);
                for (int i = 0; i < subjects; i++)
                {
                    await ComeAndGoAsync(world, lasting, $"{Gone}{i}", random);
                    await world.Scheduler.Delay(TimeSpan.FromSeconds(random.Next(20)));
                }

                // Longer than a client is remembered after its last connection.
                for (int minutes = 0; minutes < 65; minutes += 5)
                {
                    await world.Scheduler.Delay(TimeSpan.FromMinutes(5));
                    if (isScraped)
                        await ScrapeAsync(world);
                }

                remains = await RemainsOfAsync(world);
            },
            limit: TimeSpan.FromHours(2)
        );
        return remains!;
    }

    private static async Task PrepareAsync(NodeWorld world, RawClient client)
    {
        foreach (string quota in (string[])["producer_byte_rate", "consumer_byte_rate", "request_percentage", "controller_mutation_rate"])
            await ClientQuotaTests.SetAsync(client, quota, 1e6, ("client-id", null));
        await TelemetryTests.SubscribeAsync(client, "all", ("metrics", "*"));
        await new GroupApiClient(client, "").FindCoordinatorAsync(4, 0, "g");
        await new GroupApiClient(client, "").FindCoordinatorAsync(4, 1, "tx");
        await world.CreateTopicAsync("dlq.all");
    }

    // A topic, a client and groups of each kind, all with the name in theirs.
    private static async Task ComeAndGoAsync(NodeWorld world, RawClient lasting, string name, Random random)
    {
        RawClient client = await world.ConnectAsync();
        await client.AskAsync(new ApiVersionsRequest { ClientSoftwareName = name, ClientSoftwareVersion = "1" }, 3, name);
        var create = new CreateTopicsRequest
        {
            TimeoutMs = 10_000,
            Topics =
            [
                new()
                {
                    Name = name,
                    NumPartitions = random.Next(1, 4),
                    ReplicationFactor = 1,
                },
            ],
        };
        Uuid topic = (await client.AskAsync(create, 7, name)).Topics[0].TopicId;
        await lasting.AskAsync(Batches.Produce(name, 0, Batches.Of(world.Now(), "a", "b")), 9);
        Func<Task>[] uses =
        [
            () => ProduceAndFetchAsync(world, client, name),
            () => PushMetricsAsync(client),
            () => UseGroupsAsync(client, name),
            () => UseShareGroupAsync(world, client, topic, name),
        ];
        random.Shuffle(uses);
        foreach (Func<Task> use in uses)
            await use();
        Assert.Contains((await ScrapeAsync(world)).Names, each => each.Contains($"group=\"{name}-share\"", StringComparison.Ordinal));

        foreach (string kind in (string[])["classic", "consumer", "simple", "share"])
            Assert.Equal((kind, ErrorCode.None), (kind, await new GroupApiClient(client, $"{name}-{kind}").DeleteAsync(2)));
        var delete = new DeleteTopicsRequest { TimeoutMs = 10_000, TopicNames = [name] };
        Assert.Equal(0, (await client.AskAsync(delete, 5, name)).Responses[0].ErrorCode);
        await client.CloseAsync();
    }

    private static async Task ProduceAndFetchAsync(NodeWorld world, RawClient client, string name)
    {
        var init = new InitProducerIdRequest { TransactionalId = name, TransactionTimeoutMs = 1000 };
        InitProducerIdResponse producer = await client.AskAsync(init, 4, name);
        ProduceResponse written = await client.AskAsync(Batches.ProduceInTransaction(name, name, producer, world.Now()), 12, name);
        Assert.Equal(0, written.Responses[0].PartitionResponses[0].ErrorCode);
        FetchRequest fetch = Batches.Fetch(name, 0, 0);
        fetch.SessionEpoch = 0;
        Assert.NotEqual(0, (await client.AskAsync(fetch, 12, name)).SessionId);
    }

    private static async Task PushMetricsAsync(RawClient client)
    {
        GetTelemetrySubscriptionsResponse subscription = await client.AskAsync(new GetTelemetrySubscriptionsRequest(), 0);
        Assert.Equal(ErrorCode.None, await TelemetryTests.PushAsync(client, subscription, Otlp.Push(($"{Gone}rate", -1, 2.5))));
    }

    private static async Task UseGroupsAsync(RawClient client, string name)
    {
        var classic = new GroupApiClient(client, $"{name}-classic");
        JoinGroupResponse joined = await classic.JoinAsMemberAsync(5);
        await classic.SyncAsync(3, joined.MemberId, joined.GenerationId, []);
        await classic.CommitAsync(8, 1, joined.MemberId, joined.GenerationId, name);
        await classic.LeaveAsync(3, joined.MemberId);
        await new GroupApiClient(client, $"{name}-simple").CommitAsync(8, 1, topic: name);
        var consumer = new ConsumerGroupHeartbeatRequest
        {
            GroupId = $"{name}-consumer",
            MemberId = "m",
            RebalanceTimeoutMs = 60_000,
            SubscribedTopicNames = [name],
            TopicPartitions = [],
        };
        Assert.Equal(0, (await client.AskAsync(consumer, 1)).ErrorCode);
        await client.AskAsync(
            new ConsumerGroupHeartbeatRequest
            {
                GroupId = consumer.GroupId,
                MemberId = "m",
                MemberEpoch = -1,
            },
            1
        );
    }

    private static async Task UseShareGroupAsync(NodeWorld world, RawClient client, Uuid topic, string name)
    {
        string group = $"{name}-share";
        await ConfigureAsync(client, group, ("share.auto.offset.reset", "earliest"), ("errors.deadletterqueue.topic.name", "dlq.all"));
        var join = new ShareGroupHeartbeatRequest
        {
            GroupId = group,
            MemberId = "m",
            SubscribedTopicNames = [name],
        };
        Assert.Equal(0, (await client.AskAsync(join, 1)).ErrorCode);
        await world.Scheduler.Delay(TimeSpan.FromSeconds(2));
        ShareMember member = await ShareMember.ConnectAsync(world, "m", group);
        Assert.NotEmpty(ShareMember.Acquired(await member.FetchAsync(topic, 5000)));
        Assert.Equal(ErrorCode.None, await member.AcknowledgeAsync(topic, 0, 0, type: 3));
        await world.Scheduler.Delay(TimeSpan.FromSeconds(1));
        await member.CloseAsync();
        await client.AskAsync(
            new ShareGroupHeartbeatRequest
            {
                GroupId = group,
                MemberId = "m",
                MemberEpoch = -1,
            },
            1
        );
        await ConfigureAsync(client, group, ("share.auto.offset.reset", null), ("errors.deadletterqueue.topic.name", null));
    }

    private static async Task<ShareMember> JoinShareGroupAsync(NodeWorld world, Uuid topic, string group)
    {
        RawClient client = await world.ConnectAsync();
        var join = new ShareGroupHeartbeatRequest
        {
            GroupId = group,
            MemberId = "m",
            SubscribedTopicNames = ["t"],
        };
        Assert.Equal(0, (await client.AskAsync(join, 1)).ErrorCode);
        await client.CloseAsync();
        await world.Scheduler.Delay(TimeSpan.FromSeconds(2));
        ShareMember member = await ShareMember.ConnectAsync(world, "m", group);
        await member.FetchAsync(topic, 500);
        return member;
    }

    private static async Task ConfigureAsync(RawClient client, string group, params (string Name, string? Value)[] settings)
    {
        var alter = new IncrementalAlterConfigsRequest { Resources = [new() { ResourceType = 32, ResourceName = group }] };
        foreach ((string name, string? value) in settings)
            alter
                .Resources[0]
                .Configs.Add(
                    new()
                    {
                        Name = name,
                        Value = value,
                        ConfigOperation = (sbyte)(value is null ? 1 : 0),
                    }
                );
        Assert.Equal(0, (await client.AskAsync(alter, 1)).Responses[0].ErrorCode);
    }

    private static async Task<Remains> RemainsOfAsync(NodeWorld world)
    {
        List<Retained> objects = RetainedObjects.Of(world.Node, IsLeftOut);
        return new Remains(
            [.. (await ScrapeAsync(world)).Names.Where(static each => !each.Contains("quantile=", StringComparison.Ordinal))],
            [
                .. objects
                    .Where(static each => each.Value is string text && text.Contains(Gone, StringComparison.Ordinal))
                    .DistinctBy(static each => each.Holder)
                    .Select(static each => each.Path),
            ],
            objects.ToLookup(static each => each.Holder)
        );
    }

    private static bool IsLeftOut(Type type) =>
        type.Namespace?.StartsWith("Moldau.Simulation", StringComparison.Ordinal) == true
        || type.Assembly == typeof(ChurnTests).Assembly
        || type.IsAssignableTo(typeof(IRequest))
        || type.IsAssignableTo(typeof(IResponse))
        || type.IsAssignableTo(typeof(Instrument))
        || LeftOut.Contains(type.Name);

    private static Task<ScrapedMetrics> ScrapeAsync(NodeWorld world) => ScrapedMetrics.ReadAsync(world.World, "node");

    private static Task<ScrapedMetrics> ScrapeAsync(ClusterWorld cluster, int node) =>
        ScrapedMetrics.ReadAsync(cluster.World, $"node{node}");

    /// <summary>Represents what a node has in the end.</summary>
    /// <param name="Series">The series of a scrape.</param>
    /// <param name="Names">The fields that hold the name of a subject.</param>
    /// <param name="Objects">The objects that each field holds.</param>
    private sealed record Remains(string[] Series, HashSet<string> Names, ILookup<string, Retained> Objects);
}
