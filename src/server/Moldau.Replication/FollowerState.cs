using Moldau.Protocol;

namespace Moldau.Replication;

/// <summary>
/// Represents what the leader knows about a follower. Everything comes from the follower's fetches in the current leader epoch.
/// </summary>
internal sealed class FollowerState(BrokerId id, long lastCaughtUpMs)
{
    /// <summary>Value of a time in the distant past, from which a subtraction does not overflow.</summary>
    public const long Never = long.MinValue / 2;

    private Offset leaderEndAtLastFetch = Offset.None;
    private long lastFetchMs = Never;

    public BrokerId Id => id;

    /// <summary>Gets the end of the follower's log; -1 before its first fetch.</summary>
    public Offset LogEnd { get; private set; } = Offset.None;

    /// <summary>Gets the start of the follower's log; -1 before its first fetch.</summary>
    public Offset LogStart { get; private set; } = Offset.None;

    /// <summary>Gets the broker epoch of the last fetch, which may be -1; null before the first fetch.</summary>
    public long? BrokerEpoch { get; private set; }

    /// <summary>Gets the latest time at which the follower had every record that the leader had then.</summary>
    public long LastCaughtUpMs { get; private set; } = lastCaughtUpMs;

    /// <summary>
    /// Gets or sets whether the follower is in the maximal ISR: the committed one, or the one that the leader has proposed.
    /// </summary>
    public bool IsInSync { get; set; }

    /// <summary>
    /// Gets or sets whether the controller would refuse the replica for the ISR: it is in a lost log directory, which has failed or in
    /// which the broker has suspended it, or it is demoted and not needed.
    /// </summary>
    public bool IsExcluded { get; set; }

    public void Fetched(in FollowerFetch fetch, long nowMs)
    {
        if (fetch.Offset >= fetch.LeaderEnd)
            LastCaughtUpMs = Math.Max(LastCaughtUpMs, nowMs);
        else if (leaderEndAtLastFetch >= 0 && fetch.Offset >= leaderEndAtLastFetch)
            LastCaughtUpMs = Math.Max(LastCaughtUpMs, lastFetchMs);
        if (fetch.LeaderEnd > leaderEndAtLastFetch)
            leaderEndAtLastFetch = fetch.LeaderEnd;
        lastFetchMs = nowMs;
        LogEnd = fetch.Offset;
        LogStart = fetch.LogStart;
        BrokerEpoch = fetch.BrokerEpoch;
    }

    /// <summary>Called when the controller has removed the follower from the ISR. It is caught up again with its next fetches.</summary>
    public void Removed() => LastCaughtUpMs = Never;

    /// <summary>Returns whether the follower has all records, or had them within a time.</summary>
    public bool IsCaughtUp(Offset leaderEnd, long nowMs, long lagMs) => LogEnd == leaderEnd || nowMs - LastCaughtUpMs <= lagMs;
}
