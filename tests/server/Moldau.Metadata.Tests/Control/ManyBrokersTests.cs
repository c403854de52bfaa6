using Moldau.Metadata.Control;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Tests.Control;

/// <summary>What matters with many brokers and partitions.</summary>
public sealed class ManyBrokersTests
{
    [Fact]
    public void A_broker_with_ten_thousand_leaderships_fails_in_several_batches()
    {
        TestCluster cluster = new TestCluster().With(1, 2);
        for (int topic = 0; topic < 2; topic++)
            cluster.CreateManually($"t{topic}", [.. Enumerable.Repeat<int[]>([1, 2], 5_000)]);
        cluster.NowMs += 9_001;
        cluster.Heartbeat(2);
        ControllerResult<PeriodicTask> result = cluster.Controller.Tick(cluster.NowMs);
        Assert.Equal((10_001, false), (result.Records.Count, result.IsAtomic));

        // The controller fails after the first batch: the next one finishes the work.
        cluster.Run(new ControllerResult<PeriodicTask>([.. result.Records.Take(4_000)], result.Response, false));
        Assert.False(cluster.Image.Cluster.Broker(1)!.Fenced);
        cluster.Controller.Deactivate();
        cluster.Run(cluster.Controller.Activate(cluster.NowMs, cluster.NextOffset, []));
        cluster.NowMs += 9_001;
        cluster.Heartbeat(2);
        result = cluster.Controller.Tick(cluster.NowMs);
        Assert.Equal(6_001, result.Records.Count);
        cluster.Run(result);
        Assert.Equal(
            (0, 10_000, true),
            (cluster.Controller.State.Index.Led(1), cluster.Controller.State.Index.Led(2), cluster.Image.Cluster.Broker(1)!.Fenced)
        );

        cluster.Log.Clear();
        Assert.Equal(ErrorCode.None, cluster.Register(1, incarnation: 2));
        Assert.Single(cluster.Log);
    }

    [Fact]
    public void Periodic_elections_visit_every_partition_once()
    {
        TestCluster cluster = new TestCluster(configure: o => o with { UncleanLeaderElectionIntervalMs = long.MaxValue }).With(1, 2, 3);
        cluster.CreateManually("t", [.. Enumerable.Range(0, 5_000).Select(n => (int[])(n % 2 == 0 ? [1, 3] : [2, 3]))]);
        cluster.Heartbeat(1, wantFence: true);
        cluster.Heartbeat(2, wantFence: true);
        cluster.Heartbeat(2);
        foreach (int number in Enumerable.Range(0, 5_000).Where(n => n % 2 == 1))
            JoinIsr(cluster, number);
        cluster.NowMs += 300_000;
        cluster.Heartbeat(2);
        cluster.Heartbeat(3);
        var ticks = new List<int>();
        while (cluster.Controller.NextDeadlineMs <= cluster.NowMs)
        {
            ControllerResult<PeriodicTask> result = cluster.Controller.Tick(cluster.NowMs);
            cluster.Run(result);
            ticks.Add(result.Records.Count);
        }

        Assert.Equal([1_000, 1_000, 500], ticks.Where(count => count > 0));
        Assert.Equal((2_500, 2_500), (cluster.Controller.State.Index.Led(2), cluster.Controller.State.Index.Led(3)));
    }

    [Fact]
    public void The_heartbeats_of_a_thousand_brokers_cost_the_same_as_those_of_one()
    {
        var cluster = new TestCluster();
        for (int id = 0; id < 1_000; id++)
        {
            cluster.Register(id);
            cluster.Heartbeat(id);
        }

        // Counted instead of timed: what is allocated does not depend on the machine.
        BrokerHeartbeatRequest request = new()
        {
            BrokerId = 500,
            BrokerEpoch = cluster.Epoch(500),
            CurrentMetadataOffset = cluster.NextOffset - 1,
        };
        cluster.Controller.BrokerHeartbeat(cluster.Context(2), request);
        long before = GC.GetAllocatedBytesForCurrentThread();
        for (int i = 0; i < 100; i++)
        {
            cluster.Controller.BrokerHeartbeat(cluster.Context(2), request);
            Assert.True(cluster.Controller.NextDeadlineMs > cluster.NowMs);
        }

        Assert.InRange((GC.GetAllocatedBytesForCurrentThread() - before) / 100, 0, 2_048);
    }

    [Fact]
    public void A_change_of_one_partition_is_found_without_comparing_the_whole_topic()
    {
        TestCluster cluster = new TestCluster().With(1, 2);
        cluster.CreateManually("t", [.. Enumerable.Repeat<int[]>([1, 2], 9_000)]);
        var change = new PartitionChangeRecord
        {
            TopicId = cluster.Image.Topics.Find("t")!.Id,
            PartitionId = 7,
            Isr = [1],
        };
        PartitionChange found = Assert.Single(Changes(cluster.Published, change));
        Assert.Equal((7, 1), (found.Partition, Assert.Single(found.After!.Isr)));
        // The least of some runs: a comparison would allocate in each, and the runtime does now and then.
        Assert.InRange(Enumerable.Range(0, 5).Min(_ => Allocated()), 0, 16_384);

        long Allocated()
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            _ = Changes(cluster.Published, change).Count();
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    [Fact]
    public void Losing_leadership_without_uncommitted_records_keeps_the_index()
    {
        TestCluster cluster = new TestCluster().With(1, 2);
        cluster.CreateManually("t", [.. Enumerable.Repeat<int[]>([1, 2], 9_000)]);
        cluster.Controller.Deactivate();
        cluster.Controller.Activate(cluster.NowMs, cluster.NextOffset, []);
        long before = GC.GetAllocatedBytesForCurrentThread();
        cluster.Controller.Deactivate();
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 16_384);
    }

    private static IEnumerable<PartitionChange> Changes(MetadataImage image, PartitionChangeRecord change)
    {
        var delta = new MetadataDelta(image);
        delta.Replay(change);
        return delta.Topics().Partitions;
    }

    private static void JoinIsr(TestCluster cluster, int number)
    {
        PartitionRegistration partition = cluster.Partition("t", number);
        var data = new AlterPartitionRequest.PartitionData
        {
            PartitionIndex = number,
            LeaderEpoch = partition.LeaderEpoch,
            PartitionEpoch = partition.PartitionEpoch,
            NewIsrWithEpochs =
            [
                .. partition.Replicas.Select(id => new AlterPartitionRequest.BrokerState { BrokerId = id, BrokerEpoch = -1 }),
            ],
        };
        Assert.Equal(0, cluster.AlterPartition("t", partition.Leader, data).ErrorCode);
    }
}
