using Moldau.Metadata.Control;
using Moldau.Metadata.Features;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Tests.Control;

/// <summary>Which replicas may lead after several brokers have failed (KIP-966).</summary>
public sealed class EligibleReplicaTests
{
    private readonly TestCluster cluster = new TestCluster().With(1, 2, 3);

    public EligibleReplicaTests()
    {
        cluster.CreateManually("t", [1, 2, 3]);
        cluster.Set("t", "min.insync.replicas", "2");
    }

    private void Expire(params int[] brokers)
    {
        cluster.NowMs += 9_001;
        foreach (BrokerRegistration broker in cluster.Image.Cluster.Brokers.Values)
        {
            if (!broker.Fenced && !brokers.Contains(broker.Id))
                cluster.Heartbeat(broker.Id);
        }

        while (cluster.Run(cluster.Controller.Tick(cluster.NowMs)) != PeriodicTask.None) { }
    }

    private void Disable()
    {
        var disable = new UpdateFeaturesRequest
        {
            FeatureUpdates =
            [
                new()
                {
                    Feature = FeatureCatalog.ElrVersion,
                    MaxVersionLevel = 0,
                    UpgradeType = 2,
                },
            ],
        };
        Assert.Equal(0, cluster.Run(cluster.Controller.UpdateFeatures(cluster.Context(2), disable)).ErrorCode);
    }

    private void Restart(int broker, bool clean, int directory = 0)
    {
        BrokerRegistrationRequest request = cluster.Registration(
            broker,
            incarnation: cluster.NextOffset,
            previousEpoch: clean ? cluster.Epoch(broker) : -1
        );
        request.LogDirs = [TestCluster.Directory(broker, directory)];
        Assert.Equal(0, cluster.Run(cluster.Controller.RegisterBroker(cluster.Context(4), request)).ErrorCode);
        cluster.Heartbeat(broker);
    }

    [Fact]
    public void After_all_have_crashed_only_the_last_leader_is_elected()
    {
        Expire(1);
        Expire(2);
        Expire(3);
        Assert.Equal((-1, 3), (cluster.Partition("t").Leader, Assert.Single(cluster.Partition("t").LastKnownElr)));
        Assert.Equal([2, 3], cluster.Partition("t").Elr);
        Restart(2, clean: false);
        Restart(1, clean: false);
        Assert.False(cluster.Partition("t").HasLeader);
        Restart(3, clean: false);
        PartitionRegistration partition = cluster.Partition("t");
        Assert.Equal((3, 3, LeaderRecoveryState.Recovering), (partition.Leader, Assert.Single(partition.Isr), partition.RecoveryState));
    }

    [Fact]
    public void An_eligible_replica_that_was_stopped_cleanly_is_elected_without_loss()
    {
        Expire(1);
        Expire(2);
        Expire(3);
        Restart(2, clean: true);
        PartitionRegistration partition = cluster.Partition("t");
        Assert.Equal((2, LeaderRecoveryState.Recovered), (partition.Leader, partition.RecoveryState));
        Assert.Equal([3], partition.Elr);
    }

    [Fact]
    public void A_change_of_min_insync_replicas_keeps_the_candidates_of_a_partition_without_a_leader()
    {
        Expire(1);
        Expire(2);
        Expire(3);
        cluster.Log.Clear();
        cluster.Set("t", "min.insync.replicas", "1");
        Assert.Equal(["Config", "ClearElr", "PartitionChange"], cluster.Lines().Select(line => line.Split(' ')[0]));
        Assert.Equal((2, 3), (cluster.Partition("t").Elr.Length, Assert.Single(cluster.Partition("t").LastKnownElr)));
        Restart(2, clean: true);

        // The new leader commits records alone now.
        Assert.Equal((2, 0), (cluster.Partition("t").Leader, cluster.Partition("t").Elr.Length));
    }

    [Fact]
    public void Beside_an_Apache_Kafka_controller_only_the_last_leader_stays_a_candidate()
    {
        Assert.Equal(
            0,
            cluster
                .Run(
                    cluster.Controller.RegisterController(
                        new ControllerRegistrationRequest
                        {
                            ControllerId = 100,
                            Listeners =
                            [
                                new()
                                {
                                    Name = "CONTROLLER",
                                    Host = "h",
                                    Port = 1,
                                },
                            ],
                        }
                    )
                )
                .ErrorCode
        );
        Expire(1);
        Expire(2);
        Expire(3);
        cluster.Set("t", "min.insync.replicas", "1");
        Assert.Equal([3], cluster.Partition("t").Elr);
    }

    /// <summary>
    /// Apache Kafka's controller elects an eligible replica and leaves the others, although the new leader may commit records alone.
    /// </summary>
    [Fact]
    public void Replicas_without_the_records_of_a_leader_that_was_alone_are_not_eligible()
    {
        Expire(1);
        Expire(2);
        Expire(3);
        cluster.Set("t", "min.insync.replicas", "1");
        Restart(3, clean: true);
        var left = new PartitionChangeRecord
        {
            TopicId = cluster.Image.Topics.Find("t")!.Id,
            PartitionId = 0,
            EligibleLeaderReplicas = [2],
        };
        cluster.Run(new ControllerResult<string>([new MetadataRecord(left, 2)], "", true));
        Assert.Equal((3, 2), (cluster.Partition("t").Leader, Assert.Single(cluster.Partition("t").Elr)));
        Expire(3);
        Assert.Equal([3], cluster.Partition("t").Elr);
    }

    [Fact]
    public void A_replica_whose_disk_was_replaced_is_no_longer_eligible()
    {
        Expire(1);
        Expire(2);
        Expire(3);
        Restart(2, clean: true, directory: 1);
        Assert.False(cluster.Partition("t").HasLeader);
        Assert.Equal(ErrorCode.None, cluster.AssignDirectory(2, TestCluster.Directory(2, 1), "t"));
        Assert.Equal((-1, 3), (cluster.Partition("t").Leader, Assert.Single(cluster.Partition("t").Elr)));
        Restart(3, clean: true);
        Assert.Equal(3, cluster.Partition("t").Leader);
    }

    [Fact]
    public void The_last_leader_is_not_elected_with_an_empty_disk_while_others_have_records()
    {
        Expire(1);
        Expire(2);
        Expire(3);
        foreach (int broker in (int[])[1, 2])
            Restart(broker, clean: false);
        Restart(3, clean: false, directory: 1);
        cluster.AssignDirectory(3, TestCluster.Directory(3, 1), "t");
        Assert.Equal([1, 2, 3], cluster.Partition("t").LastKnownElr);
        Assert.False(cluster.Partition("t").HasLeader);

        cluster.Heartbeat(1, wantFence: true);
        Assert.Equal(ErrorCode.None, cluster.Elect(1, "t", 0).Error);
        Assert.Equal(2, cluster.Partition("t").Leader);
    }

    /// <summary>Without the feature, the last leader stays in the ISR while it is down.</summary>
    [Fact]
    public void Without_the_feature_the_last_leader_is_not_elected_with_an_empty_disk_either()
    {
        TestCluster plain = new TestCluster(levels: new Dictionary<string, short> { [FeatureCatalog.ElrVersion] = 0 }).With(1, 2, 3);
        plain.CreateManually("t", [1, 2, 3]);
        foreach (int broker in (int[])[2, 3, 1])
            plain.Heartbeat(broker, wantFence: true);
        Assert.Equal((-1, 1), (plain.Partition("t").Leader, Assert.Single(plain.Partition("t").Isr)));
        plain.NowMs += 9_001;
        BrokerRegistrationRequest request = plain.Registration(1, incarnation: 2);
        request.LogDirs = [TestCluster.Directory(1, 1)];
        Assert.Equal(0, plain.Run(plain.Controller.RegisterBroker(plain.Context(4), request)).ErrorCode);
        plain.Heartbeat(1);
        plain.AssignDirectory(1, TestCluster.Directory(1, 1), "t");
        foreach (int broker in (int[])[2, 3])
            plain.Heartbeat(broker);
        Assert.False(plain.Partition("t").HasLeader);

        Assert.Equal(ErrorCode.None, plain.Elect(1, "t", 0).Error);
        PartitionRegistration partition = plain.Partition("t");
        Assert.Equal((2, 2, 0), (partition.Leader, Assert.Single(partition.Isr), partition.LastKnownElr.Length));
    }

    [Fact]
    public void An_unclean_election_prefers_replicas_with_records_to_those_being_added()
    {
        cluster.With(4);
        cluster.Reassign("t", 0, [4, 1, 2, 3]);
        Assert.Equal([4], cluster.Partition("t").AddingReplicas);
        Expire(1);
        Expire(2);
        Expire(3);
        foreach (int broker in (int[])[1, 2])
            Restart(broker, clean: false);
        Restart(3, clean: false, directory: 1);
        cluster.AssignDirectory(3, TestCluster.Directory(3, 1), "t");
        Assert.Equal([1, 2, 3], cluster.Partition("t").LastKnownElr);

        Assert.Equal(ErrorCode.None, cluster.Elect(1, "t", 0).Error);
        Assert.Equal(1, cluster.Partition("t").Leader);
    }

    /// <summary>
    /// The disk of the last leader may only be missing, because it was not mounted. If the other replica was elected, the log on it would
    /// be truncated later.
    /// </summary>
    [Fact]
    public void The_other_of_two_replicas_waits_for_an_unclean_election_when_the_last_leader_has_an_empty_disk()
    {
        cluster.CreateManually("u", [1, 2]);
        cluster.AlterIsr("u", 1);
        Expire(1);
        Restart(1, clean: false, directory: 1);
        cluster.AssignDirectory(1, TestCluster.Directory(1, 1), "u");
        cluster.Heartbeat(2, wantFence: true);
        cluster.Heartbeat(2);
        Assert.False(cluster.Partition("u").HasLeader);

        Assert.Equal(ErrorCode.None, cluster.Elect(1, "u", 0).Error);
        Assert.Equal((2, 0), (cluster.Partition("u").Leader, cluster.Partition("u").LastKnownElr.Length));
    }

    [Fact]
    public void The_only_replica_is_elected_with_an_empty_disk()
    {
        cluster.CreateManually("single", [1]);
        Expire(1);
        Restart(1, clean: false, directory: 1);
        Assert.False(cluster.Partition("single").HasLeader);
        cluster.AssignDirectory(1, TestCluster.Directory(1, 1), "single");
        Assert.Equal((1, LeaderRecoveryState.Recovering), (cluster.Partition("single").Leader, cluster.Partition("single").RecoveryState));
    }

    [Fact]
    public void A_replica_that_moves_between_directories_stays_eligible()
    {
        cluster.Register(4, directories: 2);
        cluster.Heartbeat(4);
        cluster.CreateManually("u", [4, 1]);
        cluster.Set("u", "min.insync.replicas", "2");
        cluster.AssignDirectory(4, TestCluster.Directory(4), "u");
        cluster.Heartbeat(4, wantFence: true);
        Assert.Equal([4], cluster.Partition("u").Elr);
        cluster.AssignDirectory(4, TestCluster.Directory(4, 1), "u");
        Assert.Equal([4], cluster.Partition("u").Elr);
    }

    [Fact]
    public void Eligible_replicas_can_still_be_elected_after_the_feature_was_disabled()
    {
        Expire(1);
        Expire(2);
        Expire(3);
        Disable();
        cluster.AssignDirectory(1, Uuid.LostDirectory, "t");
        Restart(2, clean: true);
        PartitionRegistration partition = cluster.Partition("t");
        Assert.Equal((2, 2, 0), (partition.Leader, Assert.Single(partition.Isr), partition.Elr.Length));
    }

    [Fact]
    public void An_eligible_replica_with_an_empty_disk_is_not_elected_after_the_feature_was_disabled()
    {
        Expire(1);
        Expire(2);
        Expire(3);
        Disable();
        Restart(2, clean: false, directory: 1);
        cluster.AssignDirectory(2, TestCluster.Directory(2, 1), "t");
        Assert.Equal((-1, 3), (cluster.Partition("t").Leader, Assert.Single(cluster.Partition("t").Elr)));
    }

    [Fact]
    public void The_last_leader_comes_back_when_the_feature_was_enabled_while_it_was_down()
    {
        TestCluster plain = new TestCluster(levels: new Dictionary<string, short> { [FeatureCatalog.ElrVersion] = 0 }).With(1, 2);
        plain.CreateManually("t", [1]);
        plain.Heartbeat(1, wantFence: true);
        Assert.Equal((-1, 1), (plain.Partition("t").Leader, Assert.Single(plain.Partition("t").Isr)));
        var enable = new UpdateFeaturesRequest
        {
            FeatureUpdates =
            [
                new()
                {
                    Feature = FeatureCatalog.ElrVersion,
                    MaxVersionLevel = 1,
                    UpgradeType = 1,
                },
            ],
        };
        Assert.Equal(0, plain.Run(plain.Controller.UpdateFeatures(plain.Context(2), enable)).ErrorCode);
        plain.NowMs += 9_001;
        Assert.Equal(ErrorCode.None, plain.Register(1, incarnation: 2));
        plain.Heartbeat(1);
        Assert.Equal(1, plain.Partition("t").Leader);
    }

    /// <summary>
    /// Otherwise the replica would still be eligible when the feature is enabled again, without the records that the leader has committed
    /// alone.
    /// </summary>
    [Fact]
    public void A_change_of_min_insync_replicas_clears_the_ELR_also_while_the_feature_is_disabled()
    {
        cluster.AlterIsr("t", 1);
        Assert.Equal([2, 3], cluster.Partition("t").Elr);
        Disable();
        cluster.Set("t", "min.insync.replicas", "1");
        Assert.Empty(cluster.Partition("t").Elr);
    }
}
