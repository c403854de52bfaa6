namespace Moldau.Client.Waiting;

/// <summary>Counts the failures of some work since its last success, and judges whether another attempt is worthwhile. Thread-safe.</summary>
/// <param name="time">The clock.</param>
/// <param name="limit">How long the work may fail without a success, in at least <see cref="Limits.ProgressAttempts"/> attempts.</param>
internal sealed class Setbacks(TimeProvider time, TimeSpan limit)
{
    private readonly Lock gate = new();
    private int failures;
    private long since;

    /// <summary>Notes a success.</summary>
    public void Reset()
    {
        lock (gate)
            failures = 0;
    }

    /// <summary>Notes a failure. Returns null if the work is to be retried, otherwise how often and how long it has failed.</summary>
    public string? Add()
    {
        lock (gate)
        {
            if (failures++ == 0)
                since = time.GetTimestamp();
            TimeSpan failing = time.GetElapsedTime(since);
            return failures < Limits.ProgressAttempts || failing < limit ? null : $"{failures} times in {(long)failing.TotalSeconds} s";
        }
    }
}
