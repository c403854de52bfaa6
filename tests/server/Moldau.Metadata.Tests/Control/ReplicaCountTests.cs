namespace Moldau.Metadata.Tests.Control;

/// <summary>The partitions of a topic can have different numbers of replicas.</summary>
public sealed class ReplicaCountTests
{
    private readonly TestCluster cluster = new TestCluster().With(1, 2, 3);

    private void Fence(params int[] brokers)
    {
        foreach (int broker in brokers)
            cluster.Heartbeat(broker, wantFence: true);
    }

    [Fact]
    public void Eligible_replicas_stay_when_partition_0_gets_fewer_replicas()
    {
        cluster.CreateManually("t", [1, 2, 3], [1, 2, 3]);
        cluster.Set("t", "min.insync.replicas", "2");
        Fence(2, 3);
        Assert.Equal([3], cluster.Partition("t", 1).Elr);
        cluster.Reassign("t", 0, [1]);
        Assert.Equal([1], cluster.Partition("t").Replicas);
        Fence(1);
        Assert.Equal([1, 3], cluster.Partition("t", 1).Elr);
    }

    /// <summary>The remaining replica commits alone from then on.</summary>
    [Fact]
    public void A_reassignment_to_one_replica_leaves_no_others_eligible()
    {
        cluster.CreateManually("t", [1, 2, 3], [1, 2, 3]);
        cluster.Set("t", "min.insync.replicas", "2");
        Fence(2, 3);
        cluster.Reassign("t", 1, [1]);
        Assert.Equal((1, 0), (cluster.Partition("t", 1).Replicas.Length, cluster.Partition("t", 1).Elr.Length));
    }
}
