using Moldau.Broker.Tests.Node;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation.Disk;
using Moldau.Storage;

namespace Moldau.Broker.Tests.Replication;

/// <summary>
/// Tests a follower whose flushes take half a second. The leader receives much more in that time than <c>replica.fetch.max.bytes</c>.
/// </summary>
public sealed class SlowDiskTests
{
    private static readonly (string Key, string Value)[] Settings =
    [
        ("replica.fetch.max.bytes", "2000"),
        ("replica.lag.time.max.ms", "5000"),
        ("moldau.demotion.enable", "false"),
    ];

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_follower_with_a_slow_disk_stays_in_sync_under_load(ulong seed) =>
        ClusterWorld.Run(
            seed,
            async cluster =>
            {
                await CreateTopicAsync(cluster);
                cluster.Machines[2].DiskDelay = TimeSpan.FromMilliseconds(500);
                for (int i = 0; i < 30; i++)
                {
                    await WriteAsync(cluster, 50);
                    Assert.Equal(3, PartitionOf(cluster.Node(1).Context.Metadata.Image)!.Isr.Length);
                }
            },
            Settings
        );

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_follower_with_a_slow_disk_catches_up_under_load(ulong seed) =>
        ClusterWorld.Run(
            seed,
            async cluster =>
            {
                await CreateTopicAsync(cluster);
                await cluster.StopAsync(3);
                await WriteAsync(cluster, 500);
                cluster.Machines[2].DiskDelay = TimeSpan.FromMilliseconds(500);
                await cluster.StartAsync(3);
                int seconds = 0;
                while (PartitionOf(cluster.Node(1).Context.Metadata.Image)!.Isr.Length < 3)
                {
                    Assert.InRange(seconds++, 0, 30);
                    await WriteAsync(cluster, 50);
                }
            },
            Settings
        );

    [Fact]
    public void A_follower_flushes_many_new_logs_at_the_same_time()
    {
        const int Partitions = 64;
        using var cluster = new ReplicaCluster(seed: 1);
        cluster.CreateTopic(Partitions, 1, 2);
        TimeSpan flush = cluster.MachineOf(2).DiskDelay = TimeSpan.FromMilliseconds(500);
        TimeProvider time = cluster.MachineOf(2).Process!.Scheduler.Time;
        long began = time.GetTimestamp();

        for (int partition = 0; partition < Partitions; partition++)
            cluster.Append(1, partition, "a");
        cluster.WaitFor(() => Enumerable.Range(0, Partitions).All(partition => cluster.PartitionOf(2, partition).Log.LogEndOffset == 1));

        Assert.InRange(time.GetElapsedTime(began), TimeSpan.Zero, Partitions / 4 * flush);
    }

    [Fact]
    public void A_follower_truncates_many_logs_at_the_same_time()
    {
        List<int> all = [.. Enumerable.Range(0, 64)];
        using var cluster = new ReplicaCluster(seed: 1);
        cluster.CreateTopic(all.Count, 1, 2, 3);
        all.ForEach(partition => cluster.Append(1, partition, "a"));
        cluster.WaitFor(() => all.TrueForAll(partition => cluster.PartitionOf(1, partition).HighWatermark == 1));
        cluster.Isolate(2);
        all.ForEach(partition => cluster.Append(1, partition, "lost"));
        cluster.WaitFor(() => all.TrueForAll(partition => cluster.PartitionOf(3, partition).Log.FlushedOffset == 2));
        cluster.Kill(1);
        all.ForEach(partition => cluster.Elect(2, partition, 2, 3));
        TimeSpan flush = cluster.MachineOf(3).DiskDelay = TimeSpan.FromMilliseconds(500),
            began = cluster.Now;

        cluster.Heal();
        cluster.WaitFor(() => all.TrueForAll(partition => cluster.PartitionOf(3, partition).Log.LogEndOffset == 1));

        Assert.InRange(cluster.Now - began, flush, all.Count / 4 * flush);
    }

    [Fact]
    public void A_leader_flushes_the_new_logs_of_a_request_at_the_same_time() => ClusterWorld.Run(1, static async cluster =>
        {
            const int Partitions = 64;
            await CreateTopicAsync(cluster, Partitions, [1]);
            TimeProvider time = cluster.World.Driver.Scheduler.Time;
            var request = new ProduceRequest { Acks = 1, TimeoutMs = 5_000 };
            for (int partition = 0; partition < Partitions; partition++)
                Batches.Add(request, "t", partition, Batches.Of(time.GetUtcNow().ToUnixTimeMilliseconds(), "a"));
            RawClient client = await cluster.ConnectAsync(1);
            await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(5));
            TimeSpan flush = cluster.Machines[0].DiskDelay = TimeSpan.FromMilliseconds(100);
            long began = time.GetTimestamp();

            ProduceResponse response = await client.AskAsync(request, 9);

            Assert.All(response.Responses, static topic => Assert.Equal(0, topic.PartitionResponses[0].ErrorCode));
            Assert.InRange(time.GetElapsedTime(began), 2 * flush, Partitions / 4 * flush);
        });

    [Fact]
    public void Overload_with_acks_1_slows_the_producer_down_and_loses_nothing() => ClusterWorld.Run(1, static async cluster =>
        {
            const int Count = 90;
            await CreateTopicAsync(cluster);
            (cluster.World.Weather.LatencyMax, cluster.World.Weather.SpikePermille) = (TimeSpan.FromMilliseconds(1), 0);
            cluster.World.Weather.WindowBytes = 1 << 20;
            foreach (var machine in cluster.Machines)
                machine.Disk.Volume = new SimulatedVolume { BytesPerSecond = 10e6 };
            Assert.True(cluster.Node(1).Services.Partitions.TryGet("t", 0, out var leader));
            LogDirectory directory = leader.Log.Directory;
            RawClient client = await cluster.ConnectAsync(1);
            byte[] batch = Batches.Of(directory.NowMs, new string('x', 1_000_000));

            for (int i = 0; i < Count; i++)
            {
                ProduceResponse response = await client.AskAsync(Batches.Produce("t", 0, batch, acks: 1), 9);
                Assert.Equal(0, response.Responses[0].PartitionResponses[0].ErrorCode);
                Assert.InRange(directory.Io.Backlog.Bytes, 0, directory.Io.Backlog.BytesMax + batch.Length);
            }

            await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(20));
            Assert.InRange(directory.Io.Backlog.Waits, 1, Count);
            Assert.Equal(Count, leader.HighWatermark);
            Assert.True(PartitionOf(cluster.Node(1).Context.Metadata.Image) is { LeaderEpoch: 0, Isr.Length: 3 });
        });

    private static PartitionRegistration? PartitionOf(MetadataImage image) => image.Topics.Find("t")?.Partition(0);

    private static async Task CreateTopicAsync(ClusterWorld cluster, int partitions = 1, int[]? replicas = null)
    {
        var create = new CreateTopicsRequest
        {
            TimeoutMs = 30_000,
            Topics =
            [
                new()
                {
                    Name = "t",
                    NumPartitions = -1,
                    ReplicationFactor = -1,
                    Assignments =
                    [
                        .. Enumerable
                            .Range(0, partitions)
                            .Select(partition => new CreateTopicsRequest.CreatableReplicaAssignment
                            {
                                PartitionIndex = partition,
                                BrokerIds = [.. replicas ?? [1, 2, 3]],
                            }),
                    ],
                },
            ],
        };
        Assert.Equal(0, (await (await cluster.ConnectAsync(1)).AskAsync(create, 7)).Topics[0].ErrorCode);
        await cluster.Node(1).Context.Metadata.WaitUntilAsync(static image => PartitionOf(image) is { Leader: 1 });
    }

    // 50 KB a second, which do not wait for the followers.
    private static async Task WriteAsync(ClusterWorld cluster, int batches)
    {
        RawClient client = await cluster.ConnectAsync(1);
        for (int i = 0; i < batches; i++)
        {
            byte[] batch = Batches.Of(cluster.World.Driver.Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds(), new string('x', 1000));
            ProduceResponse response = await client.AskAsync(Batches.Produce("t", 0, batch, acks: 1), 9);
            Assert.Equal(0, response.Responses[0].PartitionResponses[0].ErrorCode);
            await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromMilliseconds(20));
        }
    }
}
