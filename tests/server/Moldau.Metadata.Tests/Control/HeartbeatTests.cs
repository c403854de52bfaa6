using Moldau.Metadata.Control;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Tests.Control;

public sealed class HeartbeatTests
{
    private readonly TestCluster cluster = new();

    [Fact]
    public void Refuses_an_unknown_broker_and_an_old_epoch()
    {
        BrokerHeartbeatResponse unknown = cluster.Run(
            cluster.Controller.BrokerHeartbeat(cluster.Context(), new BrokerHeartbeatRequest { BrokerId = 1, BrokerEpoch = 1 })
        );
        Assert.Equal((ErrorCode.StaleBrokerEpoch, true), ((ErrorCode)unknown.ErrorCode, unknown.IsFenced));
        cluster.With(1);
        var stale = new BrokerHeartbeatRequest { BrokerId = 1, BrokerEpoch = cluster.Epoch(1) - 1 };
        Assert.Equal(
            (short)ErrorCode.StaleBrokerEpoch,
            cluster.Run(cluster.Controller.BrokerHeartbeat(cluster.Context(), stale)).ErrorCode
        );
    }

    [Fact]
    public void A_broker_stays_fenced_until_it_has_read_its_registration()
    {
        cluster.Register(1);
        BrokerHeartbeatResponse behind = cluster.Heartbeat(1, offset: cluster.NextOffset - 2);
        Assert.Equal((false, true), (behind.IsCaughtUp, behind.IsFenced));
        BrokerHeartbeatResponse there = cluster.Heartbeat(1);
        Assert.Equal((true, false), (there.IsCaughtUp, there.IsFenced));
    }

    [Fact]
    public void A_broker_that_requests_fencing_stays_fenced()
    {
        cluster.Register(1);
        Assert.True(cluster.Heartbeat(1, wantFence: true).IsFenced);
        cluster.Heartbeat(1);
        Assert.True(cluster.Heartbeat(1, wantFence: true).IsFenced);
        Assert.True(cluster.Image.Cluster.Broker(1)!.Fenced);
    }

    [Fact]
    public void Unfencing_elects_leaders_for_partitions_without_one()
    {
        cluster.With(1, 2);
        cluster.CreateManually("t", [1]);
        cluster.Heartbeat(1, wantFence: true);
        Assert.Equal(-1, cluster.Partition("t").Leader);
        cluster.Log.Clear();
        cluster.Heartbeat(1);
        Assert.Equal(
            [
                $$"""BrokerRegistrationChange v0 {"brokerId":1,"brokerEpoch":{{cluster.Epoch(1)}},"fenced":-1}""",
                $$"""PartitionChange v2 {"partitionId":0,"topicId":"{{CountingRandom.Id(1)}}","isr":[1],"leader":1,"eligibleLeaderReplicas":[],"lastKnownElr":[]}""",
            ],
            cluster.Lines()
        );
    }

    [Fact]
    public void Fencing_the_only_replica_keeps_it_eligible_and_stores_it_as_last_leader()
    {
        cluster.With(1);
        cluster.Create("t");
        cluster.Log.Clear();
        cluster.Heartbeat(1, wantFence: true);
        Assert.Equal(
            [
                $$"""PartitionChange v2 {"partitionId":0,"topicId":"{{CountingRandom.Id(1)}}","isr":[],"leader":-1,"eligibleLeaderReplicas":[1],"lastKnownElr":[1]}""",
                $$"""BrokerRegistrationChange v0 {"brokerId":1,"brokerEpoch":{{cluster.Epoch(1)}},"fenced":1}""",
            ],
            cluster.Lines()
        );
    }

    [Fact]
    public void Without_elr_the_last_replica_stays_in_the_isr()
    {
        var older = new TestCluster(22).With(1);
        older.Create("t");
        older.Heartbeat(1, wantFence: true);
        Assert.Equal((-1, 1), (older.Partition("t").Leader, Assert.Single(older.Partition("t").Isr)));
        older.Heartbeat(1);
        Assert.Equal(1, older.Partition("t").Leader);
    }

    [Fact]
    public void A_broker_that_leads_nothing_shuts_down_at_once()
    {
        cluster.With(1, 2);
        BrokerHeartbeatResponse response = cluster.Heartbeat(1, wantShutDown: true);
        Assert.Equal((true, true), (response.ShouldShutDown, response.IsFenced));
        Assert.True(cluster.Image.Cluster.Broker(1)!.Fenced);
    }

    [Fact]
    public void The_broker_of_the_controller_waits_until_the_leaders_know_that_it_has_left_their_ISRs()
    {
        TestCluster two = new TestCluster(nodeId: 1, configure: static o => o with { LocalBroker = new Uuid(1, 1) }).With(1, 2);
        two.CreateManually("t", [2, 1]);
        two.Heartbeat(2);

        Assert.False(two.Heartbeat(1, wantShutDown: true).ShouldShutDown);
        Assert.Equal([2], two.Partition("t").Isr.AsEnumerable());
        Assert.False(two.Heartbeat(1, wantShutDown: true).ShouldShutDown);
        two.Heartbeat(2);
        Assert.True(two.Heartbeat(1, wantShutDown: true).ShouldShutDown);
    }

    [Fact]
    public void A_fenced_broker_shuts_down_at_once()
    {
        cluster.Register(1);
        Assert.True(cluster.Heartbeat(1, wantShutDown: true).ShouldShutDown);
    }

    [Fact]
    public void Controlled_shutdown_moves_leaders_and_waits_until_other_brokers_know()
    {
        cluster.With(1, 2);
        cluster.CreateManually("t", [1, 2]);
        long before = cluster.NextOffset - 1;
        cluster.Heartbeat(2);
        cluster.Log.Clear();

        BrokerHeartbeatResponse first = cluster.Heartbeat(1, wantShutDown: true);
        Assert.Equal((false, false), (first.ShouldShutDown, first.IsFenced));
        Assert.Equal(
            [
                $$"""BrokerRegistrationChange v1 {"brokerId":1,"brokerEpoch":{{cluster.Epoch(1)}},"inControlledShutdown":1}""",
                $$"""PartitionChange v2 {"partitionId":0,"topicId":"{{CountingRandom.Id(1)}}","isr":[2],"leader":2}""",
            ],
            cluster.Lines()
        );
        Assert.False(cluster.Heartbeat(1, wantShutDown: true).ShouldShutDown);

        cluster.Heartbeat(2, offset: before);
        Assert.False(cluster.Heartbeat(1, wantShutDown: true).ShouldShutDown);
        cluster.Heartbeat(2);
        Assert.True(cluster.Heartbeat(1, wantShutDown: true).ShouldShutDown);
        Assert.True(cluster.Image.Cluster.Broker(1)!.Fenced);
    }

    [Fact]
    public void A_broker_that_is_shutting_down_gets_no_replicas()
    {
        cluster.With(1, 2);
        cluster.CreateManually("t", [1, 2]);
        cluster.Heartbeat(1, wantShutDown: true);
        cluster.Create("u", 10);
        Assert.DoesNotContain(cluster.Image.Topics.Find("u")!.Partitions.Values, p => p.Replicas.Contains(1));
    }

    [Fact]
    public void Each_tick_fences_one_broker_whose_session_has_expired()
    {
        cluster.With(1, 2, 3);
        cluster.CreateManually("t", [1, 2, 3]);
        cluster.NowMs += 9_000;
        cluster.Heartbeat(3);
        Assert.Equal(PeriodicTask.None, cluster.Run(cluster.Controller.Tick(cluster.NowMs)));
        Assert.Equal(cluster.NowMs + 1, cluster.Controller.NextDeadlineMs);

        cluster.NowMs += 1;
        Assert.Equal(PeriodicTask.FenceStaleBroker, cluster.Run(cluster.Controller.Tick(cluster.NowMs)));
        Assert.Equal([2, 3], cluster.Partition("t").Isr);
        Assert.True(cluster.Controller.NextDeadlineMs <= cluster.NowMs);
        Assert.Equal(PeriodicTask.FenceStaleBroker, cluster.Run(cluster.Controller.Tick(cluster.NowMs)));
        Assert.Equal((3, 3), (cluster.Partition("t").Leader, Assert.Single(cluster.Partition("t").Isr)));
        Assert.Equal(PeriodicTask.None, cluster.Run(cluster.Controller.Tick(cluster.NowMs)));
        Assert.Equal(cluster.NowMs - 1 + 9_001, cluster.Controller.NextDeadlineMs);
    }

    [Fact]
    public void The_broker_in_the_process_of_the_controller_is_not_fenced_after_a_pause()
    {
        TestCluster alone = new TestCluster(nodeId: 1, configure: static o => o with { LocalBroker = new Uuid(1, 1) }).With(1);
        alone.Create("t");
        alone.NowMs += 60_000;
        Assert.True(alone.Controller.NextDeadlineMs > alone.NowMs);
        Assert.Equal(PeriodicTask.None, alone.Run(alone.Controller.Tick(alone.NowMs)));
        Assert.Equal(1, alone.Partition("t").Leader);
    }

    [Fact]
    public void The_registration_of_an_earlier_run_in_the_same_process_expires()
    {
        TestCluster alone = new TestCluster(nodeId: 1, configure: static o => o with { LocalBroker = new Uuid(1, 2) }).With(1);
        alone.Controller.Deactivate();
        alone.Controller.Activate(alone.NowMs, alone.NextOffset, []);
        Assert.Equal(PeriodicTask.FenceStaleBroker, alone.Controller.Tick(alone.NowMs + 9_001).Response);
    }

    [Fact]
    public void A_new_controller_gives_every_broker_a_full_session()
    {
        cluster.With(1);
        cluster.NowMs += 100_000;
        cluster.Controller.Deactivate();
        cluster.Controller.Activate(cluster.NowMs, cluster.NextOffset, []);
        Assert.Equal(PeriodicTask.None, cluster.Controller.Tick(cluster.NowMs + 9_000).Response);
        Assert.Equal(PeriodicTask.FenceStaleBroker, cluster.Controller.Tick(cluster.NowMs + 9_001).Response);
    }

    [Fact]
    public void A_broker_that_does_not_come_back_after_its_connection_was_closed_is_fenced_before_its_session_timeout()
    {
        cluster.With(1, 2);
        cluster.CreateManually("t", [1, 2]);
        cluster.Controller.BrokerDisconnected(1, cluster.NowMs);
        cluster.NowMs += 3_000;
        Assert.Equal(PeriodicTask.None, cluster.Run(cluster.Controller.Tick(cluster.NowMs)));
        Assert.Equal(cluster.NowMs + 1, cluster.Controller.NextDeadlineMs);
        Assert.Equal(PeriodicTask.FenceStaleBroker, cluster.Run(cluster.Controller.Tick(cluster.NowMs + 1)));
        Assert.Equal(2, cluster.Partition("t").Leader);
        Assert.False(cluster.Image.Cluster.Broker(2)!.Fenced);
    }

    [Fact]
    public void A_broker_that_opens_another_connection_keeps_its_session()
    {
        cluster.With(1);
        cluster.Controller.BrokerDisconnected(1, cluster.NowMs);
        cluster.NowMs += 2_000;
        cluster.Heartbeat(1);
        Assert.Equal(PeriodicTask.None, cluster.Run(cluster.Controller.Tick(cluster.NowMs + 9_000)));
        Assert.Equal(PeriodicTask.FenceStaleBroker, cluster.Run(cluster.Controller.Tick(cluster.NowMs + 9_001)));
    }

    [Fact]
    public void A_closed_connection_does_not_prolong_a_session()
    {
        cluster.With(1);
        cluster.Controller.BrokerDisconnected(1, cluster.NowMs + 8_000);
        Assert.Equal(PeriodicTask.FenceStaleBroker, cluster.Run(cluster.Controller.Tick(cluster.NowMs + 9_001)));
    }

    [Fact]
    public void A_new_controller_gives_the_broker_on_the_node_of_the_previous_one_less_time()
    {
        cluster.With(1, 2);
        cluster.CreateManually("t", [1, 2]);
        cluster.Controller.Deactivate();
        cluster.Controller.Activate(cluster.NowMs, cluster.NextOffset, [], previousController: 1);
        Assert.Equal(PeriodicTask.None, cluster.Run(cluster.Controller.Tick(cluster.NowMs + 3_000)));
        Assert.Equal(PeriodicTask.FenceStaleBroker, cluster.Run(cluster.Controller.Tick(cluster.NowMs + 3_001)));
        Assert.Equal(2, cluster.Partition("t").Leader);
        Assert.Equal(PeriodicTask.None, cluster.Run(cluster.Controller.Tick(cluster.NowMs + 9_000)));
    }

    [Fact]
    public void With_the_largest_intervals_there_are_no_periodic_elections()
    {
        var idle = new TestCluster(configure: static o =>
            o with
            {
                UncleanLeaderElectionIntervalMs = long.MaxValue,
                LeaderImbalanceCheckIntervalMs = long.MaxValue,
            }
        );
        Assert.Equal(long.MaxValue, idle.Controller.NextDeadlineMs);
    }

    [Fact]
    public void A_record_is_written_to_an_idle_log_at_each_interval()
    {
        var idle = new TestCluster(configure: o => o with { MaxIdleIntervalMs = 500, QuorumNodeIds = [100, 101] });
        Assert.Equal(idle.NowMs + 500, idle.Controller.NextDeadlineMs);
        Assert.Equal(PeriodicTask.None, idle.Run(idle.Controller.Tick(idle.NowMs + 499)));
        Assert.Equal(PeriodicTask.NoOp, idle.Run(idle.Controller.Tick(idle.NowMs + 500)));
        Assert.Equal(["NoOp v0 {}"], idle.Lines());
        Assert.Equal(idle.NowMs + 1_000, idle.Controller.NextDeadlineMs);
    }

    [Fact]
    public void A_single_node_writes_nothing_to_an_idle_log()
    {
        var alone = new TestCluster(nodeId: 1, configure: o => o with { MaxIdleIntervalMs = 500 });
        alone.Register(1);
        Assert.Equal(PeriodicTask.None, alone.Run(alone.Controller.Tick(alone.NowMs + 500)));
        alone.Register(2);
        Assert.Equal(PeriodicTask.NoOp, alone.Run(alone.Controller.Tick(alone.NowMs + 500)));
    }

    [Fact]
    public void Replicas_in_a_failed_directory_leave_the_ISR()
    {
        cluster.Register(1, directories: 2);
        cluster.Heartbeat(1);
        cluster.With(2);
        cluster.CreateManually("t", [1, 2]);
        Assign(1, TestCluster.Directory(1, 1), "t", 0);
        cluster.Log.Clear();
        cluster.Heartbeat(1, offline: TestCluster.Directory(1, 1));
        Assert.Equal((2, 2), (cluster.Partition("t").Leader, Assert.Single(cluster.Partition("t").Isr)));
        Assert.Equal([TestCluster.Directory(1)], cluster.Image.Cluster.Broker(1)!.Directories);
        cluster.Log.Clear();
        cluster.Heartbeat(1, offline: TestCluster.Directory(1, 1));
        Assert.Empty(cluster.Log);
    }

    [Fact]
    public void A_broker_that_returns_with_a_failed_directory_does_not_lead_its_partitions()
    {
        cluster.Register(1, directories: 2);
        cluster.Heartbeat(1);
        cluster.CreateManually("t", [1]);
        cluster.CreateManually("u", [1]);
        Assign(1, TestCluster.Directory(1, 0), "t", 0);
        Assign(1, TestCluster.Directory(1, 1), "u", 0);
        cluster.Heartbeat(1, wantFence: true);
        cluster.Heartbeat(1, offline: TestCluster.Directory(1, 1));
        Assert.Equal((1, -1), (cluster.Partition("t").Leader, cluster.Partition("u").Leader));
        Assert.Equal([TestCluster.Directory(1)], cluster.Image.Cluster.Broker(1)!.Directories);
    }

    [Fact]
    public void A_broker_that_was_fenced_during_its_shutdown_may_stop_at_once()
    {
        cluster.With(1, 2, 3);
        cluster.CreateManually("t", [1, 2]);
        cluster.Heartbeat(1, wantShutDown: true);
        cluster.NowMs += 9_001;
        cluster.Heartbeat(2, offset: 0);
        cluster.Heartbeat(3);
        Assert.Equal(PeriodicTask.FenceStaleBroker, cluster.Run(cluster.Controller.Tick(cluster.NowMs)));
        Assert.True(cluster.Heartbeat(1, wantShutDown: true).ShouldShutDown);
    }

    [Fact]
    public void A_shutdown_whose_records_were_lost_is_repeated()
    {
        cluster.With(1, 2);
        cluster.CreateManually("t", [1, 2]);
        var request = new BrokerHeartbeatRequest
        {
            BrokerId = 1,
            BrokerEpoch = cluster.Epoch(1),
            WantShutDown = true,
        };
        Assert.Equal(2, cluster.Controller.BrokerHeartbeat(cluster.Context(2), request).Records.Count);
        cluster.Heartbeat(1, wantShutDown: true);
        Assert.Equal(2, cluster.Partition("t").Leader);
        cluster.Heartbeat(2);
        Assert.True(cluster.Heartbeat(1, wantShutDown: true).ShouldShutDown);
    }

    [Fact]
    public void Without_another_replica_a_broker_stops_and_its_partitions_wait_for_it()
    {
        cluster.With(1, 2);
        cluster.CreateManually("t", [1]);
        Assert.False(cluster.Heartbeat(1, wantShutDown: true).ShouldShutDown);
        cluster.Heartbeat(2);
        Assert.True(cluster.Heartbeat(1, wantShutDown: true).ShouldShutDown);
        Assert.Equal((-1, 1), (cluster.Partition("t").Leader, Assert.Single(cluster.Partition("t").Elr)));
        cluster.Register(1, incarnation: 2, previousEpoch: cluster.Epoch(1));
    }

    [Fact]
    public void Beside_other_brokers_the_one_in_the_process_of_the_controller_can_be_fenced()
    {
        TestCluster three = new TestCluster(nodeId: 1, configure: static o => o with { LocalBroker = new Uuid(1, 1) }).With(1, 2, 3);
        three.CreateManually("t", [1, 2]);
        three.NowMs += 9_001;
        three.Heartbeat(2);
        three.Heartbeat(3);
        Assert.Equal(PeriodicTask.FenceStaleBroker, three.Run(three.Controller.Tick(three.NowMs)));
        Assert.Equal(2, three.Partition("t").Leader);
    }

    [Fact]
    public void After_a_new_controller_a_broker_that_is_shutting_down_still_gets_no_replicas()
    {
        cluster.With(1, 2);
        cluster.CreateManually("t", [1, 2]);
        cluster.Heartbeat(1, wantShutDown: true);
        cluster.Controller.Deactivate();
        cluster.Controller.Activate(cluster.NowMs, cluster.NextOffset, []);
        Assert.Null(cluster.Create("u", 10).ErrorMessage);
        Assert.DoesNotContain(cluster.Image.Topics.Find("u")!.Partitions.Values, p => p.Replicas.Contains(1));
    }

    [Fact]
    public void Cordoned_directories_are_recorded_when_they_change()
    {
        cluster.Register(1);
        var request = new BrokerHeartbeatRequest
        {
            BrokerId = 1,
            BrokerEpoch = cluster.Epoch(1),
            CurrentMetadataOffset = -1,
            CordonedLogDirs = [],
        };
        cluster.Log.Clear();
        cluster.Run(cluster.Controller.BrokerHeartbeat(cluster.Context(2), request));
        cluster.Run(cluster.Controller.BrokerHeartbeat(cluster.Context(2), request));
        Assert.Equal(
            [$$"""BrokerRegistrationChange v3 {"brokerId":1,"brokerEpoch":{{cluster.Epoch(1)}},"cordonedLogDirs":[]}"""],
            cluster.Lines()
        );
    }

    [Fact]
    public void Assigning_a_replica_to_a_directory_is_checked()
    {
        cluster.Register(1, directories: 2);
        cluster.Heartbeat(1);
        cluster.With(2);
        cluster.CreateManually("t", [1]);
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, Assign(1, TestCluster.Directory(1, 1), "t", 5));
        Assert.Equal(ErrorCode.NotLeaderOrFollower, Assign(2, TestCluster.Directory(2), "t", 0));
        Assert.Equal(ErrorCode.None, Assign(1, TestCluster.Directory(1, 1), "t", 0));
        Assert.Equal([TestCluster.Directory(1, 1)], cluster.Partition("t").Directories);
        Assert.Equal(ErrorCode.None, Assign(1, Uuid.LostDirectory, "t", 0));
        Assert.Equal(-1, cluster.Partition("t").Leader);
    }

    private ErrorCode Assign(int broker, Uuid directory, string topic, int partition) =>
        cluster.AssignDirectory(broker, directory, topic, partition);
}
