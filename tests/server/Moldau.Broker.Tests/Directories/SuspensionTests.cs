using Moldau.Broker.Tests.Metrics;
using Moldau.Broker.Tests.Node;
using Moldau.Broker.Tests.Partitions;
using Moldau.Broker.Tests.Scheduling;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Directories;

/// <summary>Tests a cluster in which the disk of a node cannot store records: producers go on with the other nodes.</summary>
public sealed class SuspensionTests
{
    private const int Partitions = 3,
        BatchBytes = 100_000;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_node_whose_disk_is_full_gives_up_its_replicas_until_there_is_space(int full) =>
        ClusterWorld.Run((ulong)full, 3, 0, async cluster =>
        {
            // Before the start, at which a node measures its volume and so learns what to reserve.
            cluster.Machines[full - 1].Disk.CapacityBytes = 8 * 1024 * 1024;
            await cluster.StartAllAsync(1, 2, 3);
            await CreateAsync(cluster);
            for (int i = 0; i < 100; i++)
                Assert.InRange(await ProduceAsync(cluster, i % Partitions), TimeSpan.Zero, TimeSpan.FromSeconds(8));
            await UntilAsync(cluster, partition => !partition.Isr.Contains(full) && partition.Leader != full);
            Assert.Equal(full, await FullBrokerAsync(cluster));

            cluster.Machines[full - 1].Disk.CapacityBytes = 100 * 1024 * 1024;
            await UntilAsync(cluster, partition => partition.Isr.Length == 3);
        });

    [Fact]
    public void A_suspended_replica_frees_what_the_retention_of_its_leader_has_passed() =>
        ClusterWorld.Run(
            1,
            3,
            0,
            async cluster =>
            {
                cluster.Machines[2].Disk.CapacityBytes = 8 * 1024 * 1024;
                await cluster.StartAllAsync(1, 2, 3);
                await CreateAsync(cluster);
                for (int i = 0; i < 100; i++)
                    await ProduceAsync(cluster, i % Partitions);
                await UntilAsync(cluster, static partition => !partition.Isr.Contains(3));

                await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromMinutes(1));

                await UntilAsync(cluster, static partition => partition.Isr.Length == 3);
            },
            ("log.retention.ms", "60000"),
            ("log.retention.check.interval.ms", "1000")
        );

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    [InlineData(5)]
    public void If_all_disks_are_full_the_minimum_of_replicas_stays_in_sync(ulong seed) =>
        ClusterWorld.Run(
            seed,
            async cluster =>
            {
                await CreateAsync(cluster);
                // Unnoticed, so that all nodes overrun their reserves with the same batch. What is left then suffices for the metadata.
                foreach (SimulatedHost machine in cluster.Machines)
                    machine.Disk.CapacityBytes = (8 * 1024 * 1024) + (40 * 1024);
                for (int i = 0; i < 100; i++)
                    await TryProduceAsync(cluster, i % Partitions);
                await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromMinutes(1));
                Assert.Equal(ErrorCode.KafkaStorageError, await TryProduceAsync(cluster, 0));
                PartitionRegistration[] partitions = [.. PartitionsOf(cluster)];
                Assert.All(partitions, static partition => Assert.True(partition.HasLeader && partition.Isr.Length >= 2));

                foreach (SimulatedHost machine in cluster.Machines)
                    machine.Disk.CapacityBytes = 100 * 1024 * 1024;
                for (int i = 0; i < Partitions; i++)
                    await ProduceAsync(cluster, i);
                await UntilAsync(cluster, partition => partition.Isr.Length == 3);
            },
            ("min.insync.replicas", "2")
        );

    [Fact]
    public void A_node_whose_disk_is_full_is_not_ready_but_gets_traffic_also_after_a_restart() =>
        ClusterWorld.Run(
            1,
            3,
            0,
            async cluster =>
            {
                cluster.Machines[2].Disk.CapacityBytes = 8 * 1024 * 1024;
                await cluster.StartAllAsync(1, 2, 3);
                await CreateAsync(cluster);
                for (int i = 0; i < 100; i++)
                    await ProduceAsync(cluster, i % Partitions);
                await AssertOnlyGetsTrafficAsync();

                await cluster.StopAsync(3);
                await cluster.StartAsync(3);
                await AssertOnlyGetsTrafficAsync();

                async Task AssertOnlyGetsTrafficAsync()
                {
                    await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(10));
                    var http = new HttpClientOfWorld(cluster.World.Driver.Transport, "node3", 9404);
                    Assert.Contains("is full", (await http.GetAsync("/health/ready")).Body, StringComparison.Ordinal);
                    Assert.Equal((200, "ready\n"), await http.GetAsync("/health/ready?exclude=disks"));
                }
            },
            ("moldau.metrics.listener", "node{id}:9404")
        );

    [Fact]
    public void A_node_whose_disk_hangs_gives_up_the_replicas_on_it() => ClusterWorld.Run(5, 3, 0, async cluster =>
        {
            HangingScheduler disks = null!;
            cluster.Threads = (id, threads) => id == 3 ? disks = new HangingScheduler(threads, "/hung") : threads;
            Task[] starts =
            [
                cluster.StartAsync(1),
                cluster.StartAsync(2),
                cluster.StartWithAsync(3, ("log.dirs", "/hung,/sound"), ("metadata.log.dir", "/sound")),
            ];
            disks.Continue();
            foreach (Task start in starts)
                await start;
            await CreateAsync(cluster);
            for (int i = 0; i < Partitions; i++)
                await ProduceAsync(cluster, i);
            disks.Hang();
            for (int i = 0; i < Partitions; i++)
                Assert.InRange(await ProduceAsync(cluster, i), TimeSpan.Zero, TimeSpan.FromSeconds(20));
            await UntilAsync(cluster, partition => partition.Leader != 3 || partition.Isr.Length == 3);
            Assert.Contains(PartitionsOf(cluster), static partition => !partition.Isr.Contains(3));
            disks.Continue();
            await UntilAsync(cluster, partition => partition.Isr.Length == 3);
        });

    /// <summary>Its metadata log is on the disk too, so that it does not learn of the new leaders.</summary>
    [Fact]
    public void A_node_whose_only_disk_hangs_lets_no_consumer_wait_for_records() => ClusterWorld.Run(6, 3, 0, async cluster =>
        {
            HangingScheduler disks = null!;
            cluster.Threads = (id, threads) => id == 3 ? disks = new HangingScheduler(threads, "/data") : threads;
            Task[] starts = [cluster.StartAsync(1), cluster.StartAsync(2), cluster.StartAsync(3)];
            disks.Continue();
            foreach (Task start in starts)
                await start;
            await CreateAsync(cluster);
            for (int i = 0; i < Partitions; i++)
                await ProduceAsync(cluster, i);
            int led = PartitionsOf(cluster).Select(static partition => partition.Leader).ToList().IndexOf(3);
            Assert.InRange(led, 0, Partitions - 1);
            RawClient consumer = await cluster.ConnectAsync(3);
            Assert.Equal(ErrorCode.None, await FetchAsync());
            disks.Hang();
            for (int i = 0; i < Partitions; i++)
                await ProduceAsync(cluster, i);
            await UntilAsync(cluster, static partition => partition.Leader != 3);
            Assert.Equal(ErrorCode.NotLeaderOrFollower, await FetchAsync());
            disks.Continue();
            await UntilAsync(cluster, static partition => partition.Isr.Length == 3);

            async Task<ErrorCode> FetchAsync() =>
                (ErrorCode)(await consumer.AskAsync(Batches.Fetch("t", led, 1, maxWaitMs: 500), 11)).Responses[0].Partitions[0].ErrorCode;
        });

    /// <summary>After a hang, a replica may catch up and be suspended before it has joined the ISR.</summary>
    [Fact]
    public async Task Writes_do_not_wait_for_a_replica_that_had_caught_up_before_it_was_suspended()
    {
        await using LedPartition led = await LedPartition.CreateAsync(1, 2);
        Assert.Equal(ErrorCode.None, led.Fetch(3, 0));
        led.Lose(3, 1, 2);
        led.Append("a");
        Assert.Equal(ErrorCode.None, led.Fetch(2, 1));
        Assert.Equal(1, led.Partition.HighWatermark);
    }

    private static async Task CreateAsync(ClusterWorld cluster)
    {
        var request = new CreateTopicsRequest
        {
            TimeoutMs = 30_000,
            Topics =
            [
                new()
                {
                    Name = "t",
                    NumPartitions = Partitions,
                    ReplicationFactor = 3,
                },
            ],
        };
        CreateTopicsResponse response = await (await cluster.ConnectAsync(1)).AskAsync(request, 7);
        Assert.Equal(ErrorCode.None, (ErrorCode)response.Topics[0].ErrorCode);
        await cluster.Node(1).Context.Metadata.WaitUntilAsync(static image => image.Topics.Find("t") is not null);
    }

    private static IEnumerable<PartitionRegistration> PartitionsOf(ClusterWorld cluster) =>
        cluster.Node(1).Context.Metadata.Image.Topics.Find("t")!.Partitions.Select(static partition => partition.Value);

    private static async Task UntilAsync(ClusterWorld cluster, Func<PartitionRegistration, bool> condition)
    {
        for (int i = 0; i < 600 && !PartitionsOf(cluster).All(condition); i++)
            await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromMilliseconds(100));
        Assert.All(PartitionsOf(cluster), partition => Assert.True(condition(partition), partition.ToString()));
    }

    /// <summary>Produces a record as clients do, who look for the leader after an error. Returns how long that took.</summary>
    private static async Task<TimeSpan> ProduceAsync(ClusterWorld cluster, int partition)
    {
        IScheduler scheduler = cluster.World.Driver.Scheduler;
        long start = scheduler.Time.GetTimestamp();
        while (await TryProduceAsync(cluster, partition) != ErrorCode.None)
        {
            Assert.InRange(scheduler.Time.GetElapsedTime(start), TimeSpan.Zero, TimeSpan.FromMinutes(2));
            await scheduler.Delay(TimeSpan.FromMilliseconds(100));
        }

        return scheduler.Time.GetElapsedTime(start);
    }

    private static async Task<ErrorCode> TryProduceAsync(ClusterWorld cluster, int partition)
    {
        PartitionRegistration known = PartitionsOf(cluster).ElementAt(partition);
        if (!known.HasLeader)
            return ErrorCode.LeaderNotAvailable;
        RawClient client = await cluster.ConnectAsync(known.Leader);
        ProduceRequest request = Batches.Produce(
            "t",
            partition,
            Batches.Of(cluster.World.Driver.Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds(), new string('v', BatchBytes))
        );
        request.TimeoutMs = 5000;
        ProduceResponse response = await client.AskAsync(request, 9);
        await client.CloseAsync();
        return (ErrorCode)response.Responses[0].PartitionResponses[0].ErrorCode;
    }

    private static async Task<int> FullBrokerAsync(ClusterWorld cluster)
    {
        List<int> full = [];
        for (int id = 1; id <= 3; id++)
        {
            DescribeLogDirsResponse response = await (await cluster.ConnectAsync(id)).AskAsync(
                new DescribeLogDirsRequest { Topics = null },
                4
            );
            if (response.Results[0].UsableBytes == 0)
                full.Add(id);
        }

        return Assert.Single(full);
    }
}
