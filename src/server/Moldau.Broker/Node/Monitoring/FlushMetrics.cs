using Moldau.Broker.Metrics;
using Moldau.Storage;
using static Moldau.Broker.Metrics.MetricFamily;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>Measures how long the disk takes to store what was written, under the name of Kafka's LogFlushStats.</summary>
internal static class FlushMetrics
{
    /// <summary>Begins to measure the flushes of a store, and returns the metric.</summary>
    public static MetricFamily Create(LogStore store, TimeProvider time)
    {
        var flushes = new RecentDurations(time);
        store.FlushMeasured += flushes.Add;
        return Summary(
            "kafka.log.LogFlushStats.LogFlushRateAndTimeMs",
            "ms",
            "Time of flushes: until the disk had what was written. Writes with acks=all wait for it.",
            flushes.Collect
        );
    }
}
