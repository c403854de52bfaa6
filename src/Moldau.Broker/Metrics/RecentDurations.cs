namespace Moldau.Broker.Metrics;

/// <summary>Collects durations for a summary, in which older ones count less and less. Thread-safe.</summary>
internal sealed class RecentDurations(TimeProvider time)
{
    /// <summary>The divisor that converts the values of <see cref="Read"/> to milliseconds.</summary>
    public const double PerMillisecond = 1000;

    private readonly Lock gate = new();
    private readonly RecentValues values = new();
    private long agedAt = time.GetTimestamp();

    public void Add(TimeSpan duration)
    {
        lock (gate)
            values.Add(duration.TotalMicroseconds, 1);
    }

    /// <summary>Returns a copy of the durations, in microseconds.</summary>
    public RecentValues Read()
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

        return read;
    }
}
