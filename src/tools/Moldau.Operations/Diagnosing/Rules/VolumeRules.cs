using Moldau.Insight;
using Moldau.Operations.Clusters;
using static System.FormattableString;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds volumes at which writes queue, and those whose writes Linux throttles. Names only what a broker has measured.</summary>
internal static class VolumeRules
{
    // The share of the time in which writes have queued.
    private const double SaturationMax = 0.5;

    private const string LargerBatches = "send larger batches, with batch.size and linger.ms",
        Compression = "compress their batches, with compression.type",
        JournalDir = "moldau.journal.dir";

    private static readonly Remedy MoveJournal = new(
        $"Or give the journal a small volume of its own, so that this one gets small batches once instead of twice: set {JournalDir} "
            + "to a folder on that volume, and restart the broker gracefully."
    );

    /// <summary>Returns the findings of a broker.</summary>
    /// <param name="broker">Its id.</param>
    /// <param name="gauges">What it has measured.</param>
    /// <param name="settings">Its configuration; null if that could not be read.</param>
    public static IEnumerable<Finding> Apply(int broker, IEnumerable<NodeGauge> gauges, BrokerSettings? settings = null)
    {
        foreach (IGrouping<string, NodeGauge> directory in gauges.GroupBy(static gauge => gauge.Label))
        {
            var volume = new Volume(broker, directory.Key, name => directory.FirstOrDefault(gauge => gauge.Name == name)?.Value ?? 0);
            double targetMs = volume[NodeGauge.ReadTargetMs];
            bool isThrottled = HasJournal(volume, settings) && targetMs > 0 && volume[NodeGauge.WriteLatencyMs] >= targetMs;
            if (isThrottled)
                yield return Throttled(volume);
            if (Math.Max(volume[NodeGauge.IopsSaturation], volume[NodeGauge.BandwidthSaturation]) > SaturationMax)
                yield return Saturated(volume, isThrottled, settings);
        }
    }

    private static Finding Throttled(Volume volume) =>
        new(
            RuleNames.DiskThrottled,
            Severity.Warning,
            Subject.Broker(volume.Broker),
            Invariant($"{volume} takes {volume[NodeGauge.WriteLatencyMs]:0.#} ms for a write, and its wbt_lat_usec is ")
                + Invariant($"{1000 * volume[NodeGauge.ReadTargetMs]:0}. Linux throttles its writes whenever it is also read."),
            [
                new Remedy(
                    Invariant($"As root on the machine of the broker, write {1000 * Math.Ceiling(2 * volume[NodeGauge.WriteLatencyMs]):0} ")
                        + "to /sys/block/DEVICE/queue/wbt_lat_usec for the device of the volume, now and at each boot."
                ),
            ]
        );

    // What a throttled volume delivers is not its limit.
    private static Finding Saturated(Volume volume, bool isThrottled, BrokerSettings? settings)
    {
        (double iops, double bandwidth) = (volume[NodeGauge.IopsSaturation], volume[NodeGauge.BandwidthSaturation]);
        List<string> seen = [];
        if (!isThrottled && iops > SaturationMax && volume[NodeGauge.IopsLimit] > 0)
            seen.Add(Invariant($"{volume[NodeGauge.IopsLimit]:N0} IOPS"));
        if (!isThrottled && bandwidth > SaturationMax && volume[NodeGauge.BandwidthLimit] > 0)
            seen.Add(Invariant($"{volume[NodeGauge.BandwidthLimit] / 1e6:N0} MB/s"));
        string saving =
            iops <= SaturationMax ? Compression
            : bandwidth <= SaturationMax ? LargerBatches
            : $"{LargerBatches}, and {Compression}";
        return new Finding(
            RuleNames.DiskSaturated,
            Severity.Warning,
            Subject.Broker(volume.Broker),
            Invariant($"{volume} is saturated. Writes have queued for {100 * Math.Max(iops, bandwidth):N0}% of the last minute")
                + (seen.Count > 0 ? $", while it delivered up to {string.Join(" and ", seen)}." : "."),
            [
                new Remedy(
                    "Compare its IOPS and bandwidth with those provisioned for it and for its machine, and double the one that is reached."
                ),
                new Remedy($"Or let the producers of the busiest topics {saving}.", ShellCommand.Of("topic top")),
                .. HasJournal(volume, settings) ? [MoveJournal] : Array.Empty<Remedy>(),
            ]
        );
    }

    // The latency is that of the journal's writes, and so says nothing about a volume without the journal.
    private static bool HasJournal(Volume volume, BrokerSettings? settings) =>
        volume[NodeGauge.WriteLatencyMs] > 0 && string.IsNullOrEmpty(settings?.ValueOf(JournalDir));

    private sealed record Volume(int Broker, string Directory, Func<string, double> ValueOf)
    {
        public double this[string gauge] => ValueOf(gauge);

        public override string ToString() => Invariant($"The volume of {Directory} on broker {Broker}");
    }
}
