using Moldau.Protocol;

namespace Moldau.Metadata.Tests.Control;

public sealed class CutOffBrokerTests
{
    private readonly TestCluster cluster = new TestCluster().With(1, 2, 3);

    [Fact]
    public void A_silent_broker_counts_as_cut_off_until_30_seconds_after_its_next_heartbeat()
    {
        long heard = cluster.NowMs;
        cluster.NowMs += 6_750;
        Assert.Null(CutOffSinceMs(1));
        cluster.NowMs += 1;
        Assert.Equal(heard, CutOffSinceMs(1));
        for (int i = 0; i < 15; i++)
        {
            cluster.Heartbeat(1);
            cluster.NowMs += 2_000;
            Assert.Equal(heard, CutOffSinceMs(1));
        }

        cluster.NowMs += 1;
        Assert.Null(CutOffSinceMs(1));
    }

    [Fact]
    public void A_broker_with_a_long_heartbeat_interval_is_not_cut_off()
    {
        foreach (int intervalMs in new[] { 10, 6_000, 8_000, 8_000 })
        {
            cluster.NowMs += intervalMs;
            cluster.Heartbeat(1);
            Assert.Null(CutOffSinceMs(1));
        }
    }

    [Fact]
    public void A_broker_that_was_started_again_is_not_cut_off()
    {
        cluster.NowMs += 20_000;
        Assert.Equal(ErrorCode.None, cluster.Register(1, incarnation: 2));
        Assert.Null(CutOffSinceMs(1));
        cluster.Heartbeat(1);
        Assert.Null(CutOffSinceMs(1));
    }

    [Fact]
    public void A_new_controller_takes_only_its_predecessor_and_fenced_brokers_for_cut_off()
    {
        cluster.Heartbeat(2, wantFence: true);
        cluster.Controller.Deactivate();
        long activated = cluster.NowMs += 20_000;
        Assert.Null(CutOffSinceMs(1));
        cluster.Controller.Activate(activated, cluster.NextOffset, [], previousController: 1);
        cluster.NowMs += 500;
        for (int broker = 1; broker <= 3; broker++)
            cluster.Heartbeat(broker);
        Assert.Equal(activated, CutOffSinceMs(1));
        Assert.Equal(activated, CutOffSinceMs(2));
        Assert.Null(CutOffSinceMs(3));
    }

    private long? CutOffSinceMs(int broker) => cluster.Controller.CutOffSinceMs(broker, cluster.NowMs);
}
