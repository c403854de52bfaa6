namespace Moldau.Raft.Roles;

/// <summary>The progress of a replica as known to the leader.</summary>
internal sealed class ReplicaProgress(ReplicaKey key)
{
    /// <summary>
    /// Gets the replica that has fetched last. If a voter set has no directory ids, it may change: the node has another disk.
    /// </summary>
    public ReplicaKey Key { get; private set; } = key;

    /// <summary>Gets the durable end of its log; -1 before its first fetch in this epoch.</summary>
    public long EndOffset { get; private set; } = -1;

    /// <summary>Gets the time of its last fetch; -1 for none.</summary>
    public long LastFetchMs { get; private set; } = -1;

    /// <summary>Gets the last time at which it had all records of the leader; -1 for never.</summary>
    public long LastCaughtUpMs { get; private set; } = -1;

    private long leaderEndAtLastFetch = -1;

    /// <summary>Advances the progress of the leader itself.</summary>
    public void Advance(long endOffset) => EndOffset = Math.Max(EndOffset, endOffset);

    /// <summary>Called for a fetch from <paramref name="fetchOffset"/>. Everything below is durable on the replica.</summary>
    public void Fetched(ReplicaKey fetcher, long fetchOffset, long leaderEnd, long nowMs)
    {
        // A replica that has reached the leader's log end of its previous fetch was caught up at that time. Kafka measures the lag of the
        // ISR in the same way.
        if (fetchOffset >= leaderEnd)
            LastCaughtUpMs = Math.Max(LastCaughtUpMs, nowMs);
        else if (LastFetchMs >= 0 && fetchOffset >= leaderEndAtLastFetch)
            LastCaughtUpMs = Math.Max(LastCaughtUpMs, LastFetchMs);
        LastFetchMs = Math.Max(LastFetchMs, nowMs);
        leaderEndAtLastFetch = leaderEnd;
        Key = fetcher;
        EndOffset = fetchOffset;
    }

    /// <summary>
    /// Called when a fetch shows that the replica's log is not a prefix of the leader's. What it acknowledged before in this epoch is lost.
    /// </summary>
    public void Lost() => (EndOffset, LastCaughtUpMs, leaderEndAtLastFetch) = (-1, -1, long.MaxValue);
}
