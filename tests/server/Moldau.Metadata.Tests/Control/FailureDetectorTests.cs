using Moldau.Metadata.Control;
using Moldau.Metadata.Features;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Tests.Control;

/// <summary>Tests which brokers are fenced before their sessions end.</summary>
public sealed class FailureDetectorTests
{
    private const int Voter = 100;

    private readonly List<PeriodicTask> fencings = [];
    private TestCluster cluster = Start();

    [Fact]
    public void A_broker_that_does_not_allow_it_keeps_its_session()
    {
        cluster = Start(earlier: 1);
        Crash(1);
        AssertKeepsItsTimeAfterACrash();
    }

    [Fact]
    public void No_broker_is_fenced_early_while_a_voter_would_confirm_leaderships_without_a_majority()
    {
        cluster = Start(earlier: Voter);
        Crash(1);
        AssertKeepsItsTimeAfterACrash();
    }

    [Fact]
    public void The_only_replica_keeps_its_session_beside_a_broker_of_Apache_Kafka()
    {
        cluster = Start(kafka: 3);
        cluster.Create("single", 3, 1);
        Crash(1);
        AssertKeepsItsTimeAfterACrash();
    }

    [Fact]
    public void A_controller_with_a_configured_session_timeout_fences_no_broker_early()
    {
        cluster = Start(configure: static options => options with { FencesEarly = false });
        Crash(1);
        AssertKeepsItsTimeAfterACrash();
    }

    [Fact]
    public void The_broker_in_the_process_of_the_controller_is_not_fenced_early()
    {
        cluster = Start(configure: static options => options with { LocalBroker = new Uuid(1, 1) });
        Pass(8_000, 2, 3);
        Assert.Empty(fencings);
    }

    [Fact]
    public void A_closed_connection_alone_is_no_crash()
    {
        cluster.Controller.BrokerDisconnected(1, cluster.NowMs);
        Pass(2_500, 2, 3);
        Assert.Empty(fencings);
    }

    [Fact]
    public void A_refusal_does_not_count_after_another_heartbeat()
    {
        cluster.Controller.BrokerDisconnected(1, cluster.NowMs);
        var suspect = cluster.Controller.FindSuspect(1)!;
        cluster.Heartbeat(1);
        cluster.Controller.BrokerRefused(suspect, cluster.NowMs);
        Pass(2_000, 2, 3);
        Assert.Empty(fencings);
    }

    [Fact]
    public void A_crashed_broker_is_fenced_when_another_member_of_each_ISR_has_been_heard_since()
    {
        cluster.CreateManually("t", [1, 2], [1, 3]);
        Crash(1);
        Pass(500, 2);
        Assert.Empty(fencings);
        cluster.Heartbeat(3);
        Pass(50);
        Assert.Equal([PeriodicTask.FenceCrashedBroker], fencings);
        Assert.Equal((2, 3), (cluster.Partition("t").Leader, cluster.Partition("t", 1).Leader));
    }

    [Fact]
    public void Brokers_that_crash_together_stay_in_the_ISRs_that_have_no_other_member()
    {
        cluster.CreateManually("t", [1, 2]);
        Crash(1);
        Crash(2);
        Pass(2_500, 3);
        Assert.Equal([1, 2], cluster.Partition("t").Isr);
    }

    [Fact]
    public void Brokers_that_fall_silent_together_keep_their_sessions()
    {
        cluster.CreateManually("t", [1, 2]);
        Pass(500, 2, 3);
        Pass(8_000, 3);
        Assert.Empty(fencings);
    }

    [Theory]
    [InlineData("true", false)]
    [InlineData("false", true)]
    public void The_last_member_of_an_ISR_is_fenced_early_unless_an_unclean_election_would_follow(string unclean, bool isFenced)
    {
        cluster.Create("t", 1, 3, configs: ("unclean.leader.election.enable", unclean));
        foreach (int follower in (int[])[2, 3])
        {
            cluster.Heartbeat(follower, wantFence: true);
            cluster.Heartbeat(follower);
        }

        Pass(8_000, 2, 3);
        Assert.Equal(isFenced, cluster.Image.Cluster.Broker(1)!.Fenced);
        cluster.Heartbeat(1);
        Assert.Equal(1, cluster.Partition("t").Leader);
    }

    [Fact]
    public void A_broker_is_fenced_after_three_seconds_of_silence()
    {
        Pass(2_750, 2, 3);
        Assert.Empty(fencings);
        Pass(250, 2, 3);
        Assert.Equal([PeriodicTask.FenceSilentBroker], fencings);
    }

    [Fact]
    public void A_pause_of_the_controller_is_not_silence_of_the_brokers()
    {
        cluster.NowMs += 6_000;
        cluster.Heartbeat(2);
        Pass(2_000, 2, 3);
        Assert.Empty(fencings);
    }

    [Fact]
    public void The_wait_for_a_commit_is_not_silence_of_the_brokers()
    {
        cluster.Append(new ControllerResult<int>([new MetadataRecord(new NoOpRecord(), 0)], 0, true));
        for (int i = 0; i < 24; i++)
        {
            cluster.NowMs += 250;
            cluster.Append(
                cluster.Controller.BrokerHeartbeat(
                    cluster.Context(2),
                    new BrokerHeartbeatRequest { BrokerId = 2, BrokerEpoch = cluster.Epoch(2) }
                )
            );
            Assert.Equal(PeriodicTask.None, cluster.Controller.Tick(cluster.NowMs).Response);
        }
    }

    [Fact]
    public void A_broker_that_returns_soon_after_it_was_fenced_gets_twice_the_time_for_a_minute()
    {
        for (int i = 0; i < 10; i++)
        {
            Pass(5_000, 2, 3);
            Pass(5_000, 1, 2, 3);
        }

        Assert.Single(fencings);
        Pass(60_000, 1, 2, 3);
        Pass(3_000, 2, 3);
        Assert.Equal(2, fencings.Count);
    }

    [Fact]
    public void A_new_controller_waits_a_short_time_for_its_predecessor_and_a_session_for_other_brokers()
    {
        cluster.Controller.Deactivate();
        cluster.Controller.Activate(cluster.NowMs, cluster.NextOffset, [], previousController: 1);
        Pass(1_000, 2);
        Assert.Empty(fencings);
        Pass(250, 2);
        Assert.True(cluster.Image.Cluster.Broker(1)!.Fenced);
        Pass(7_000, 2);
        Assert.Single(fencings);
    }

    // Three brokers and a voter, of which one may be of an earlier release.
    private static TestCluster Start(int earlier = -1, int kafka = -1, Func<ControllerOptions, ControllerOptions>? configure = null)
    {
        configure ??= static options => options;
        var started = new TestCluster(nodeId: Voter, configure: options => configure(options with { FencesEarly = true }));
        var controller = new ControllerRegistrationRequest { ControllerId = Voter };
        if (earlier != Voter)
            controller.Features.Add().Name = FeatureCatalog.FastFailover;
        started.Run(started.Controller.RegisterController(controller));
        for (int id = 1; id <= 3; id++)
        {
            BrokerRegistrationRequest request = started.Registration(id);
            if (id != kafka)
                request.Features.Add().Name = FeatureCatalog.MoldauVersion;
            if (id != earlier && id != kafka)
                request.Features.Add().Name = FeatureCatalog.FastFailover;
            started.Run(started.Controller.RegisterBroker(started.Context(4), request));
            started.Heartbeat(id);
        }

        return started;
    }

    private void AssertKeepsItsTimeAfterACrash()
    {
        Pass(3_000, 2, 3);
        Assert.Empty(fencings);
        Pass(50, 2, 3);
        Assert.Equal([PeriodicTask.FenceStaleBroker], fencings);
    }

    private void Crash(int broker)
    {
        cluster.Controller.BrokerDisconnected(broker, cluster.NowMs);
        cluster.Controller.BrokerRefused(cluster.Image.Cluster.Broker(broker)!, cluster.NowMs);
    }

    private void Pass(int ms, params int[] heard)
    {
        for (long endMs = cluster.NowMs + ms; cluster.NowMs < endMs; )
        {
            cluster.NowMs += 50;
            while (cluster.Controller.NextDeadlineMs <= cluster.NowMs)
            {
                if (cluster.Run(cluster.Controller.Tick(cluster.NowMs)) is not PeriodicTask.None and var task)
                    fencings.Add(task);
            }

            foreach (int broker in heard)
                cluster.Heartbeat(broker);
        }
    }
}
