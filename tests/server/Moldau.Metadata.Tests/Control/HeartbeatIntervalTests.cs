using Moldau.Metadata.Control;
using Moldau.Protocol;

namespace Moldau.Metadata.Tests.Control;

/// <summary>Brokers whose <c>broker.heartbeat.interval.ms</c> is longer than that of the controller's node.</summary>
public sealed class HeartbeatIntervalTests
{
    private const int IntervalMs = 8_000;
    private readonly TestCluster cluster = new TestCluster().With(1, 2);

    private void Tick()
    {
        while (cluster.Run(cluster.Controller.Tick(cluster.NowMs)) != PeriodicTask.None) { }
    }

    [Fact]
    public void Another_process_cannot_take_the_id_of_a_broker_between_two_heartbeats()
    {
        for (int i = 0; i < 3; i++)
        {
            cluster.NowMs += IntervalMs - 1;
            Assert.Equal(ErrorCode.DuplicateBrokerRegistration, cluster.Register(1, incarnation: 2));
            cluster.NowMs += 1;
            Assert.False(cluster.Heartbeat(1).IsFenced);
        }
    }

    [Fact]
    public void Another_process_cannot_take_the_id_of_a_broker_that_a_new_controller_has_not_heard_yet()
    {
        cluster.Controller.Deactivate();
        cluster.Controller.Activate(cluster.NowMs, cluster.NextOffset, []);
        cluster.NowMs += IntervalMs;
        Assert.Equal(ErrorCode.DuplicateBrokerRegistration, cluster.Register(1, incarnation: 2));
    }

    [Fact]
    public void A_broker_that_has_lost_its_connection_has_the_time_of_its_own_interval_to_return()
    {
        for (int i = 0; i < 2; i++)
        {
            cluster.NowMs += 5_000;
            cluster.Heartbeat(1);
            cluster.Heartbeat(2);
        }

        cluster.Controller.BrokerDisconnected(1, cluster.NowMs);
        cluster.NowMs += 5_000;
        cluster.Heartbeat(2);
        Tick();
        Assert.True(cluster.Image.Cluster.IsActive(1));
        cluster.NowMs += 3_000;
        cluster.Heartbeat(2);
        Tick();
        Assert.False(cluster.Image.Cluster.IsActive(1));
    }
}
