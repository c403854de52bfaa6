namespace Moldau.Broker.Quorum.Snapshots;

/// <summary>Specifies why a snapshot is due.</summary>
public enum SnapshotReason
{
    /// <summary>No snapshot is due.</summary>
    None,

    /// <summary><c>metadata.log.max.record.bytes.between.snapshots</c> have been committed.</summary>
    MaxBytesExceeded,

    /// <summary><c>metadata.log.max.snapshot.interval.ms</c> have passed since the first new record.</summary>
    MaxIntervalElapsed,
}

/// <summary>
/// Determines when the next snapshot is due: after a number of committed bytes, or after a time if anything has been committed. Not
/// thread-safe.
/// </summary>
/// <param name="maxBytes"><c>metadata.log.max.record.bytes.between.snapshots</c>, in bytes. Kafka's default is 20 MiB.</param>
/// <param name="maxIntervalMs"><c>metadata.log.max.snapshot.interval.ms</c>; 0 for no time limit. Kafka's default is one hour.</param>
public sealed class SnapshotPolicy(long maxBytes, long maxIntervalMs)
{
    private long bytes;
    private long sinceMs = -1;

    /// <summary>Gets the end of the interval; <see cref="long.MaxValue"/> if there are no new records or no time limit.</summary>
    public long DeadlineMs => sinceMs < 0 || maxIntervalMs == 0 ? long.MaxValue : sinceMs + maxIntervalMs;

    /// <summary>Counts a committed batch.</summary>
    public void Committed(CommittedBatch batch, long nowMs)
    {
        if (batch.Records.Count == 0)
            return;
        bytes += batch.SizeInBytes;
        if (sinceMs < 0)
            sinceMs = nowMs;
    }

    /// <summary>Returns whether, and why, a snapshot is due.</summary>
    public SnapshotReason Due(long nowMs) =>
        bytes >= maxBytes ? SnapshotReason.MaxBytesExceeded
        : nowMs >= DeadlineMs ? SnapshotReason.MaxIntervalElapsed
        : SnapshotReason.None;

    /// <summary>Starts the count again after a snapshot has been started or loaded.</summary>
    public void Taken()
    {
        bytes = 0;
        sinceMs = -1;
    }
}
