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
    private long caughtUpMs = lastCaughtUpMs;

    public BrokerId Id => id;

    /// <summary>Gets the end of the follower's log; -1 before its first fetch.</summary>
    public Offset LogEnd { get; private set; } = Offset.None;

    /// <summary>Gets the start of the follower's log; -1 before its first fetch.</summary>
    public Offset LogStart { get; private set; } = Offset.None;

    /// <summary>Gets the broker epoch of the last fetch, which may be -1; null before the first fetch.</summary>
    public long? BrokerEpoch { get; private set; }

    /// <summary>Gets the latest time at which the follower had every record that the leader had then.</summary>
    public long LastCaughtUpMs => Math.Max(caughtUpMs, Idle?.RepeatedAtMs ?? Never);

    /// <summary>Gets the session that stands in for the follower's fetches; null if there is none.</summary>
    public IIdleFetch? Idle { get; private set; }

    /// <summary>
    /// Gets or sets whether the follower is in the maximal ISR: the committed one, or the one that the leader has proposed.
    /// </summary>
    public bool IsInSync { get; set; }

    /// <summary>
    /// Gets or sets whether the controller would refuse the replica for the ISR: it is in a lost log directory, which has failed or in
    /// which the broker has suspended it, or it is demoted and not needed.
    /// </summary>
    public bool IsExcluded { get; set; }

    /// <summary>Returns whether a fetch tells the same as the last one.</summary>
    public bool IsRepeatedBy(in FollowerFetch fetch) =>
        fetch.Offset == LogEnd && fetch.LogStart == LogStart && fetch.BrokerEpoch == BrokerEpoch;

    public void Fetched(in FollowerFetch fetch, long nowMs)
    {
        if (!IsRepeatedBy(fetch))
            EndIdle();
        if (fetch.Offset >= fetch.LeaderEnd)
            caughtUpMs = Math.Max(caughtUpMs, nowMs);
        else if (leaderEndAtLastFetch >= 0 && fetch.Offset >= leaderEndAtLastFetch)
            caughtUpMs = Math.Max(caughtUpMs, lastFetchMs);
        if (fetch.LeaderEnd > leaderEndAtLastFetch)
            leaderEndAtLastFetch = fetch.LeaderEnd;
        lastFetchMs = nowMs;
        LogEnd = fetch.Offset;
        LogStart = fetch.LogStart;
        BrokerEpoch = fetch.BrokerEpoch;
    }

    /// <summary>Counts each request of a session as a repetition of the last fetch, which was at the end of the leader's log.</summary>
    public void BeginIdle(IIdleFetch fetch)
    {
        EndIdle();
        Idle = fetch;
    }

    /// <summary>Keeps the time of the session's last request, and ignores later ones.</summary>
    public void EndIdle()
    {
        if (Idle is null)
            return;
        long repeatedAtMs = Idle.RepeatedAtMs;
        caughtUpMs = Math.Max(caughtUpMs, repeatedAtMs);
        lastFetchMs = Math.Max(lastFetchMs, repeatedAtMs);
        Idle = null;
    }

    /// <summary>Called when the controller has removed the follower from the ISR. It is caught up again with its next fetches.</summary>
    public void Removed()
    {
        EndIdle();
        caughtUpMs = Never;
    }

    /// <summary>Returns whether the follower has all records, or had them within a time.</summary>
    public bool IsCaughtUp(Offset leaderEnd, long nowMs, long lagMs) => LogEnd == leaderEnd || nowMs - LastCaughtUpMs <= lagMs;
}
