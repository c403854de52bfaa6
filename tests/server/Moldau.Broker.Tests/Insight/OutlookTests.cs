using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Moldau.Broker.Handlers;
using Moldau.Broker.Insight;
using Moldau.Broker.Tests.Handlers.Permissions;
using Moldau.Insight;
using Moldau.Security;

namespace Moldau.Broker.Tests.Insight;

/// <summary>Tests what a node reports of its resources, failures and refusals, and to whom.</summary>
public sealed class OutlookTests
{
    [Fact]
    public void Configured_limits_need_DescribeConfigs() =>
        GuardedNode.Run(
            async node =>
            {
                (ResourceType, string, AclOperation) describe = (ResourceType.Cluster, Access.ClusterName, AclOperation.Describe);
                await node.PermitAsync(describe);
                OutlookReport hidden = (await node.World.ReportAsync()).Outlook!;
                Assert.Null(Assert.Single(hidden.Resources, static each => each.Setting == "max.connections").Limit);

                await node.PermitAsync(describe, (ResourceType.Cluster, Access.ClusterName, AclOperation.DescribeConfigs));
                OutlookReport shown = (await node.World.ReportAsync()).Outlook!;
                Assert.Equal(54321, Assert.Single(shown.Resources, static each => each.Setting == "max.connections").Limit);
            },
            ("max.connections", "54321")
        );

    [Fact]
    public void A_report_without_settings_keeps_the_failures_and_the_obstacles_that_lie_in_records()
    {
        var whole = new OutlookReport
        {
            Obstacles = [new(ObstacleCauses.LongSegment, "t") { Value = 54321 }, new(ObstacleCauses.FutureTimestamp, "t")],
            Failures = [new("Applying the configuration", "a has the invalid value '54321'", 42)],
        };
        OutlookReport report = new ReportAccess(Access.None).Filter(new NodeReport { Outlook = whole }).Outlook!;
        Assert.Equal(ObstacleCauses.FutureTimestamp, Assert.Single(report.Obstacles).Cause);
        Assert.DoesNotContain("54321", Assert.Single(report.Failures).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(ResourceType.Topic, "t", ObstacleCauses.LongSegment)]
    [InlineData(ResourceType.Cluster, Access.ClusterName, ObstacleCauses.RareRetention)]
    public void An_obstacle_needs_DescribeConfigs_on_the_owner_of_its_config(ResourceType type, string name, string shown)
    {
        var outlook = new OutlookReport { Obstacles = [new(ObstacleCauses.LongSegment, "t"), new(ObstacleCauses.RareRetention, "t")] };
        GuardedNode.Run(async node =>
        {
            await node.PermitAsync((type, name, AclOperation.DescribeConfigs));
            var reader = new ReportAccess(new Access(Principal.Anonymous, "10.0.0.7", node.World.Node.Context.Authorizer));
            Assert.Equal(shown, Assert.Single(reader.Filter(new NodeReport { Outlook = outlook }).Outlook!.Obstacles).Cause);
        });
    }

    [Fact]
    public void Refusals_name_no_delegation_token_and_no_owner_of_one()
    {
        var events = new EventLog(1, new FakeTimeProvider(), NullLogger.Instance);
        var trail = new RefusalTrail(events);
        trail.Record(Access.Unrestricted, AclOperation.Describe, ResourceType.DelegationToken, "id", isAllowed: false);
        trail.Record(Access.Unrestricted, AclOperation.DescribeTokens, ResourceType.User, "User:dora", isAllowed: false);
        trail.Record(Access.Unrestricted, AclOperation.Write, ResourceType.Topic, "orders", isAllowed: false);
        Assert.Equal("topic:orders", Assert.Single(events.Read()).Fields[EventField.Resource]);
    }

    [Fact]
    public void Failed_fetches_are_reported_when_they_last_and_not_when_several_fetchers_fail_at_once()
    {
        var time = new FakeTimeProvider();
        var failures = new FailureLog(time);
        for (int fetcher = 0; fetcher < 4; fetcher++)
            failures.Add(70, "refused");
        Assert.Empty(failures.Read());

        time.Advance(TimeSpan.FromMinutes(2));
        failures.Add(70, "refused");
        Assert.Equal(5, Assert.Single(failures.Read()).Count);

        time.Advance(TimeSpan.FromMinutes(4));
        failures.Add(70, "refused");
        Assert.Empty(failures.Read());
    }

    [Theory]
    [InlineData(5, 30, true)]
    [InlineData(90, 30, true)]
    [InlineData(28, 30, false)]
    public void A_consumer_that_returns_after_an_offset_that_the_log_has_now_has_not_reset(long asked, long next, bool isReset)
    {
        var resets = new PositionResets(new ClientIdentity("user", "client", "10.0.0.7", "", ""));
        resets.Refused(("t", default, 0), asked);
        Assert.Equal(isReset, resets.Served(("t", default, 0), new("t", 0), next, logStart: 25) is not null);
    }
}
