namespace Moldau.Broker.Replication;

/// <summary>Decides whether a follower fetches its other partitions while some wait for a flush. Times are in milliseconds.</summary>
/// <remarks>
/// A connection has one fetch in flight. If the flush ends during a fetch of the others, the leader learns of it only after that response,
/// which costs the write up to a third round trip. The others therefore wait if the flush is expected to end sooner than their fetch would.
/// </remarks>
internal sealed class FetchPacing
{
    /// <summary>By how much a flush must outlast a round trip, or a fetch of the other partitions would cost more than it saves.</summary>
    private const int QuickFlushMs = 3;

    /// <summary>How long a flush that is expected to be quick may be overdue. A shorter timer would keep the thread pool awake.</summary>
    private const int QuickFlushWaitMs = 50;

    private long? roundTripMs;
    private long? flushBeganMs;

    /// <summary>Records a response.</summary>
    /// <param name="elapsedMs">The time since its request.</param>
    /// <param name="mayHaveWaited">Whether the leader was allowed to wait for records, so that the round trip may be shorter.</param>
    public void Answered(long elapsedMs, bool mayHaveWaited)
    {
        // The estimate rises slowly, because a large response or a pause says nothing about the distance.
        if (roundTripMs is { } known)
            roundTripMs = Math.Min(elapsedMs, mayHaveWaited ? known : known + 1);
        else if (!mayHaveWaited)
            roundTripMs = elapsedMs;
    }

    /// <summary>Records that a response has arrived while no earlier records waited for their flush.</summary>
    public void FlushBegan(long nowMs) => flushBeganMs = nowMs;

    /// <summary>Returns until when the other partitions wait for the running flush; null if they may be fetched now.</summary>
    /// <param name="nowMs">The time.</param>
    /// <param name="lastFlushMs">How long the previous flush took.</param>
    public long? HoldUntil(long nowMs, long lastFlushMs)
    {
        if (flushBeganMs is not { } beganMs)
            return null;
        long tripMs = roundTripMs ?? 0,
            dueMs = beganMs + lastFlushMs;
        (long fromMs, long untilMs) =
            lastFlushMs < tripMs + QuickFlushMs ? (beganMs, dueMs + QuickFlushWaitMs) : (dueMs - tripMs, dueMs + tripMs);
        return fromMs <= nowMs && nowMs < untilMs ? untilMs : null;
    }
}
