using Moldau.Insight;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Diagnosing.Rules;

namespace Moldau.Operations.Tests.Diagnosing;

public sealed class VolumeRulesTests
{
    [Theory]
    [InlineData(0.9, 0, "3,000 IOPS", "6,000 IOPS")]
    [InlineData(0.2, 0.4, "125 MB/s", "250 MB/s")]
    public void A_saturated_volume_is_named_with_its_limit_and_what_to_provision(double iops, double bandwidth, string limit, string wanted)
    {
        NodeGauge[] gauges =
        [
            new(NodeGauge.IopsLimit, "/busy", 3000),
            new(NodeGauge.BandwidthLimit, "/busy", 125e6),
            new(NodeGauge.IopsSaturation, "/busy", iops),
            new(NodeGauge.BandwidthSaturation, "/busy", bandwidth),
            new(NodeGauge.BandwidthSaturation, "/quiet", 0.3),
            new(NodeGauge.FlushMs, Value: 50),
        ];

        Finding finding = Assert.Single(VolumeRules.Apply(2, gauges));

        Assert.Contains($"/busy on broker 2 is at its limit of about {limit}", finding.Text, StringComparison.Ordinal);
        Assert.Contains(wanted, finding.Remedies[0].Text, StringComparison.Ordinal);
    }
}
