using Moldau.Broker.Metrics;
using static Moldau.Broker.Metrics.MetricFamily;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>Keeps a sample of the durations of the flushes of the last 30 to 60 seconds, whether or not anybody reads them. Thread-safe.</summary>
internal sealed class RecentFlushes(TimeProvider time)
{
    // A few flushes say nothing about a disk: the first one of a file also allocates it.
    private const int FlushesMin = 5;

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(30);

    // At most one flush is kept in this time. A fast disk flushes far more often than a slow one, so that if all were kept, a few fast
    // seconds would outweigh a slow minute.
    private static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(250);

    private readonly Lock gate = new();
    private RecentValues? older,
        newer;
    private long begun,
        sampled;

    public IEnumerable<MetricFamily> Create() =>
        [
            Gauge(
                "moldau.log.recent_flush_ms",
                "ms",
                "Median time of the flushes of the last minute, four samples a second. Missing while there are hardly any.",
                MedianMs
            ),
        ];

    public void Add(TimeSpan duration)
    {
        lock (gate)
        {
            if (newer is not null && time.GetElapsedTime(sampled) < SampleInterval)
                return;
            sampled = time.GetTimestamp();
            Rotate();
            (newer ??= new RecentValues()).Add(duration.TotalMicroseconds, 1);
        }
    }

    /// <summary>Returns the median; null while there are hardly any flushes.</summary>
    public double? MedianMs()
    {
        var both = new RecentValues();
        lock (gate)
        {
            Rotate();
            foreach (RecentValues values in ((RecentValues?[])[older, newer]).OfType<RecentValues>())
                both.Add(values);
        }

        return both.Count < FlushesMin ? null : both.Quantile(0.5) / RequestStatistics.MicrosecondsPerMs;
    }

    private void Rotate()
    {
        TimeSpan passed = time.GetElapsedTime(begun);
        if (passed >= Period)
            (older, newer, begun) = (passed < 2 * Period ? newer : null, null, time.GetTimestamp());
    }
}
