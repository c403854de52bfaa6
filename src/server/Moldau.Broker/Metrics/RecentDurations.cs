namespace Moldau.Broker.Metrics;

/// <summary>Collects durations for a summary, in which older ones count less and less. Thread-safe.</summary>
internal sealed class RecentDurations(TimeProvider time)
{
    private readonly Lock gate = new();
    private readonly RecentValues values = new();
    private long agedAt = time.GetTimestamp();

    public void Add(TimeSpan duration)
    {
        lock (gate)
            values.Add(duration.TotalMicroseconds, 1);
    }

    /// <summary>Adds the summary to a sink, in milliseconds.</summary>
    public void Collect(MetricSink sink)
    {
        var read = new RecentValues();
        lock (gate)
        {
            if (time.GetElapsedTime(agedAt) >= RequestStatistics.HalfLife)
            {
                values.Age();
                agedAt = time.GetTimestamp();
            }

            read.Add(values);
        }

        sink.Add(read, RequestStatistics.MicrosecondsPerMs);
    }
}
