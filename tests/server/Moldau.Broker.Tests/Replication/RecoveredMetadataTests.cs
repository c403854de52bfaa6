namespace Moldau.Broker.Tests.Replication;

/// <summary>
/// Tests replication after the recovery from a lost metadata quorum: the leader epochs continue from an older state of the metadata, and
/// are lower than those of the logs.
/// </summary>
public sealed class RecoveredMetadataTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Followers_with_later_epochs_take_over_the_log_of_the_survivor(ulong seed)
    {
        using ReplicaCluster cluster = Recovered(seed);
        cluster.Start(1);
        cluster.Elect(1);
        cluster.Append(1, 0, "x", "y", "z", "w", "v");
        cluster.Start(2);
        cluster.Start(3);
        cluster.WaitFor(() => cluster.PartitionOf(1).HighWatermark == 6);
        Assert.All([1, 2, 3], id => Assert.Equal(["a", "x", "y", "z", "w", "v"], cluster.ValuesOf(id)));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Followers_copy_the_log_of_a_leader_with_later_epochs(ulong seed)
    {
        using ReplicaCluster cluster = Recovered(seed);
        cluster.Start(2);
        cluster.Elect(2);
        cluster.Start(1);
        cluster.Start(3);
        cluster.WaitFor(() => cluster.PartitionOf(2).HighWatermark == 4);
        cluster.Append(2, 0, "e");
        cluster.WaitFor(() => cluster.PartitionOf(2).HighWatermark == 5);
        Assert.All([1, 2, 3], id => Assert.Equal(["a", "b", "c", "d", "e"], cluster.ValuesOf(id)));
        cluster.Elect(1);
        cluster.Append(1, 0, "f");
        cluster.WaitFor(() => cluster.PartitionOf(1).HighWatermark == 6);
        Assert.All([1, 2, 3], id => Assert.Equal(["a", "b", "c", "d", "e", "f"], cluster.ValuesOf(id)));
    }

    // Broker 1 has missed two elections, and the metadata too.
    private static ReplicaCluster Recovered(ulong seed)
    {
        var cluster = new ReplicaCluster(seed);
        cluster.CreateTopic(1, 1, 2, 3);
        cluster.Append(1, 0, "a");
        cluster.WaitFor(() => cluster.PartitionOf(2).HighWatermark == 1 && cluster.PartitionOf(3).HighWatermark == 1);
        cluster.Kill(1);
        int known = cluster.MetadataLength;
        cluster.Elect(2, 0, 2, 3);
        cluster.Append(2, 0, "b");
        cluster.WaitFor(() => cluster.PartitionOf(3).HighWatermark == 2);
        cluster.Elect(3);
        cluster.Append(3, 0, "c");
        cluster.WaitFor(() => cluster.PartitionOf(2).HighWatermark == 3);
        cluster.Elect(2);
        cluster.Append(2, 0, "d");
        cluster.WaitFor(() => cluster.PartitionOf(3).HighWatermark == 4);
        cluster.Kill(2);
        cluster.Kill(3);
        cluster.MetadataLength = known;
        return cluster;
    }
}
