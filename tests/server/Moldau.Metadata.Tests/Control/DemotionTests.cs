using System.Collections.Immutable;
using Moldau.Metadata.Control;
using Moldau.Metadata.Demoting;
using Moldau.Metadata.Features;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Tests.Control;

/// <summary>Tests which brokers and log directories the controller demotes, what that does to partitions, and when it ends.</summary>
public sealed class DemotionTests
{
    private const int Voter = 100;
    private const long MiB = 1024 * 1024;

    private readonly SortedDictionary<int, RecentDelay[]> reports = [];
    private readonly List<(int Broker, DemotionCause Cause)> changes = [];
    private int resignations;
    private TestCluster cluster = null!;

    [Theory]
    [InlineData(350, 2, true)]
    [InlineData(1, 200, false)]
    [InlineData(350, 200, true)]
    public void A_slow_broker_or_directory_loses_its_leadership_and_leaves_the_ISR(int pauseMs, int flushMs, bool isWhole)
    {
        Start();

        Report(1, pauseMs, flushMs);
        Pass(1000);

        Assert.Equal(isWhole ? null : TestCluster.Directory(1), Assert.Single(Demotions).Directory);
        AssertPartition(2, [2, 3]);
        Assert.Empty(cluster.Partition("t").Elr);
    }

    [Theory]
    [InlineData(100, 1, 50, 1)]
    [InlineData(400, 400, 1, 1)]
    [InlineData(1, 1, 200, 200)]
    [InlineData(400, 100, 200, 50)]
    public void No_broker_is_demoted_for_short_delays_or_when_all_are_slow(int pauseMs, int peerPauseMs, int flushMs, int peerFlushMs)
    {
        Start();

        Report(1, pauseMs, flushMs);
        Report(2, peerPauseMs, peerFlushMs);
        Report(3, peerPauseMs, peerFlushMs);

        AssertNoDemotion();
    }

    [Fact]
    public void No_broker_is_demoted_when_most_are_slow()
    {
        Start();

        Report(1, flushMs: 200);
        Report(2, flushMs: 200);

        AssertNoDemotion();
    }

    [Fact]
    public void No_broker_is_demoted_beside_a_single_peer()
    {
        Start();
        reports.Remove(3);
        cluster.Heartbeat(3, wantFence: true);

        Report(1, flushMs: 200);

        AssertNoDemotion();
    }

    [Fact]
    public void A_slow_directory_is_compared_with_the_slowest_of_each_peer()
    {
        Start();

        foreach (int id in (int[])[1, 2, 3])
            reports[id] = [.. reports[id], new(TestCluster.Directory(id, 1), 80, 80, 0)];

        AssertNoDemotion();
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(100, true)]
    public void A_broker_that_is_merely_busier_is_not_demoted(int peerMiB, bool isDemoted)
    {
        Start();

        Report(1, 300, 300, 100 * MiB);
        Report(2, bytes: peerMiB * MiB);
        Report(3, bytes: peerMiB * MiB);
        Pass(1000);

        Assert.Equal(isDemoted, Demotions.Length > 0);
    }

    [Fact]
    public void A_broker_that_catches_up_is_not_demoted_until_it_is_in_sync()
    {
        Start();
        Assert.Equal(ErrorCode.None, SetIsr(1, 2));

        Report(3, flushMs: 900, bytes: 8 * MiB);
        AssertNoDemotion();

        Assert.Equal(ErrorCode.None, SetIsr(1, 2, 3));
        Pass(11_000);
        Assert.Equal([(3, DemotionCause.Slow)], changes);
    }

    [Theory]
    [InlineData(null, null, 1)]
    [InlineData("a", "b", 1)]
    [InlineData("a", "a", 2)]
    public void No_more_than_one_rack_is_demoted_and_without_racks_one_broker(string? first, string? second, int demoted)
    {
        Start(racks: [first, second, null, null, null]);

        Report(1, flushMs: 200);
        Report(2, flushMs: 200);
        Pass(5000);

        Assert.Equal(demoted, Demotions.Length);
        // Without both, the partition would have a single replica.
        AssertPartition(demoted == 1 ? 2 : 3, demoted == 1 ? [2, 3] : [1, 2, 3]);
    }

    [Theory]
    [InlineData(3, 3)]
    [InlineData(2, 1)]
    public void An_ISR_stays_at_its_minimum_and_at_two_replicas_but_gets_another_leader(int replicas, int minIsr)
    {
        int[] all = [.. Enumerable.Range(1, replicas)];
        Start(replicas: all, minIsr: minIsr);

        Demote(1);

        AssertPartition(2, all);
    }

    [Fact]
    public void The_only_replica_goes_on_leading()
    {
        Start(replicas: [1]);

        Demote(1);

        AssertPartition(1, [1]);
    }

    [Fact]
    public void A_replica_stays_while_another_member_of_the_ISR_may_have_crashed()
    {
        Start();
        reports.Remove(2);
        cluster.Controller.BrokerDisconnected(2, cluster.NowMs);

        Demote(1);

        AssertPartition(1, [1, 2, 3]);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(Voter)]
    public void Nothing_is_demoted_beside_a_node_that_does_not_take_part(int node)
    {
        Start(without: node);

        Report(1, flushMs: 200);

        AssertNoDemotion();
    }

    [Fact]
    public void A_demotion_ends_when_a_broker_joins_that_does_not_take_part()
    {
        Start();
        Demote(1);

        cluster.With(4);
        Pass(500);

        Assert.Equal((1, DemotionCause.TurnedOff), changes[^1]);
        Assert.Equal(ErrorCode.None, SetIsr(1, 2, 3));
    }

    [Fact]
    public void A_demoted_replica_may_join_only_while_another_one_is_missing()
    {
        Start();
        Demote(1);
        Assert.Equal(ErrorCode.IneligibleReplica, SetIsr(1, 2, 3));

        cluster.Heartbeat(3, wantFence: true);
        Assert.Equal([3], cluster.Partition("t").Elr);
        Assert.Equal(ErrorCode.None, SetIsr(1, 2));
        Pass(1000);
        AssertPartition(2, [1, 2]);

        Assert.Equal(ErrorCode.None, SetIsr(1, 2, 3));
        Pass(500);
        AssertPartition(2, [2, 3]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_controlled_shutdown_waits_a_short_time_for_the_demoted_replica(bool joins)
    {
        Start();
        Demote(1);
        reports.Remove(3);

        cluster.Heartbeat(3, wantShutDown: true);
        Pass(1000);
        Assert.False(cluster.Heartbeat(3, wantShutDown: true).ShouldShutDown);
        Assert.Equal((1, DemotionCause.Needed), changes[^1]);

        if (joins)
            Assert.Equal(ErrorCode.None, SetIsr(1, 2, 3));
        else
            Pass(1500);
        Assert.True(cluster.Heartbeat(3, wantShutDown: true).ShouldShutDown);
        AssertPartition(2, joins ? [1, 2] : [2]);
    }

    [Fact]
    public void Each_relapse_doubles_the_probation_up_to_eight_minutes()
    {
        Start();

        foreach (int seconds in (int[])[30, 60, 120, 240, 480, 480])
        {
            Demote(1);
            Report(1);
            Pass(seconds * 1000 - 1000);
            Assert.Single(Demotions);
            Pass(2000);
            Assert.Equal((1, DemotionCause.Recovered), changes[^1]);
        }

        Pass(30 * 60_000);
        Demote(1);
        Assert.Equal(0, Demotions[0].Relapses);
    }

    [Fact]
    public void A_delay_near_the_limit_does_not_end_a_demotion()
    {
        Start();
        Demote(1);

        Report(1, flushMs: 45);
        Pass(120_000);

        Assert.Single(changes);
    }

    [Fact]
    public void A_restart_ends_a_demotion_and_a_short_fencing_does_not()
    {
        Start();
        Demote(1);

        cluster.Heartbeat(1, wantFence: true);
        Pass(1000);
        Assert.Single(changes);

        reports.Remove(1);
        cluster.Register(1, incarnation: 2, previousEpoch: cluster.Epoch(1));
        Pass(500);
        Assert.Equal((1, DemotionCause.Gone), changes[^1]);
    }

    [Fact]
    public void The_next_controller_goes_on_with_a_demotion()
    {
        Start();
        Demote(1);

        cluster.Controller.Deactivate();
        cluster.Controller.Activate(cluster.NowMs, cluster.NextOffset, []);

        Assert.Equal(ErrorCode.IneligibleReplica, SetIsr(1, 2, 3));
        Pass(60_000);
        Assert.Single(changes);
    }

    [Fact]
    public void Elections_of_preferred_leaders_skip_a_demoted_replica()
    {
        Start(replicas: [1, 2]);
        Demote(1);

        ElectLeadersResponse response = cluster.Run(cluster.Controller.ElectLeaders(new ElectLeadersRequest { TopicPartitions = null }));
        Pass(301_000);

        Assert.Equal((short)ErrorCode.PreferredLeaderNotAvailable, response.ReplicaElectionResults[0].PartitionResult[0].ErrorCode);
        Assert.Equal((2, 1), (cluster.Partition("t").Leader, cluster.Partition("t").LeaderEpoch));
    }

    [Fact]
    public void A_demoted_replica_leads_when_no_other_one_can()
    {
        Start(replicas: [1, 2]);
        Demote(1);

        cluster.Heartbeat(2, wantFence: true);

        AssertPartition(1, [1]);
    }

    [Fact]
    public void A_new_partition_gets_another_leader_and_then_loses_the_demoted_replica()
    {
        Start();
        Demote(1);

        cluster.CreateManually("new", [1, 2, 3]);
        Assert.Equal(2, cluster.Partition("new").Leader);

        Pass(500);
        Assert.Equal([2, 3], cluster.Partition("new").Isr);
    }

    [Fact]
    public void A_reassignment_to_a_demoted_broker_ends()
    {
        Start(racks: [null, null, null, null]);
        Demote(4);

        Reassign(4, 1, 2);
        Assert.Equal(ErrorCode.None, SetIsr(1, 2, 3, 4));
        Pass(500);

        Assert.Equal([4, 1, 2], cluster.Partition("t").Replicas);
        AssertPartition(1, [1, 2]);
    }

    [Fact]
    public void A_reassignment_to_fewer_replicas_gets_the_demoted_one_back()
    {
        Start();
        Demote(1);

        Reassign(1, 2);
        Assert.Equal(ErrorCode.None, SetIsr(1, 2, 3));

        Assert.False(cluster.Partition("t").IsReassigning);
    }

    [Fact]
    public void A_reassignment_away_from_a_demoted_broker_does_not_bring_it_back()
    {
        Start(racks: [null, null, null, null]);
        Demote(1);

        Reassign(4, 2, 3);

        Assert.Equal(ErrorCode.IneligibleReplica, SetIsr(1, 2, 3));
        Assert.Equal(ErrorCode.None, SetIsr(2, 3, 4));
        Assert.False(cluster.Partition("t").IsReassigning);
    }

    [Theory]
    [InlineData(1, 0, 2)]
    [InlineData(1, 1, 0)]
    [InlineData(2, 0, 0)]
    public void A_controller_resigns_now_and_then_while_its_own_metadata_directory_is_demoted(int slow, int directory, int expected)
    {
        Start(configure: options =>
            options with
            {
                NodeId = 1,
                QuorumNodeIds = [1, 2, 3],
                LocalBroker = new Uuid(1, 1),
                MetadataDirectory = TestCluster.Directory(1, directory),
            }
        );

        Demote(slow);
        Pass(45_000);

        Assert.Equal(expected, resignations);
    }

    [Fact]
    public void A_malformed_report_or_config_demotes_nothing()
    {
        Start();

        cluster.Run(new ControllerResult<int>([Stored("1:x::0,,2:5:no:0,-3:5::0")], 0, true));

        Assert.Empty(RecentDelay.Of(new() { UnknownTags = [new(BrokerHeartbeatRequest.DelaysTag, new byte[33])] }));
        Assert.Empty(Demotions);

        static MetadataRecord Stored(string value)
        {
            MetadataRecord record = DemotionSet.RecordOf([]);
            ((ConfigRecord)record.Message).Value = value;
            return record;
        }
    }

    [Theory]
    [InlineData("000111111", 0, null)]
    [InlineData("0001111111", 0, 0)]
    [InlineData("0101111111", 0, 300)]
    [InlineData("1111111110", 0, 0)]
    [InlineData("1111111111", 5_000, 0)]
    [InlineData("1111111111", 90_000, null)]
    public void A_delay_is_sustained_by_eight_of_ten_samples_and_a_fresh_last_one(string samples, int laterMs, int? sustainedMs)
    {
        var window = new DelayWindow(null);

        foreach ((int second, char sample) in samples.Index())
            window.Add(second * 1000, sample == '1' ? 300 : 0, 0);

        Assert.Equal(sustainedMs, window.Summarize((samples.Length - 1) * 1000 + laterMs)?.SustainedMs);
    }

    private ImmutableArray<Demotion> Demotions => DemotionSet.Empty.Update(cluster.Published).All;

    private void Start(
        string?[]? racks = null,
        int[]? replicas = null,
        int minIsr = 2,
        int without = -1,
        Func<ControllerOptions, ControllerOptions>? configure = null
    )
    {
        cluster = new TestCluster(nodeId: Voter, configure: configure);
        foreach (int voter in cluster.Options.QuorumNodeIds)
        {
            var controller = new ControllerRegistrationRequest { ControllerId = voter };
            if (without != voter)
                controller.Features.Add().Name = FeatureCatalog.Demotion;
            cluster.Run(cluster.Controller.RegisterController(controller));
        }

        racks ??= [null, null, null];
        for (int id = 1; id <= racks.Length; id++)
        {
            BrokerRegistrationRequest request = cluster.Registration(id, racks[id - 1]);
            if (without != id)
                request.Features.Add().Name = FeatureCatalog.Demotion;
            cluster.Run(cluster.Controller.RegisterBroker(cluster.Context(4), request));
            Report(id);
        }

        Pass(500);
        var topic = new CreateTopicsRequest.CreatableTopic
        {
            Name = "t",
            NumPartitions = -1,
            ReplicationFactor = -1,
            Assignments = [new() { BrokerIds = [.. replicas ?? [1, 2, 3]] }],
            Configs = [new() { Name = "min.insync.replicas", Value = $"{minIsr}" }],
        };
        Assert.Equal(0, cluster.Create(topic, validateOnly: false).ErrorCode);
    }

    private void Report(int broker, int pauseMs = 1, int flushMs = 2, long bytes = 0) =>
        reports[broker] = [new(null, pauseMs, pauseMs, bytes), new(TestCluster.Directory(broker), flushMs, flushMs, bytes)];

    private void Demote(int broker)
    {
        Report(broker, flushMs: 200);
        Pass(1000);
        Assert.Equal((broker, DemotionCause.Slow), changes[^1]);
    }

    private void AssertNoDemotion()
    {
        Pass(60_000);
        Assert.Empty(changes);
    }

    private void AssertPartition(int leader, int[] isr)
    {
        Assert.Equal(leader, cluster.Partition("t").Leader);
        Assert.Equal(isr, cluster.Partition("t").Isr.Order());
    }

    private ErrorCode SetIsr(params int[] isr)
    {
        PartitionRegistration partition = cluster.Partition("t");
        var data = new AlterPartitionRequest.PartitionData
        {
            LeaderEpoch = partition.LeaderEpoch,
            PartitionEpoch = partition.PartitionEpoch,
            NewIsr = [.. isr],
        };
        var request = new AlterPartitionRequest
        {
            BrokerId = partition.Leader,
            BrokerEpoch = cluster.Epoch(partition.Leader),
            Topics = [new() { TopicId = cluster.Image.Topics.Find("t")!.Id, Partitions = [data] }],
        };
        return (ErrorCode)cluster.Run(cluster.Controller.AlterPartition(cluster.Context(2), request)).Topics[0].Partitions[0].ErrorCode;
    }

    private void Reassign(params int[] replicas) =>
        cluster.Run(
            cluster.Controller.AlterPartitionReassignments(
                new AlterPartitionReassignmentsRequest
                {
                    Topics = [new() { Name = "t", Partitions = [new() { Replicas = [.. replicas] }] }],
                }
            )
        );

    private void Pass(int ms)
    {
        for (long endMs = cluster.NowMs + ms; cluster.NowMs < endMs; )
        {
            cluster.NowMs += 500;
            foreach ((int broker, RecentDelay[] delays) in reports)
                Heartbeat(broker, delays);
            while (cluster.Controller.NextDeadlineMs <= cluster.NowMs)
            {
                ControllerResult<PeriodicTask> result = cluster.Controller.Tick(cluster.NowMs);
                if (cluster.Run(result) == PeriodicTask.Resign)
                    resignations++;
                if (result.Demotion is { } change)
                    changes.Add((change.Demotion.Broker, change.Cause));
            }
        }
    }

    private void Heartbeat(int broker, RecentDelay[] delays) =>
        cluster.Run(
            cluster.Controller.BrokerHeartbeat(
                cluster.Context(2),
                new BrokerHeartbeatRequest
                {
                    BrokerId = broker,
                    BrokerEpoch = cluster.Epoch(broker),
                    CurrentMetadataOffset = cluster.NextOffset - 1,
                    Delays = RecentDelay.ToSamples(delays),
                }
            )
        );
}
