using Moldau.Broker.Controllers;
using Moldau.Broker.Tests.Node;
using Moldau.Broker.Tiering;
using Moldau.Broker.Tiering.Metadata;
using Moldau.Client;
using Moldau.Metadata;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Simulation;
using Moldau.Tiering;
using static Moldau.Tiering.RemoteSegmentState;

namespace Moldau.Broker.Tests.Tiering.Metadata;

/// <summary>Tests <c>__remote_log_metadata</c> on whole nodes.</summary>
public sealed class RemoteLogTopicTests
{
    private const string Name = TopicNames.RemoteLogMetadata,
        Prefix = "rlmm.config.remote.log.metadata.";

    private static readonly RemotePartition Events = new(new Uuid(1, 2), "events", 0);
    private static readonly (string, string) Store = ("remote.log.storage.system.enable", "true"),
        OnePartition = ($"{Prefix}topic.num.partitions", "1");

    [Fact]
    public void A_wait_is_bounded_and_its_cause_is_logged_once_a_minute() =>
        NodeWorld.Prepare(async world =>
        {
            var lines = new LoggedLines();
            world.Loggers = lines;
            await world.StartNodeAsync(Store, ($"{Prefix}topic.replication.factor", "3"), ($"{Prefix}consume.wait.ms", "40000"));
            long start = world.Now();
            await OnAsync(world, async topic =>
            {
                TierException failure = await Assert.ThrowsAsync<TierException>(() => topic.WriteAsync(Segment(0, CopyStarted), default));
                Assert.Contains("has not been created", failure.Message, StringComparison.Ordinal);
                using var cancellation = new CancellationTokenSource();
                Task read = topic.ReadLatestAsync(Events, cancellation.Token);
                cancellation.Cancel();
                await Assert.ThrowsAnyAsync<OperationCanceledException>(() => read);
            });
            Assert.InRange(world.Now() - start, 39_000, 42_000);
            Assert.Single(lines.Of(4550));
        });

    [Fact]
    public void Unreadable_records_and_a_moved_start_are_logged_and_passed() =>
        NodeWorld.Prepare(async world =>
        {
            var lines = new LoggedLines();
            world.Loggers = lines;
            await world.StartNodeAsync(Store, OnePartition);
            await WriteAsync(world, Segment(0, CopyStarted), Segment(0, CopyFinished));
            await ProduceAsync(world, [1, 2, 3]);
            await WriteAsync(world, Segment(1, CopyStarted));
            Assert.Single(lines.Of(4553));
            var trim = new DeleteRecordsRequest { TimeoutMs = 1000 };
            trim.Topics.Add(new() { Name = Name, Partitions = [new() { PartitionIndex = 0, Offset = 1 }] });
            Assert.Equal(0, (await (await world.ConnectAsync()).AskAsync(trim, 2)).Topics[0].Partitions[0].ErrorCode);
            await world.StopNodeAsync();

            world.Loggers = lines = new LoggedLines();
            await world.StartNodeAsync(Store);
            await OnAsync(world, async topic =>
                Assert.Equal(10, (await topic.ReadLatestAsync(Events, default)).Segments.Single().StartOffset)
            );
            Assert.Contains("before offset 1 ", Assert.Single(lines.Of(4551)), StringComparison.Ordinal);
        });

    [Theory]
    [InlineData("node")]
    [InlineData("0.0.0.0")]
    public void A_node_need_not_reach_the_address_that_it_advertises(string host) =>
        NodeWorld.Run(
            static async world =>
            {
                await WriteAsync(world, Segment(0, CopyStarted));
                Assert.Single(world.Node.Context.RemoteMetadata!.Find(Events)!.Segments);
            },
            Store,
            OnePartition,
            ("listeners", $"PLAINTEXT://{host}:9092"),
            ("advertised.listeners", "PLAINTEXT://node:19092")
        );

    [Fact]
    public void Tools_count_the_topic_as_internal_although_brokers_do_not() =>
        NodeWorld.Run(
            static async world =>
            {
                await WriteAsync(world, Segment(0, CopyStarted));
                Assert.False(
                    (await (await world.ConnectAsync()).AskAsync(new MetadataRequest { Topics = null }, 12)).Topics.Single().IsInternal
                );
                await using var client = new KafkaClient(ClientOptions.For("node:9092"), world.World.Driver.Transport, world.Scheduler);
                Assert.True((await client.Admin.Topics.ListAsync()).Single().IsInternal);
            },
            Store,
            OnePartition
        );

    [Fact]
    public void A_node_without_a_store_has_no_topic() =>
        NodeWorld.Run(static world =>
        {
            Assert.Null(world.Node.Context.RemoteMetadata);
            return Task.CompletedTask;
        });

    [Fact]
    public void The_topic_is_created_when_a_partition_is_followed_and_its_segments_survive_a_restart() =>
        NodeWorld.Run(
            async world =>
            {
                await world.Scheduler.Delay(TimeSpan.FromSeconds(10));
                Assert.Null(world.Node.Services.Metadata.Image.Topics.Find(Name));
                await OnAsync(world, async topic =>
                {
                    List<int> seen = [];
                    topic.Changed += partition => seen.Add(topic.Find(partition)!.Segments.Count);
                    using IDisposable following = topic.Follow(Events);
                    Assert.Null(topic.Find(Events));
                    await topic.WriteAsync(Segment(0, CopyStarted), default);
                    await topic.WriteAsync(Segment(0, CopyFinished), default);
                    await topic.WriteAsync(Segment(0, CopyStarted), default);
                    Assert.Equal(CopyFinished, topic.Find(Events)!.Segments.Single().State);
                    Assert.Equal([0, 1, 1], seen);
                });
                MetadataImage image = world.Node.Services.Metadata.Image;
                Assert.Equal(50, image.Topics.Find(Name)!.Partitions.Count);
                Assert.Equal(
                    [
                        "cleanup.policy=delete",
                        "min.insync.replicas=1",
                        "remote.storage.enable=false",
                        "retention.bytes=-1",
                        "retention.ms=-1",
                    ],
                    image.Configs.Of(ConfigResource.Topic(Name)).Select(static pair => $"{pair.Key}={pair.Value}")
                );

                await world.StopNodeAsync();
                await world.StartNodeAsync(Store, OnePartition);
                await world.Scheduler.Delay(TimeSpan.FromSeconds(10));
                Assert.Equal([Events], world.Node.Context.RemoteMetadata!.Led());
                Assert.Equal(CopyFinished, world.Node.Context.RemoteMetadata.Find(Events)!.Segments.Single().State);
            },
            Store
        );

    [Fact]
    public void A_deleted_topic_is_reported_and_created_again() =>
        NodeWorld.Prepare(async world =>
        {
            var lines = new LoggedLines();
            world.Loggers = lines;
            await world.StartNodeAsync(Store, OnePartition);
            await WriteAsync(world, Segment(0, CopyStarted));
            await world.Node.Services.Controller.SendOwnAsync(
                new DeleteTopicsRequest { TimeoutMs = 1000, Topics = [new() { Name = Name }] }
            );
            await world.Scheduler.Delay(TimeSpan.FromSeconds(5));
            Assert.Single(lines.Of(4555));
            await WriteAsync(world, Segment(1, CopyStarted));
            Assert.Equal(10, world.Node.Context.RemoteMetadata!.Find(Events)!.Segments.Single().StartOffset);
        });

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Writes_and_followers_continue_when_the_leader_dies(ulong seed) =>
        ClusterWorld.Run(
            seed,
            async cluster =>
            {
                await OnAsync(cluster, 1, static topic => topic.ReadLatestAsync(Events, default));
                int leader = LeaderOf(cluster, 1),
                    writer = (leader % 3) + 1,
                    reader = (writer % 3) + 1;
                await OnAsync(cluster, reader, static topic => Task.FromResult(topic.Follow(Events)));
                await OnAsync(cluster, writer, static topic => Task.FromResult(topic.Follow(Events)));
                Task writing = OnAsync(cluster, writer, static async topic =>
                {
                    for (int i = 0; i < 20; i++)
                    {
                        await topic.WriteAsync(Segment(i / 2, (RemoteSegmentState)(i % 2)), default);
                        Assert.Equal((RemoteSegmentState)(i % 2), topic.Find(Events)!.Segments[^1].State);
                    }
                });
                await cluster.UntilAsync(() => Finished(cluster, writer) >= 2);
                cluster.Kill(leader);
                Assert.False(writing.IsCompleted);
                await writing;
                await cluster.UntilAsync(() => Finished(cluster, reader) == 10);
                Assert.Equal(
                    [LeaderOf(cluster, writer)],
                    new[] { writer, reader }.Where(id => cluster.Node(id).Context.RemoteMetadata!.Led().Count > 0)
                );
            },
            Store,
            OnePartition
        );

    [Fact]
    public void A_partition_is_read_again_after_an_unclean_election_has_lost_records() =>
        ClusterWorld.RunSeparate(
            1,
            async cluster =>
            {
                await cluster.CreateTopicAsync(
                    Name,
                    [
                        [1, 2],
                    ],
                    ("unclean.leader.election.enable", "true")
                );
                Assert.Null(cluster.Node(3).Context.RemoteMetadata!.Find(Events));
                await OnAsync(cluster, 3, static topic => Task.FromResult(topic.Follow(Events)));
                await OnAsync(cluster, 3, static topic => topic.WriteAsync(Segment(0, CopyStarted), default));
                await cluster.StopAsync(2);
                await OnAsync(cluster, 3, static topic => topic.WriteAsync(Segment(1, CopyStarted), default));
                await cluster.StopAsync(1);
                await cluster.StartAsync(2);
                await cluster.UntilAsync(() => LeaderOf(cluster, 3) == 2);
                await OnAsync(cluster, 3, static async topic =>
                {
                    await topic.WriteAsync(Segment(2, CopyStarted), default);
                    Assert.Equal([0L, 20L], topic.Find(Events)!.Segments.Select(static segment => segment.StartOffset));
                });
            },
            Store
        );

    private static RemoteSegment Segment(int number, RemoteSegmentState state) =>
        new()
        {
            Partition = Events,
            Id = new Uuid(7, number),
            StartOffset = number * 10,
            EndOffset = (number * 10) + 9,
            MaxTimestampMs = 1,
            SizeBytes = 100,
            Epochs = [new(0, number * 10)],
            State = state,
        };

    private static int LeaderOf(ClusterWorld cluster, int node) =>
        cluster.Node(node).Services.Metadata.Image.Topics.Find(Name)!.Partition(0)!.Leader;

    private static int? Finished(ClusterWorld cluster, int node) =>
        cluster.Node(node).Context.RemoteMetadata!.Find(Events)?.Segments.Count(static segment => segment.State == CopyFinished);

    private static Task OnAsync(NodeWorld world, Func<RemoteLogTopic, Task> work) => OnAsync(world.Machine, world.Node, work);

    private static Task OnAsync(ClusterWorld cluster, int node, Func<RemoteLogTopic, Task> work) =>
        OnAsync(cluster.Machines[node - 1], cluster.Node(node), work);

    private static Task OnAsync(SimulatedHost machine, BrokerNode node, Func<RemoteLogTopic, Task> work) =>
        machine.Process!.Scheduler.Start("test", () => work(node.Context.RemoteMetadata!));

    private static async Task WriteAsync(NodeWorld world, params RemoteSegment[] segments)
    {
        foreach (RemoteSegment segment in segments)
            await OnAsync(world, topic => topic.WriteAsync(segment, default));
    }

    private static async Task ProduceAsync(NodeWorld world, byte[] value)
    {
        using var batch = new RecordBatchBuilder(new RecordBatchOptions());
        batch.Append(world.Now(), NullableBytes.Null, value);
        var request = new ProduceRequest { Acks = -1, TimeoutMs = 1000 };
        request.TopicData.Add(new() { Name = Name, PartitionData = [new() { Records = new RecordBytes(batch.BuildArray()) }] });
        Assert.Equal(0, (await (await world.ConnectAsync()).AskAsync(request, 9)).Responses[0].PartitionResponses[0].ErrorCode);
    }
}
