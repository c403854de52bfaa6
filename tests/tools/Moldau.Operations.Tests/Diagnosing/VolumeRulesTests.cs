using Moldau.Client.Admin;
using Moldau.Insight;
using Moldau.Operations.Clusters;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Diagnosing.Rules;

namespace Moldau.Operations.Tests.Diagnosing;

public sealed class VolumeRulesTests
{
    [Theory]
    [InlineData(0.9, 0, 3000, ", while it delivered up to 3,000 IOPS.")]
    [InlineData(0.2, 0.6, 3000, ", while it delivered up to 125 MB/s.")]
    [InlineData(0.7, 0.6, 3000, ", while it delivered up to 3,000 IOPS and 125 MB/s.")]
    [InlineData(0.9, 0, 0, "of the last minute.")]
    public void A_saturated_volume_is_named_with_only_the_limits_that_were_seen(double iops, double bandwidth, double seen, string end)
    {
        NodeGauge[] gauges =
        [
            new(NodeGauge.IopsLimit, "/busy", seen),
            new(NodeGauge.BandwidthLimit, "/busy", 125e6),
            new(NodeGauge.IopsSaturation, "/busy", iops),
            new(NodeGauge.BandwidthSaturation, "/busy", bandwidth),
            new(NodeGauge.BandwidthSaturation, "/quiet", 0.3),
            new(NodeGauge.FlushMs, Value: 50),
        ];

        Finding finding = Assert.Single(VolumeRules.Apply(2, gauges));

        Assert.Contains("/busy on broker 2", finding.Text, StringComparison.Ordinal);
        Assert.EndsWith(end, finding.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1.1, null, true)]
    [InlineData(1.1, "/journal", false)]
    [InlineData(0, null, false)]
    public void A_volume_for_the_journal_is_advised_only_while_the_saturated_one_has_it(double latencyMs, string? folder, bool isAdvised)
    {
        NodeGauge[] gauges = [new(NodeGauge.BandwidthSaturation, "/data", 0.9), new(NodeGauge.WriteLatencyMs, "/data", latencyMs)];
        var settings = new BrokerSettings(2, [new ConfigEntry("moldau.journal.dir", folder, default, true, false, [], null)]);

        Finding finding = Assert.Single(VolumeRules.Apply(2, gauges, settings));

        Assert.Equal(isAdvised, finding.Remedies.Any(static each => each.Text.Contains("moldau.journal.dir", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(4.2, 2, "9000")]
    [InlineData(1.1, 2, null)]
    [InlineData(4.2, 0, null)]
    [InlineData(0, 2, null)]
    public void A_volume_that_cannot_meet_its_read_target_is_throttled(double latencyMs, double targetMs, string? advised)
    {
        NodeGauge[] gauges = [new(NodeGauge.WriteLatencyMs, "/data", latencyMs), new(NodeGauge.ReadTargetMs, "/data", targetMs)];

        Finding[] findings = [.. VolumeRules.Apply(2, gauges)];

        Assert.Equal(advised is null ? [] : [RuleNames.DiskThrottled], findings.Select(static each => each.Rule));
        Assert.All(findings, each => Assert.Contains($"write {advised} to", each.Remedies[0].Text, StringComparison.Ordinal));
    }

    [Fact]
    public void The_latency_of_a_journal_elsewhere_is_not_compared_with_the_read_target()
    {
        NodeGauge[] gauges = [new(NodeGauge.WriteLatencyMs, "/data", 4.2), new(NodeGauge.ReadTargetMs, "/data", 2)];
        var settings = new BrokerSettings(2, [new ConfigEntry("moldau.journal.dir", "/journal", default, true, false, [], null)]);

        Assert.Empty(VolumeRules.Apply(2, gauges, settings));
    }
}
