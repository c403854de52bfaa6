using Moldau.Broker.Partitions;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Replication;

public sealed class FollowerTests
{
    [Fact]
    public void Followers_copy_the_records_of_the_leader_and_commit_them()
    {
        using var cluster = new ReplicaCluster(1);
        cluster.CreateTopic(2, 1, 2, 3);
        cluster.Append(1, 0, "a", "b");
        cluster.Append(1, 1, "c");
        cluster.WaitFor(() => cluster.PartitionOf(1).HighWatermark == 2 && cluster.PartitionOf(1, 1).HighWatermark == 1);
        Assert.Equal(["a", "b"], cluster.ValuesOf(2));
        Assert.Equal(["c"], cluster.ValuesOf(3, 1));
        cluster.WaitFor(() => cluster.PartitionOf(2).HighWatermark == 2);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_former_leader_replaces_the_records_that_the_new_leader_does_not_have(ulong seed)
    {
        using var cluster = new ReplicaCluster(seed);
        cluster.CreateTopic(1, 1, 2, 3);
        cluster.Append(1, 0, "a");
        cluster.WaitFor(() => cluster.PartitionOf(2).HighWatermark == 1 && cluster.PartitionOf(3).HighWatermark == 1);
        cluster.Isolate(1);
        cluster.Append(1, 0, "lost", "lost too");
        cluster.Elect(2);
        cluster.Append(2, 0, "b", "c", "d");
        cluster.Heal();
        cluster.WaitFor(() => cluster.PartitionOf(2).HighWatermark == 4);
        Assert.All([1, 2, 3], id => Assert.Equal(["a", "b", "c", "d"], cluster.ValuesOf(id)));
    }

    /// <summary>The search for the common part takes a step for each epoch that only the follower has (KIP-279).</summary>
    [Fact]
    public void Logs_that_diverge_in_several_epochs_become_equal()
    {
        using var cluster = new ReplicaCluster(4);
        cluster.CreateTopic(1, 1, 2, 3);
        cluster.Append(1, 0, "a");
        cluster.WaitFor(() => cluster.PartitionOf(2).HighWatermark == 1 && cluster.PartitionOf(3).HighWatermark == 1);
        for (int i = 1; i <= 3; i++)
            cluster.Isolate(i);
        for (int round = 0; round < 3; round++)
        {
            cluster.Elect(1);
            cluster.Append(1, 0, $"one {round}");
            cluster.Elect(2);
            cluster.Append(2, 0, $"two {round}", "again");
        }

        cluster.Heal();
        cluster.WaitFor(() => cluster.PartitionOf(2).HighWatermark == 7);
        Assert.All([1, 3], id => Assert.Equal(cluster.ValuesOf(2), cluster.ValuesOf(id)));
    }

    [Fact]
    public void A_replica_with_an_empty_disk_copies_everything()
    {
        using var cluster = new ReplicaCluster(5);
        cluster.CreateTopic(3, 1, 2, 3);
        for (int partition = 0; partition < 3; partition++)
            cluster.Append(1, partition, "a", "b");
        cluster.WaitFor(() => cluster.PartitionOf(1, 2).HighWatermark == 2);
        cluster.Kill(3);
        cluster.EraseDisk(3);
        cluster.Start(3);
        cluster.WaitFor(() => Enumerable.Range(0, 3).All(partition => cluster.PartitionOf(3, partition).HighWatermark == 2));
        Assert.Equal(["a", "b"], cluster.ValuesOf(3, 1));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void Committed_records_survive_a_power_cut_of_all_machines(ulong seed)
    {
        using var cluster = new ReplicaCluster(seed);
        cluster.CreateTopic(1, 1, 2, 3);
        cluster.Append(1, 0, [.. Enumerable.Range(0, 50).Select(static i => $"{i}")]);
        cluster.WaitFor(() => cluster.PartitionOf(1).HighWatermark >= 20);
        long committed = cluster.PartitionOf(1).HighWatermark;
        for (int id = 1; id <= 3; id++)
            cluster.PowerCut(id);
        for (int id = 1; id <= 3; id++)
            cluster.Start(id);
        // Any of the followers may become leader.
        Assert.All([2, 3], id => Assert.InRange((long)cluster.PartitionOf(id).Log.LogEndOffset, committed, 50));
        cluster.Elect((int)(2 + (seed % 2)));
        cluster.WaitFor(() => cluster.PartitionOf(1).HighWatermark >= committed);
        Assert.Equal(cluster.ValuesOf(2), cluster.ValuesOf(3));
    }

    [Fact]
    public void A_reassigned_partition_is_copied_to_its_new_replica_and_leaves_the_old_one()
    {
        using var cluster = new ReplicaCluster(6);
        cluster.CreateTopic(2, 1, 2);
        cluster.Append(1, 0, "a");
        cluster.WaitFor(() => cluster.PartitionOf(1).HighWatermark == 1);
        cluster.Publish(
            new PartitionChangeRecord
            {
                TopicId = ReplicaCluster.Topic,
                PartitionId = 0,
                Replicas = [1, 2, 3],
                Directories = [Uuid.Zero, Uuid.Zero, Uuid.Zero],
                AddingReplicas = [3],
                RemovingReplicas = [2],
            }
        );
        cluster.WaitFor(() => cluster.PartitionOf(3).HighWatermark == 1);
        cluster.Publish(
            new PartitionChangeRecord
            {
                TopicId = ReplicaCluster.Topic,
                PartitionId = 0,
                Replicas = [1, 3],
                Isr = [1, 3],
                Directories = [Uuid.Zero, Uuid.Zero],
                AddingReplicas = [],
                RemovingReplicas = [],
            }
        );
        cluster.Append(1, 0, "b");
        cluster.WaitFor(() => cluster.PartitionOf(1).HighWatermark == 2);
        Assert.False(cluster[2].Partitions.TryGet(ReplicaCluster.Topic, 0, out _));
        Assert.Equal(["a", "b"], cluster.ValuesOf(3));
        cluster.Append(1, 1, "other");
        cluster.WaitFor(() => cluster.PartitionOf(2, 1).HighWatermark == 1);
    }

    /// <summary>A follower that was away while the leader has deleted records starts again where the leader does.</summary>
    [Fact]
    public void A_follower_behind_the_start_of_the_leaders_log_starts_there()
    {
        using var cluster = new ReplicaCluster(7);
        cluster.CreateTopic(1, 1, 2, 3);
        cluster.Append(1, 0, "a");
        cluster.WaitFor(() => cluster.PartitionOf(3).HighWatermark == 1);
        cluster.Kill(3);
        cluster.Elect(1, 0, 1, 2);
        cluster.Append(1, 0, "b", "c", "d");
        cluster.WaitFor(() => cluster.PartitionOf(1).HighWatermark == 4);
        Assert.Equal(ErrorCode.None, cluster.PartitionOf(1).Writer.DeleteRecords(3));
        cluster.Start(3);
        cluster.WaitFor(() => cluster.PartitionOf(3).HighWatermark == 4);
        Assert.Equal((3L, "d"), ((long)cluster.PartitionOf(3).Log.LogStartOffset, Assert.Single(cluster.ValuesOf(3))));
    }

    /// <summary>The leader sends the whole batch, whose first offset is below the start of its log.</summary>
    [Fact]
    public void A_log_that_starts_within_a_batch_is_copied()
    {
        using var cluster = new ReplicaCluster(9);
        cluster.CreateTopic(1, 1, 2);
        cluster.AppendBatches(1, 0, ["a", "b", "c", "d"], ["e"]);
        cluster.WaitFor(() => cluster.PartitionOf(1).HighWatermark == 5);
        Assert.Equal(ErrorCode.None, cluster.PartitionOf(1).Writer.DeleteRecords(2));
        cluster.Publish(
            new PartitionChangeRecord
            {
                TopicId = ReplicaCluster.Topic,
                PartitionId = 0,
                Replicas = [1, 2, 3],
                Directories = [Uuid.Zero, Uuid.Zero, Uuid.Zero],
                AddingReplicas = [3],
            }
        );
        cluster.WaitFor(() => cluster.PartitionOf(3).HighWatermark == 5);
        Assert.Equal((2L, 5L), ((long)cluster.PartitionOf(3).Log.LogStartOffset, (long)cluster.PartitionOf(3).Log.LogEndOffset));
    }

    [Fact]
    public void With_fsync_the_leader_counts_only_what_a_follower_has_flushed()
    {
        using var cluster = new ReplicaCluster(8);
        cluster.CreateTopic(1, 1, 2, 3);
        for (int i = 0; i < 30; i++)
        {
            cluster.Append(1, 0, $"{i}");
            HostedPartition leader = cluster.PartitionOf(1);
            cluster.WaitFor(() =>
            {
                Assert.All([2, 3], id =>
                    Assert.InRange((long)cluster.PartitionOf(id).Log.FlushedOffset, leader.HighWatermark, long.MaxValue)
                );
                return leader.HighWatermark == i + 1;
            });
        }
    }
}
