using Moldau.Broker.Metrics;
using Moldau.Storage;
using static Moldau.Broker.Metrics.MetricFamily;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>Measures how long the disk takes to store what was written, under the name of Kafka's LogFlushStats.</summary>
internal sealed class FlushMetrics
{
    private readonly Lock gate = new();
    private readonly RecentValues microseconds = new();
    private readonly TimeProvider time;
    private long agedAt;

    public FlushMetrics(LogStore store, TimeProvider time)
    {
        this.time = time;
        agedAt = time.GetTimestamp();
        store.FlushMeasured += Add;
    }

    /// <summary>Returns the metric.</summary>
    public IEnumerable<MetricFamily> Create() =>
        [
            Summary(
                "kafka.log.LogFlushStats.LogFlushRateAndTimeMs",
                "ms",
                "Time of flushes: until the disk had what was written. Writes with acks=all wait for it.",
                AddTo
            ),
        ];

    private void Add(TimeSpan duration)
    {
        lock (gate)
            microseconds.Add(duration.TotalMicroseconds, 1);
    }

    private void AddTo(MetricSink sink)
    {
        lock (gate)
        {
            if (time.GetElapsedTime(agedAt) >= RequestStatistics.HalfLife)
            {
                microseconds.Age();
                agedAt = time.GetTimestamp();
            }

            sink.Add(microseconds, RequestStatistics.MicrosecondsPerMs);
        }
    }
}
