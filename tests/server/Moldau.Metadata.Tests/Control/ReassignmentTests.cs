using Moldau.Metadata.Control;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Tests.Control;

public sealed class ReassignmentTests
{
    private readonly TestCluster cluster = new TestCluster().With(1, 2, 3);

    public ReassignmentTests()
    {
        cluster.CreateManually("t", [1, 2, 3]);
        cluster.Log.Clear();
    }

    [Fact]
    public void Refuses_an_invalid_reassignment()
    {
        Assert.Equal((ErrorCode.UnknownTopicOrPartition, "Unable to find a topic named x."), cluster.Reassign("x", 0, [1]));
        Assert.Equal((ErrorCode.UnknownTopicOrPartition, "Unable to find partition t:4."), cluster.Reassign("t", 4, [1]));
        Assert.Equal(ErrorCode.NoReassignmentInProgress, cluster.Reassign("t", 0, null).Error);
        Assert.Equal(ErrorCode.InvalidReplicaAssignment, cluster.Reassign("t", 0, [1, 8]).Error);
        Assert.Equal(
            (ErrorCode.InvalidReplicationFactor, "The replication factor is changed from 3 to 2"),
            cluster.Reassign("t", 0, [1, 2], mayChangeFactor: false)
        );
    }

    [Fact]
    public void A_reassignment_ends_when_the_new_replicas_are_in_sync()
    {
        cluster.With(4);
        Assert.Equal((ErrorCode.None, null), cluster.Reassign("t", 0, [4, 2, 3]));
        PartitionRegistration moving = cluster.Partition("t");
        Assert.Equal([4, 2, 3, 1], moving.Replicas);
        Assert.Equal((4, 1, 1), (Assert.Single(moving.AddingReplicas), Assert.Single(moving.RemovingReplicas), moving.Leader));
        ListPartitionReassignmentsResponse list = cluster.Controller.ListPartitionReassignments(
            new ListPartitionReassignmentsRequest { Topics = null }
        );
        Assert.Equal([4], Assert.Single(Assert.Single(list.Topics).Partitions).AddingReplicas);

        Assert.Equal(ErrorCode.NewLeaderElected, (ErrorCode)cluster.AlterIsr("t", 1, 2, 3, 4).ErrorCode);
        PartitionRegistration moved = cluster.Partition("t");
        Assert.Equal([4, 2, 3], moved.Replicas);
        Assert.Equal([2, 3, 4], moved.Isr);
        Assert.Equal((4, false), (moved.Leader, moved.IsReassigning));
        Assert.Empty(cluster.Controller.ListPartitionReassignments(new ListPartitionReassignmentsRequest { Topics = null }).Topics);
    }

    [Fact]
    public void A_reassignment_can_be_cancelled()
    {
        cluster.With(4);
        cluster.Reassign("t", 0, [4, 2, 3]);
        Assert.Equal((ErrorCode.None, null), cluster.Reassign("t", 0, null));
        PartitionRegistration back = cluster.Partition("t");
        Assert.Equal([1, 2, 3], back.Replicas.Order());
        Assert.Equal((1, false), (back.Leader, back.IsReassigning));
    }

    [Fact]
    public void A_reassignment_that_only_removes_replicas_is_complete_at_once()
    {
        Assert.Equal((ErrorCode.None, null), cluster.Reassign("t", 0, [2, 1]));
        PartitionRegistration partition = cluster.Partition("t");
        Assert.Equal([2, 1], partition.Replicas);
        Assert.Equal((1, 1, false), (partition.Leader, partition.LeaderEpoch, partition.IsReassigning));
    }

    [Fact]
    public void A_replica_that_a_reassignment_removes_is_not_eligible_to_lead()
    {
        cluster.Set("t", "min.insync.replicas", "3");
        Assert.Equal((ErrorCode.None, null), cluster.Reassign("t", 0, [1]));
        Assert.Equal([1], cluster.Partition("t").Replicas);
        Assert.Equal([1], cluster.Partition("t").Isr);
        Assert.Empty(cluster.Partition("t").Elr);
        cluster.Heartbeat(1, wantFence: true);
        Assert.False(cluster.Partition("t").HasLeader);
        Assert.Equal([1], cluster.Partition("t").Elr);
    }

    [Fact]
    public void A_reassignment_does_not_wait_for_a_staying_replica_that_is_down()
    {
        cluster.With(4);
        cluster.Heartbeat(3, wantFence: true);
        cluster.Reassign("t", 0, [1, 3, 4]);
        Assert.Equal(0, cluster.AlterIsr("t", 1, 2, 4).ErrorCode);
        PartitionRegistration moved = cluster.Partition("t");
        Assert.Equal([1, 3, 4], moved.Replicas);
        Assert.Equal([1, 4], moved.Isr);
        Assert.False(moved.IsReassigning);
    }

    [Fact]
    public void With_fewer_replicas_a_reassignment_waits_for_all_of_them()
    {
        cluster.Heartbeat(3, wantFence: true);
        Assert.Equal((ErrorCode.None, null), cluster.Reassign("t", 0, [3, 1]));
        Assert.Equal([2], cluster.Partition("t").RemovingReplicas);
        Assert.Equal([1, 2], cluster.Partition("t").Isr);
        cluster.Heartbeat(3);
        cluster.AlterIsr("t", 1, 2, 3);
        Assert.Equal([3, 1], cluster.Partition("t").Replicas);
        Assert.False(cluster.Partition("t").IsReassigning);
    }

    [Fact]
    public void A_second_reassignment_replaces_the_first()
    {
        cluster.With(4, 5);
        cluster.Reassign("t", 0, [1, 2, 4]);
        cluster.Reassign("t", 0, [1, 2, 5]);
        PartitionRegistration moving = cluster.Partition("t");
        Assert.Equal([1, 2, 5, 3], moving.Replicas);
        Assert.Equal((5, 3), (Assert.Single(moving.AddingReplicas), Assert.Single(moving.RemovingReplicas)));
        cluster.Reassign("t", 0, null);
        Assert.Equal([1, 2, 3], cluster.Partition("t").Replicas);
    }

    [Fact]
    public void A_second_reassignment_keeps_replicas_in_the_ISR_until_it_is_complete()
    {
        cluster.With(4, 5, 6);
        cluster.Reassign("t", 0, [4, 5, 6]);
        cluster.AlterIsr("t", 1, 2, 3, 4);
        cluster.Reassign("t", 0, [1, 2, 5]);
        Assert.Equal([3, 4], cluster.Partition("t").RemovingReplicas);
        Assert.Equal([1, 2, 3, 4], cluster.Partition("t").Isr);
        cluster.AlterIsr("t", 1, 2, 3, 4, 5);
        Assert.Equal([1, 2, 5], cluster.Partition("t").Isr);
    }

    [Fact]
    public void A_second_reassignment_keeps_the_last_leader_as_a_replica()
    {
        cluster.With(4, 5);
        cluster.Reassign("t", 0, [5, 4]);
        cluster.AlterIsr("t", 1, 4);
        cluster.Heartbeat(1, wantFence: true);
        cluster.Heartbeat(4, wantFence: true);
        Assert.Equal((-1, 4), (cluster.Partition("t").Leader, Assert.Single(cluster.Partition("t").Elr)));
        cluster.Reassign("t", 0, [1, 2, 3]);
        Assert.Equal([1, 2, 3, 4], cluster.Partition("t").Replicas);
        cluster.Heartbeat(4);
        Assert.Equal(4, cluster.Partition("t").Leader);
    }

    [Fact]
    public void A_reassignment_back_to_the_original_replicas_ends_the_first()
    {
        cluster.With(4);
        cluster.Reassign("t", 0, [1, 2, 4]);
        cluster.Reassign("t", 0, [1, 2, 3]);
        Assert.Equal([1, 2, 3], cluster.Partition("t").Replicas);
        Assert.False(cluster.Partition("t").IsReassigning);
    }

    [Fact]
    public void The_same_reassignment_again_changes_nothing()
    {
        cluster.With(4);
        cluster.Reassign("t", 0, [1, 2, 4]);
        cluster.Log.Clear();
        Assert.Equal((ErrorCode.None, null), cluster.Reassign("t", 0, [1, 2, 4], mayChangeFactor: false));
        Assert.Empty(cluster.Log);
    }

    [Fact]
    public void The_replication_factor_is_that_after_the_current_reassignment()
    {
        cluster.With(4);
        cluster.Reassign("t", 0, [1, 2, 3, 4]);
        Assert.Equal(
            (ErrorCode.InvalidReplicationFactor, "The replication factor is changed from 4 to 3"),
            cluster.Reassign("t", 0, [1, 2, 3], mayChangeFactor: false)
        );
    }

    // Otherwise its disk could be lost unnoticed, and the empty log that takes the place of the old one would be elected.
    [Fact]
    public void A_replica_joins_the_isr_when_its_directory_is_known()
    {
        cluster.Register(4, directories: 2);
        cluster.Heartbeat(4);
        cluster.Reassign("t", 0, [1, 2, 4]);
        Assert.Equal((short)ErrorCode.IneligibleReplica, cluster.AlterIsr("t", 1, 2, 3, 4).ErrorCode);
        cluster.AssignDirectory(4, TestCluster.Directory(4), "t");
        Assert.Equal((short)ErrorCode.None, cluster.AlterIsr("t", 1, 2, 3, 4).ErrorCode);
    }

    /// <summary>Apache Kafka's brokers do not report the directory of a replica that was added, until a record has directories.</summary>
    [Fact]
    public void A_broker_is_asked_for_a_directory_that_it_does_not_report()
    {
        cluster.Register(4, directories: 2);
        cluster.Heartbeat(4);
        cluster.Reassign("t", 0, [1, 2, 4]);
        cluster.Log.Clear();
        cluster.AlterIsr("t", 1, 2, 3, 4);
        cluster.NowMs += 999;
        cluster.AlterIsr("t", 1, 2, 3, 4);
        Assert.Empty(cluster.Log);
        cluster.NowMs++;
        Assert.Equal((short)ErrorCode.IneligibleReplica, cluster.AlterIsr("t", 1, 2, 3, 4).ErrorCode);
        PartitionChangeRecord asked = Assert.IsType<PartitionChangeRecord>(Assert.Single(cluster.Log).Message);
        Assert.Equal([Uuid.UnassignedDirectory], asked.Directories!.Where(static directory => directory == Uuid.UnassignedDirectory));
        cluster.AlterIsr("t", 1, 2, 3, 4);
        Assert.Single(cluster.Log);
    }

    [Fact]
    public void A_reassignment_to_fenced_brokers_waits_for_them()
    {
        cluster.Register(4);
        Assert.Equal((ErrorCode.None, null), cluster.Reassign("t", 0, [4]));
        Assert.Equal((short)ErrorCode.IneligibleReplica, cluster.AlterIsr("t", 1, 2, 3, 4).ErrorCode);
        cluster.Heartbeat(4);
        Assert.Equal((short)ErrorCode.NewLeaderElected, cluster.AlterIsr("t", 1, 2, 3, 4).ErrorCode);
        Assert.Equal((4, 4), (cluster.Partition("t").Leader, Assert.Single(cluster.Partition("t").Replicas)));
    }

    [Fact]
    public void A_reassignment_does_not_elect_an_empty_replica()
    {
        cluster.Set("t", "unclean.leader.election.enable", "true");
        foreach (int id in (int[])[1, 2, 3])
            cluster.Heartbeat(id, wantFence: true);
        cluster.With(4);
        cluster.Reassign("t", 0, [4]);
        Assert.False(cluster.Partition("t").HasLeader);
    }

    [Fact]
    public void A_reassignment_is_not_cancelled_while_only_an_added_replica_can_lead()
    {
        cluster.With(4, 5);
        cluster.Set("t", "min.insync.replicas", "2");
        cluster.Reassign("t", 0, [4, 5]);
        cluster.AlterIsr("t", 1, 2, 3, 4);
        foreach (int id in (int[])[1, 2, 3])
            cluster.Heartbeat(id, wantFence: true);
        Assert.Equal((4, 3), (cluster.Partition("t").Leader, Assert.Single(cluster.Partition("t").Elr)));
        Assert.Equal(ErrorCode.InvalidReplicaAssignment, cluster.Reassign("t", 0, null).Error);
        Assert.Equal(4, cluster.Partition("t").Leader);
        cluster.Heartbeat(3);
        Assert.Equal(ErrorCode.None, cluster.Reassign("t", 0, null).Error);
        Assert.Equal((3, LeaderRecoveryState.Recovered), (cluster.Partition("t").Leader, cluster.Partition("t").RecoveryState));
    }

    [Fact]
    public void A_removed_replica_is_not_the_last_known_leader()
    {
        cluster.With(4, 5);
        cluster.Set("t", "min.insync.replicas", "2");
        cluster.Reassign("t", 0, [4, 5]);
        cluster.AlterIsr("t", 1, 2, 3, 4);
        foreach (int id in (int[])[1, 2, 3, 4])
            cluster.Heartbeat(id, wantFence: true);
        Assert.Equal([4], cluster.Partition("t").LastKnownElr);
        Assert.Equal(ErrorCode.None, cluster.Reassign("t", 0, null).Error);
        Assert.Equal([3], cluster.Partition("t").LastKnownElr);
        cluster.Register(3);
        cluster.Heartbeat(3);
        Assert.Equal(3, cluster.Partition("t").Leader);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_reassignment_can_end_with_an_election(bool isUnclean)
    {
        cluster.CreateManually("u", isUnclean ? [3] : [2, 3]);
        cluster.Set("u", "min.insync.replicas", "2");
        cluster.Heartbeat(3, wantFence: true);
        cluster.Heartbeat(2, wantFence: true);
        int survivor = isUnclean ? 1 : 2;
        cluster.Reassign("u", 0, [survivor]);
        if (isUnclean)
            cluster.Elect(1, "u", 0);
        else
            cluster.Heartbeat(2);
        PartitionRegistration moved = cluster.Partition("u");
        Assert.Equal(
            (survivor, survivor, survivor, false),
            (moved.Leader, Assert.Single(moved.Isr), Assert.Single(moved.Replicas), moved.IsReassigning)
        );
    }

    [Fact]
    public void A_reassignment_of_a_partition_without_a_leader_can_be_cancelled_while_a_replica_is_eligible()
    {
        cluster.With(4);
        cluster.Reassign("t", 0, [4]);
        foreach (int id in (int[])[3, 2, 1])
            cluster.Heartbeat(id, wantFence: true);
        Assert.Equal((false, 0), (cluster.Partition("t").HasLeader, cluster.Partition("t").Isr.Length));
        Assert.Equal((ErrorCode.None, null), cluster.Reassign("t", 0, null));
        cluster.Heartbeat(1);
        Assert.Equal((1, LeaderRecoveryState.Recovered), (cluster.Partition("t").Leader, cluster.Partition("t").RecoveryState));
    }
}
