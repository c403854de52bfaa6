using Moldau.Broker.Configuration;
using Moldau.Broker.Controllers;
using Moldau.Broker.Tests.Scheduling;

namespace Moldau.Broker.Tests.Controllers;

public sealed class BrokerSessionTests
{
    /// <summary>The client has given up and asked another node, but the network still delivers what it could not before.</summary>
    [Fact]
    public void Requests_may_be_old_while_a_node_is_cut_off_and_for_as_long_afterwards()
    {
        var scheduler = new ManualScheduler();
        NodeOptions options = NodeOptions.Parse([new("node.id", "1"), new("log.dirs", "/data"), new("broker.session.timeout.ms", "9000")]);
        var session = new BrokerSession(scheduler.Time, options.Values);
        Assert.False(session.MayGetOldRequests);
        Heartbeat();
        scheduler.Advance(2_000);
        Heartbeat();
        Assert.False(session.MayGetOldRequests);
        scheduler.Advance(6_000);
        Assert.True(session.MayGetOldRequests);
        Heartbeat();
        scheduler.Advance(3_000);
        Heartbeat();
        Assert.True(session.MayGetOldRequests);
        scheduler.Advance(3_001);
        Assert.False(session.MayGetOldRequests);

        void Heartbeat() => session.Prolong(scheduler.Time.GetTimestamp());
    }

    [Fact]
    public void Requests_may_be_old_after_a_shorter_interruption_if_the_broker_can_be_fenced_early()
    {
        var scheduler = new ManualScheduler();
        var session = new BrokerSession(scheduler.Time, NodeOptions.Parse([new("node.id", "1"), new("log.dirs", "/data")]).Values);
        session.Prolong(scheduler.Time.GetTimestamp(), mayBeFencedEarly: true);
        scheduler.Advance(2_000);
        Assert.False(session.MayGetOldRequests);
        scheduler.Advance(1);
        Assert.True(session.MayGetOldRequests);
    }
}
