using Moldau.Runtime;

namespace Moldau.Broker.Tiering.Monitoring;

/// <summary>Keeps the latest waits for a quota that were demanded within a minute. Thread-safe.</summary>
internal sealed class RecentWaits(TimeProvider time)
{
    private const int WaitsMax = 128;
    private const long RecentMs = 60_000;

    private readonly Queue<(long AtMs, double Ms)> waits = new();

    /// <summary>Adds the time for which the quota tells a transfer to wait.</summary>
    public void Add(TimeSpan wait)
    {
        lock (waits)
        {
            if (waits.Count == WaitsMax)
                waits.Dequeue();
            waits.Enqueue((time.MonotonicMs, wait.TotalMilliseconds));
        }
    }

    /// <summary>Returns the mean and the longest wait; zeros if there was none.</summary>
    public (double MeanMs, double LongestMs) Read()
    {
        lock (waits)
        {
            while (waits.TryPeek(out (long AtMs, double Ms) oldest) && time.MonotonicMs - oldest.AtMs > RecentMs)
                waits.Dequeue();
            return waits.Count == 0 ? default : (waits.Average(static each => each.Ms), waits.Max(static each => each.Ms));
        }
    }
}
