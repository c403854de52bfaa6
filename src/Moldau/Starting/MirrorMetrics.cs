using Moldau.Broker.Metrics;
using Moldau.Mirroring.Service;

namespace Moldau.Starting;

/// <summary>Describes the mirror partitions that a broker leads, with one series for each topic, and the mirrors that it coordinates.</summary>
/// <param name="partitions">Returns their state.</param>
/// <param name="points">Returns for how long the committed offsets of each mirror have waited.</param>
internal sealed class MirrorMetrics(Func<List<PartitionReport>> partitions, Func<IEnumerable<(string Mirror, long? WaitMs)>> points)
{
    /// <summary>Returns the metrics. They are gauges, since what a partition has recorded moves with its leader.</summary>
    public IEnumerable<MetricFamily> Create() =>
        [
            Of("lag_seconds", "s", "The longest time since the copy of a partition was known to be complete.", static all =>
                all.Max(static each => each.Status.LagMs) / 1000.0
            ),
            Of("lag_records", "{record}", "Offsets between the copies and the last known ends of the source.", static all =>
                all.Any(static each => each.Status.LagRecords is not null) ? all.Sum(static each => each.Status.LagRecords) : null
            ),
            Of("stopped_partitions", "{partition}", "Partitions that wait for the operator's consent.", static all =>
                all.Count(static each => each.IsStopped())
            ),
            Of("failing_partitions", "{partition}", "Partitions that cannot be copied at the moment.", static all =>
                all.Count(static each => !each.IsStopped() && each.Status.Problem is not null)
            ),
            Of("lost_offsets", "{record}", "Offsets that the source had deleted before they were copied.", static all =>
                all.SelectMany(static each => each.Status.Gaps).Sum(static gap => gap.To - gap.From)
            ),
            Of("aborted_transactions", "{transaction}", "Transactions that the mirror has aborted, in each partition.", static all =>
                all.Sum(static each => each.Status.Aborts.Count)
            ),
            MetricFamily.Gauge(
                "moldau.mirror.point_age_seconds",
                "s",
                "Age of the committed offsets that a failover would have. Only on the mirror coordinator.",
                sink => sink.AddEach(points(), static each => each.WaitMs / 1000.0, "mirror", static each => each.Mirror)
            ),
        ];

    private MetricFamily Of(string name, string unit, string help, Func<IEnumerable<PartitionReport>, double?> value) =>
        new($"moldau.mirror.{name}", MetricKind.Gauge, unit, help, sink =>
        {
            foreach (var topic in partitions().GroupBy(static each => (each.Mirror, each.Topic)))
            {
                if (value(topic) is { } known)
                    sink.Add(known, [new MetricLabel("mirror", topic.Key.Mirror), new MetricLabel("topic", topic.Key.Topic)]);
            }
        });
}
