using Moldau.Broker.Tests.Metrics;
using Moldau.Broker.Tests.Node;
using Moldau.Broker.Tests.Sharing;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Quotas;

/// <summary>Quotas of clients on whole nodes: set through the API, in effect without a restart.</summary>
public sealed class ClientQuotaTests
{
    private const int Throttled = 1000;

    [Fact]
    public void A_producer_beyond_its_quota_is_answered_and_then_muted() =>
        NodeWorld.Run(async world =>
        {
            await world.CreateTopicAsync("t");
            RawClient admin = await world.ConnectAsync(),
                client = await world.ConnectAsync();
            Assert.Equal(0, await ProduceAsync(world, client, 5000));
            await SetAsync(admin, "producer_byte_rate", 500, ("client-id", "test"));
            int throttleMs = await ProduceAsync(world, client, 10_000);
            Assert.InRange(throttleMs, 10_000, 11_500);
            long start = world.Time.GetTimestamp();
            await client.AskAsync(new ApiVersionsRequest(), 0);
            Assert.InRange(world.Time.GetElapsedTime(start).TotalMilliseconds, throttleMs - 10, throttleMs + 1000);
            await SetAsync(admin, "producer_byte_rate", null, ("client-id", "test"));
            Assert.Equal(0, await ProduceAsync(world, client, 10_000));
        });

    [Fact]
    public void The_throttle_time_of_a_client_is_a_metric() =>
        NodeWorld.Run(
            async world =>
            {
                await world.CreateTopicAsync("t");
                await SetAsync(await world.ConnectAsync(), "producer_byte_rate", 500, ("user", "ANONYMOUS"), ("client-id", "test"));
                Assert.InRange(await ProduceAsync(world, await world.ConnectAsync(), 10_000), 10_000, 11_500);
                var http = new HttpClientOfWorld(world.World.Driver.Transport, "node", 9404);
                var metrics = new ScrapedMetrics((await http.GetAsync("/metrics")).Body);
                Assert.InRange(metrics["kafka_server_produce_throttle_time{user=\"ANONYMOUS\",client_id=\"test\"}"], 10_000, 11_500);
            },
            ("moldau.metrics.listener", "node:9404")
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_consumer_beyond_its_quota_gets_an_empty_response_and_reads_the_records_later(bool hasSession) =>
        NodeWorld.Run(async world =>
        {
            await world.CreateTopicAsync("t");
            RawClient admin = await world.ConnectAsync(),
                client = await world.ConnectAsync();
            for (int i = 0; i < 4; i++)
                await ProduceAsync(world, admin, 4000);
            await SetAsync(admin, "consumer_byte_rate", 500, ("user", "ANONYMOUS"));
            FetchRequest request = Batches.Fetch("t", 0, 0, maxBytes: 4500);
            if (hasSession)
                request.SessionEpoch = 0;
            FetchResponse first = await client.AskAsync(request, 11);
            Assert.Equal((0, 4000), (first.ThrottleTimeMs, Batches.Values(first.Responses[0].Partitions[0].Records)[0].Length));
            if (hasSession)
            {
                (request.SessionId, request.SessionEpoch) = (first.SessionId, 1);
                request.Topics[0].Partitions[0].FetchOffset = 1;
            }

            FetchResponse second = await client.AskAsync(request, 11);
            Assert.InRange(second.ThrottleTimeMs, Throttled, 10_000);
            Assert.Equal((first.SessionId, 0, 0), (second.SessionId, second.Responses.Count, second.ErrorCode));
            // The empty response does not count, so that the client can go on once the first one is forgotten.
            await world.Scheduler.Delay(TimeSpan.FromSeconds(12));
            if (hasSession)
                request.SessionEpoch = 2;
            FetchResponse third = await client.AskAsync(request, 11);
            Assert.Equal((0, 4000), (third.ThrottleTimeMs, Batches.Values(third.Responses[0].Partitions[0].Records)[0].Length));
        });

    [Fact]
    public void A_member_of_a_share_group_beyond_the_quota_of_consumers_gets_its_records_and_is_throttled() =>
        ShareWorld.Run(
            async (world, topic) =>
            {
                RawClient admin = await world.ConnectAsync();
                await ProduceAsync(world, admin, 10_000);
                await SetAsync(admin, "consumer_byte_rate", 500, ("user", "ANONYMOUS"));
                ShareMember member = await ShareMember.ConnectAsync(world, "one");
                ShareFetchResponse response = await member.FetchAsync(topic, 5000);
                Assert.Equal("0-0 x1", ShareMember.Acquired(response));
                Assert.InRange(response.ThrottleTimeMs, Throttled, 30_000);
            }
        );

    [Fact]
    public void A_throttled_full_fetch_leaves_no_session() =>
        NodeWorld.Run(
            async world =>
            {
                await world.CreateTopicAsync("t");
                RawClient client = await world.ConnectAsync();
                await ProduceAsync(world, client, 4000);
                await SetAsync(client, "consumer_byte_rate", 10, ("user", null));
                FetchRequest request = Batches.Fetch("t", 0, 0);
                request.SessionEpoch = 0;
                FetchResponse response = await client.AskAsync(request, 11);
                Assert.InRange(response.ThrottleTimeMs, 1, int.MaxValue);
                Assert.Equal(0, response.SessionId);
            },
            ("max.incremental.fetch.session.cache.slots", "8")
        );

    [Fact]
    public void Partitions_beyond_the_quota_are_refused_or_delay_older_clients() =>
        NodeWorld.Run(async world =>
        {
            RawClient client = await world.ConnectAsync();
            await SetAsync(client, "controller_mutation_rate", 1, ("user", "ANONYMOUS"));
            Assert.Equal((ErrorCode.None, 0), await CreateAsync(client, 6, "a", 15));
            (ErrorCode error, int throttleMs) = await CreateAsync(client, 6, "b", 1);
            Assert.Equal(ErrorCode.ThrottlingQuotaExceeded, error);
            Assert.InRange(throttleMs, 3900, 4000);
            (error, throttleMs) = await CreateAsync(client, 5, "b", 2);
            Assert.Equal(ErrorCode.None, error);
            Assert.InRange(throttleMs, 1900, 2000);
        });

    [Fact]
    public void Topics_that_are_created_automatically_count_towards_the_quota() =>
        NodeWorld.Run(
            async world =>
            {
                RawClient client = await world.ConnectAsync();
                await SetAsync(client, "controller_mutation_rate", 1, ("client-id", "test"));
                foreach (string topic in (string[])["a", "b"])
                {
                    await client.AskAsync(new MetadataRequest { Topics = [new() { Name = topic }], AllowAutoTopicCreation = true }, 4);
                    await world.Scheduler.Delay(TimeSpan.FromSeconds(1));
                }

                Assert.Equal(["a"], world.Node.Context.Metadata.Image.Topics.All.Select(static topic => topic.Name));
            },
            ("num.partitions", "15")
        );

    [Fact]
    public void The_controller_applies_the_quota_to_clients_of_other_nodes() => ClusterWorld.Run(1, async cluster =>
        {
            int other = cluster.Controller % 3 + 1;
            RawClient client = await cluster.ConnectAsync(other);
            await SetAsync(client, "controller_mutation_rate", 1, ("client-id", "test"));
            Assert.Equal((ErrorCode.None, 0), await CreateAsync(client, 6, "a", 15));
            (ErrorCode error, int throttleMs) = await CreateAsync(client, 6, "b", 1);
            Assert.Equal(ErrorCode.ThrottlingQuotaExceeded, error);
            long start = cluster.World.Driver.Scheduler.Time.GetTimestamp();
            await client.AskAsync(new ApiVersionsRequest(), 0);
            Assert.InRange(cluster.World.Driver.Scheduler.Time.GetElapsedTime(start).TotalMilliseconds, throttleMs - 10, throttleMs + 1000);
            Assert.Equal(ErrorCode.None, (await CreateAsync(client, 6, "b", 1, "another")).Error);
        });

    [Fact]
    public void A_connection_of_an_address_beyond_its_rate_is_closed_after_a_delay() =>
        NodeWorld.Run(async world =>
        {
            RawClient first = await world.ConnectAsync();
            await SetAsync(first, "connection_creation_rate", 1, ("ip", "driver"));
            // The node asks for the address of the host meanwhile.
            await world.Scheduler.Delay(TimeSpan.FromSeconds(1));
            for (int i = 0; i < 10; i++)
                await (await world.ConnectAsync()).AskAsync(new ApiVersionsRequest(), 0);
            long start = world.Time.GetTimestamp();
            Assert.Null(await (await world.ConnectAsync()).ReadFrameAsync());
            Assert.InRange(world.Time.GetElapsedTime(start).TotalMilliseconds, 100, 1100);
            await world.Scheduler.Delay(TimeSpan.FromSeconds(12));
            await (await world.ConnectAsync()).AskAsync(new ApiVersionsRequest(), 0);
        });

    [Fact]
    public void A_host_that_cannot_be_resolved_has_no_quota() =>
        NodeWorld.Run(async world =>
        {
            RawClient client = await world.ConnectAsync();
            AlterClientQuotasRequest request = Quota("connection_creation_rate", 1, ("ip", "nowhere"));
            request.Entries.Add(Quota("producer_byte_rate", 1, ("user", "a")).Entries[0]);
            AlterClientQuotasResponse response = await client.AskAsync(request, 1);
            Assert.Equal(
                [(0, null), ((int)ErrorCode.InvalidRequest, "nowhere is not a valid IP or resolvable host.")],
                response.Entries.Select(static entry => ((int)entry.ErrorCode, entry.ErrorMessage))
            );
        });

    [Fact]
    public void Quotas_are_described() =>
        NodeWorld.Run(async world =>
        {
            RawClient client = await world.ConnectAsync();
            await SetAsync(client, "request_percentage", 50, ("user", "alice"), ("client-id", null));
            DescribeClientQuotasResponse response = await client.AskAsync(new DescribeClientQuotasRequest(), 1);
            DescribeClientQuotasResponse.EntryData entry = Assert.Single(response.Entries!);
            Assert.Equal([("client-id", null), ("user", "alice")], entry.Entity.Select(static part => (part.EntityType, part.EntityName)));
            Assert.Equal([("request_percentage", 50.0)], entry.Values.Select(static value => (value.Key, value.Value)));
            var invalid = new DescribeClientQuotasRequest { Components = [new() { EntityType = "user", MatchType = 7 }] };
            response = await client.AskAsync(invalid, 1);
            Assert.Equal(((short)ErrorCode.InvalidRequest, null), (response.ErrorCode, response.Entries));
        });

    private static async Task<int> ProduceAsync(NodeWorld world, RawClient client, int bytes)
    {
        ProduceResponse response = await client.AskAsync(Batches.Produce("t", 0, Batches.Of(world.Now(), new string('x', bytes))), 9);
        Assert.Equal(0, response.Responses[0].PartitionResponses[0].ErrorCode);
        return response.ThrottleTimeMs;
    }

    private static async Task<(ErrorCode Error, int ThrottleMs)> CreateAsync(
        RawClient client,
        short version,
        string topic,
        int partitions,
        string clientId = "test"
    )
    {
        var request = new CreateTopicsRequest
        {
            TimeoutMs = 10_000,
            Topics =
            [
                new()
                {
                    Name = topic,
                    NumPartitions = partitions,
                    ReplicationFactor = 1,
                },
            ],
        };
        CreateTopicsResponse response = await client.AskAsync(request, version, clientId);
        return ((ErrorCode)response.Topics[0].ErrorCode, response.ThrottleTimeMs);
    }

    internal static async Task SetAsync(RawClient client, string key, double? value, params (string Type, string? Name)[] entity)
    {
        AlterClientQuotasResponse response = await client.AskAsync(Quota(key, value, entity), 1, "admin");
        Assert.Equal((short)ErrorCode.None, Assert.Single(response.Entries).ErrorCode);
    }

    private static AlterClientQuotasRequest Quota(string key, double? value, params (string Type, string? Name)[] entity) =>
        new()
        {
            Entries =
            [
                new()
                {
                    Entity =
                    [
                        .. entity.Select(static part => new AlterClientQuotasRequest.EntityData
                        {
                            EntityType = part.Type,
                            EntityName = part.Name,
                        }),
                    ],
                    Ops =
                    [
                        new()
                        {
                            Key = key,
                            Value = value ?? 0,
                            Remove = value is null,
                        },
                    ],
                },
            ],
        };
}
