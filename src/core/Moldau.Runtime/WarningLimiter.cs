namespace Moldau.Runtime;

/// <summary>
/// Limits how often a warning is logged that every connection could cause: the first time, then once in an interval, with the number of
/// occurrences. Thread-safe.
/// </summary>
/// <param name="time">The clock.</param>
/// <param name="interval">The shortest interval in the long run.</param>
/// <param name="burst">The number of warnings that may follow each other at once after a silence of as many intervals: for occurrences with
/// different reasons, each of which somebody may look for.</param>
internal sealed class WarningLimiter(TimeProvider time, TimeSpan interval, int burst = 1)
{
    private readonly Lock gate = new();
    private int used;
    private long lastRefill;
    private int count;

    /// <summary>Counts an occurrence. Returns whether to log it.</summary>
    /// <param name="times">Occurrences since the last one that was logged.</param>
    public bool ShouldLog(out int times)
    {
        lock (gate)
        {
            times = ++count;
            Refill();
            if (used == burst)
                return false;
            used++;
            count = 0;
            return true;
        }
    }

    private void Refill()
    {
        long now = time.GetTimestamp(),
            gained = used == 0 ? 0 : time.GetElapsedTime(lastRefill, now).Ticks / interval.Ticks;
        if (gained >= used)
            (used, lastRefill) = (0, now);
        else
            (used, lastRefill) = (used - (int)gained, lastRefill + (long)(gained * interval.TotalSeconds * time.TimestampFrequency));
    }
}
