using Moldau.Broker.Metrics;
using Moldau.Broker.Recovery.Reports;
using Moldau.Insight;
using static Moldau.Broker.Metrics.MetricFamily;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>Measures damage, its repair, and the scrubber.</summary>
internal sealed class IntegrityMetrics(IntegrityReporter reporter, DamageHistory history, TimeProvider time)
{
    private static readonly string[] States = [DamageStates.Repairing, DamageStates.Waiting, DamageStates.Lost];

    public IEnumerable<MetricFamily> Create() =>
        [
            Gauge("moldau.damage.ranges", "{range}", "Damaged ranges of segments, by the state of their repair.", Ranges),
            Gauge("moldau.damage.files", "{file}", "Damaged files other than segments that have not been repaired.", () =>
                history.Entries.Count(static entry => entry.IsOpen)
            ),
            Count("found", "Damaged ranges of segments, and other damaged files, that were found.", static counts => counts.Found),
            Count("repaired", "Damaged ranges of segments, and other damaged files, that were repaired.", static counts => counts.Repaired),
            Each("running", "1", "Whether a log directory is being scrubbed: 1 or 0.", static pass => pass.IsRunning ? 1 : 0),
            Each("done_bytes", "By", "Bytes that the current or last pass of the scrubber has read.", static pass => pass.BytesDone),
            Each("total_bytes", "By", "Bytes that the current or last pass of the scrubber reads in all.", static pass => pass.BytesTotal),
            Each("age_seconds", "s", "Time since the last complete pass of the scrubber ended.", pass =>
                (time.GetUtcNow().ToUnixTimeMilliseconds() - pass.EndedMs) / 1000.0
            ),
        ];

    private void Ranges(MetricSink sink)
    {
        IReadOnlyList<DamageEntry> ranges = reporter.Ranges();
        foreach (string state in States)
            sink.Add(ranges.Count(range => range.State == state), "state", state);
    }

    private MetricFamily Count(string name, string help, Func<DamageCounts, long> value) =>
        Counter($"moldau.damage.{name}", "{damage}", help, sink =>
        {
            (DamageCounts ranges, DamageCounts files) = history.Counts;
            sink.Add(value(ranges), "type", "range");
            sink.Add(value(files), "type", "file");
        });

    private MetricFamily Each(string name, string unit, string help, Func<DirectoryPass, double?> value) =>
        Gauge($"moldau.scrub.{name}", unit, help, sink =>
            sink.AddEach(reporter.Passes(), value, "logDirectory", static pass => pass.Directory)
        );
}
