using Moldau.Metadata.Image;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Tests.Control;

public sealed class ReplicaPlacementTests
{
    private static IEnumerable<PartitionRegistration> Place(TestCluster cluster, int partitions, short factor)
    {
        Assert.Null(cluster.Create("t", partitions, factor).ErrorMessage);
        return cluster.Image.Topics.Find("t")!.Partitions.Values;
    }

    [Fact]
    public void Leaders_are_distributed_round_robin()
    {
        TestCluster cluster = new TestCluster().With(1, 2, 3, 4);
        int[] leaders = [.. Place(cluster, 40, 2).Select(p => p.Leader)];
        for (int round = 0; round < 40; round += 4)
            Assert.Equal([1, 2, 3, 4], leaders[round..(round + 4)].Order());
    }

    [Fact]
    public void Replicas_are_in_different_racks_as_far_as_possible()
    {
        var cluster = new TestCluster();
        foreach ((int id, string rack) in ((int, string)[])[(1, "a"), (2, "a"), (3, "b"), (4, "b"), (5, "c"), (6, "c")])
        {
            cluster.Register(id, rack);
            cluster.Heartbeat(id);
        }

        foreach (PartitionRegistration partition in Place(cluster, 60, 3))
            Assert.Equal([0, 1, 2], partition.Replicas.Select(id => (id - 1) / 2).Order());
    }

    [Fact]
    public void Replicas_of_a_partition_are_on_different_brokers()
    {
        var cluster = new TestCluster();
        foreach ((int id, string rack) in ((int, string)[])[(1, "a"), (2, "b"), (3, "b"), (4, "b")])
        {
            cluster.Register(id, rack);
            cluster.Heartbeat(id);
        }

        foreach (PartitionRegistration partition in Place(cluster, 30, 3))
            Assert.Equal(3, partition.Replicas.Distinct().Count());
    }

    [Fact]
    public void Brokers_without_a_rack_are_not_in_the_rack_with_the_empty_name()
    {
        var cluster = new TestCluster();
        foreach ((int id, string? rack) in ((int, string?)[])[(1, null), (2, null), (3, ""), (4, "")])
        {
            cluster.Register(id, rack);
            cluster.Heartbeat(id);
        }

        foreach (PartitionRegistration partition in Place(cluster, 20, 2))
            Assert.Equal([0, 1], partition.Replicas.Select(id => (id - 1) / 2).Order());
    }

    [Fact]
    public void A_fenced_broker_never_leads()
    {
        TestCluster cluster = new TestCluster().With(1, 2);
        cluster.Register(3);
        foreach (PartitionRegistration partition in Place(cluster, 30, 3))
        {
            Assert.NotEqual(3, partition.Leader);
            Assert.Equal(3, partition.Replicas[^1]);
        }
    }

    [Fact]
    public void With_unequal_racks_every_partition_is_in_each_rack()
    {
        var cluster = new TestCluster();
        foreach ((int id, string rack) in ((int, string)[])[(1, "a"), (2, "b"), (3, "b"), (4, "b"), (5, "c"), (6, "c")])
        {
            cluster.Register(id, rack);
            cluster.Heartbeat(id);
        }

        PartitionRegistration[] placed = [.. Place(cluster, 60, 3)];
        Assert.All(placed, partition =>
            Assert.Equal(["a", "b", "c"], partition.Replicas.Select(id => cluster.Image.Cluster.Broker(id)!.Rack!).Order())
        );
        Assert.Equal([2, 3, 4, 5, 6], placed.SelectMany(partition => partition.Replicas).Where(id => id != 1).Distinct().Order());
    }

    [Fact]
    public void A_broker_whose_directories_are_all_cordoned_gets_no_replicas()
    {
        TestCluster cluster = new TestCluster().With(1, 2, 3);
        var cordon = new BrokerHeartbeatRequest
        {
            BrokerId = 2,
            BrokerEpoch = cluster.Epoch(2),
            CurrentMetadataOffset = cluster.NextOffset,
            CordonedLogDirs = [TestCluster.Directory(2)],
        };
        cluster.Run(cluster.Controller.BrokerHeartbeat(cluster.Context(2), cordon));
        Assert.Equal(
            "Unable to replicate the partition 3 time(s): The target replication factor of 3 cannot be reached because only 2 broker(s) are registered or some brokers have all their log directories cordoned.",
            cluster.Create("u", 1, 3).ErrorMessage
        );
        Assert.All(Place(cluster, 10, 2), partition => Assert.Equal([1, 3], partition.Replicas.Order()));
    }

    [Fact]
    public void The_placement_depends_only_on_the_seed()
    {
        int[][] Run(uint seed) => [.. Place(new TestCluster(seed: seed).With(1, 2, 3, 4, 5), 20, 3).Select(p => p.Replicas.ToArray())];
        Assert.Equal(Run(5), Run(5));
        Assert.NotEqual(Run(5), Run(6));
    }
}
