namespace Moldau.Storage.Journaling;

/// <summary>
/// Decides whether a round of the journal waits for more appends. A fast disk would otherwise be flushed for nearly every request of a
/// producer that sends one for each partition, and disks are sold by the operation. Rounds keep an interval only while many logs are written
/// and the waits gather appends: producers that wait for their answers send nothing meanwhile, and would only be slowed down. Not
/// thread-safe.
/// </summary>
/// <param name="interval">The average time between rounds with few logs in the journal; zero for no waits.</param>
internal sealed class JournalPace(TimeSpan interval)
{
    /// <summary>The logs with appends in one <see cref="Window"/> from which rounds are paced.</summary>
    public const int ManyLogs = 32;

    /// <summary>The futile waits in a row after which only one is tried in each <see cref="TrialInterval"/>.</summary>
    public const int FutileWaitsMax = 8;

    // The interval grows in steps to twice its length. Each log in the journal is flushed in place once a minute, and these flushes take
    // about as many operations as the rounds then save.
    private const int LogsInStep = 1000,
        StepsMax = 5;

    private static readonly TimeSpan Window = TimeSpan.FromMilliseconds(100),
        TrialInterval = TimeSpan.FromSeconds(1),
        // Windows, for one, cannot sleep for less than 16 ms.
        OversleepMax = TimeSpan.FromMilliseconds(5);

    private TimeSpan windowEnd,
        wideUntil,
        due,
        lastRequest,
        nextTrial;
    private int window,
        logsInWindow,
        futileWaits;

    /// <summary>Counts a request for a round.</summary>
    /// <param name="now">The time of a clock that only runs forward.</param>
    /// <param name="countedIn">A field of the log, by which it is counted once in each window.</param>
    public void Requested(TimeSpan now, ref int countedIn)
    {
        lastRequest = now;
        if (now >= windowEnd)
            (windowEnd, window, logsInWindow) = (now + Window, window + 1, 0);
        if (countedIn != window && ++logsInWindow == ManyLogs)
            wideUntil = windowEnd + Window;
        countedIn = window;
    }

    /// <summary>Returns how long the next round waits, in whole milliseconds, since threads sleep no finer. Called once for each round.</summary>
    /// <param name="now">The time of a clock that only runs forward.</param>
    /// <param name="journaledLogs">The logs that have entries in the current file of the journal.</param>
    public TimeSpan NextWait(TimeSpan now, int journaledLogs)
    {
        TimeSpan apart = interval + interval * Math.Min(StepsMax, journaledLogs / LogsInStep) / StepsMax;
        bool isPaced = now < wideUntil && (futileWaits < FutileWaitsMax || now >= nextTrial);
        // The waits that decide are long: a steady producer that sends once a millisecond may miss the second half of many short ones.
        if (isPaced && futileWaits >= FutileWaitsMax - 1 && due > now)
            due = now + 2 * interval;
        TimeSpan wait = isPaced && due > now ? TimeSpan.FromMilliseconds(Math.Round((due - now).TotalMilliseconds)) : TimeSpan.Zero;
        // From the time at which this round was due, so that rounding evens out, unless it is much later.
        due = (isPaced && now - due < apart / 2 ? due : now) + apart;
        return wait;
    }

    /// <summary>Judges a wait that has ended: it was futile if nothing was requested in its second half, or if it took much too long.</summary>
    public void Waited(TimeSpan from, TimeSpan wait, TimeSpan now)
    {
        bool isFutile = lastRequest < from + wait / 2 || now > from + wait + OversleepMax;
        futileWaits = isFutile ? Math.Min(futileWaits + 1, FutileWaitsMax) : 0;
        nextTrial = now + TrialInterval;
    }
}
