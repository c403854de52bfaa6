namespace Moldau.Client.Waiting;

/// <summary>
/// Limits how often a repeated failure is logged: at once, then at intervals that double from 10 s to an hour. Thread-safe.
/// </summary>
internal sealed class LogThrottle(TimeProvider time)
{
    private static readonly TimeSpan First = TimeSpan.FromSeconds(10),
        Longest = TimeSpan.FromHours(1);
    private readonly Lock gate = new();
    private TimeSpan interval;
    private long last;

    /// <summary>Returns whether to log the failure this time.</summary>
    public bool ShouldLog()
    {
        lock (gate)
        {
            if (interval > TimeSpan.Zero && time.GetElapsedTime(last) < interval)
                return false;
            last = time.GetTimestamp();
            interval =
                interval == TimeSpan.Zero ? First
                : 2 * interval < Longest ? 2 * interval
                : Longest;
            return true;
        }
    }

    /// <summary>Notes a success, so that the next failure is logged at once.</summary>
    /// <returns>Whether there was a failure before.</returns>
    public bool Reset()
    {
        lock (gate)
        {
            bool hadFailure = interval > TimeSpan.Zero;
            interval = TimeSpan.Zero;
            return hadFailure;
        }
    }
}
