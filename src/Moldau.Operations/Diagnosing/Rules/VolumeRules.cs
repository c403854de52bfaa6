using Moldau.Insight;
using static System.FormattableString;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds volumes that have reached their limit of IOPS or bandwidth, and says what to provision.</summary>
internal static class VolumeRules
{
    // The share of the time in which writes have queued, for either limit: a volume may be at both in turn.
    private const double SaturationMax = 0.5;

    public static IEnumerable<Finding> Apply(int broker, IEnumerable<NodeGauge> gauges)
    {
        foreach (IGrouping<string, NodeGauge> directory in gauges.GroupBy(static gauge => gauge.Label))
        {
            double iops = ValueOf(NodeGauge.IopsSaturation),
                bandwidth = ValueOf(NodeGauge.BandwidthSaturation);
            if (iops + bandwidth <= SaturationMax)
                continue;
            (double limit, string unit, string saving) =
                iops > bandwidth
                    ? (ValueOf(NodeGauge.IopsLimit), "IOPS", "send larger batches, with batch.size and linger.ms")
                    : (ValueOf(NodeGauge.BandwidthLimit) / 1e6, "MB/s", "compress their batches, with compression.type");
            yield return new Finding(
                RuleNames.DiskSaturated,
                Severity.Warning,
                Subject.Broker(broker),
                Invariant($"The volume of {directory.Key} on broker {broker} is at its limit of about {limit:N0} {unit}. ")
                    + Invariant($"Writes have queued for {100 * (iops + bandwidth):N0}% of the last minute."),
                [
                    new Remedy(
                        Invariant($"Provision about {2 * limit:N0} {unit} for the volume, and check that its machine allows as much.")
                    ),
                    new Remedy($"Or let the producers of the busiest topics {saving}.", ShellCommand.Of("topic top")),
                ]
            );

            double ValueOf(string name) => directory.FirstOrDefault(gauge => gauge.Name == name)?.Value ?? 0;
        }
    }
}
