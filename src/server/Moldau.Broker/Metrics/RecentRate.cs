namespace Moldau.Broker.Metrics;

/// <summary>
/// Derives an amount per second from a total when it is read, for dashboards that expect Kafka's own rates. As in Kafka, the rate covers
/// the last 30 to 60 seconds, if it is read that often. Thread-safe.
/// </summary>
/// <param name="time">The clock.</param>
/// <param name="start">The total at present.</param>
internal sealed class RecentRate(TimeProvider time, double start = 0)
{
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(30);

    private readonly Lock gate = new();
    private (double Total, long At) older = (start, time.GetTimestamp()),
        newer = (start, time.GetTimestamp());

    /// <summary>Returns the rate, given the current total.</summary>
    public double Of(double total)
    {
        lock (gate)
        {
            if (time.GetElapsedTime(newer.At) >= Window)
                (older, newer) = (newer, (total, time.GetTimestamp()));
            return Math.Max(0, total - older.Total) / Math.Max(time.GetElapsedTime(older.At).TotalSeconds, 1);
        }
    }
}
