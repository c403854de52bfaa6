namespace Moldau.Broker.Quorum.Snapshots;

/// <summary>
/// Determines which snapshots to delete, with the log before them: the oldest ones while the total size exceeds
/// <c>metadata.max.retention.bytes</c>, or while they are older than <c>metadata.max.retention.ms</c>. The latest snapshot is always kept.
/// </summary>
/// <param name="MaxBytes"><c>metadata.max.retention.bytes</c>; negative for no limit. Kafka's default is 100 MiB.</param>
/// <param name="MaxAgeMs"><c>metadata.max.retention.ms</c>; negative for no limit. Kafka's default is 7 days.</param>
public readonly record struct MetadataRetention(long MaxBytes, long MaxAgeMs)
{
    /// <summary>Returns the oldest snapshot to keep; null if nothing can be deleted.</summary>
    /// <param name="snapshots">The snapshots, oldest first.</param>
    /// <param name="logBytes">The size of the log's segments.</param>
    /// <param name="nowMs">The current time.</param>
    public SnapshotInfo? KeepFrom(IReadOnlyList<SnapshotInfo> snapshots, long logBytes, long nowMs)
    {
        long bytes = logBytes + snapshots.Sum(static snapshot => snapshot.SizeInBytes);
        SnapshotInfo? keep = null;
        for (int i = 0; i + 1 < snapshots.Count; i++)
        {
            bool isTooMuch = MaxBytes >= 0 && bytes > MaxBytes;
            bool isTooOld = MaxAgeMs >= 0 && nowMs - snapshots[i].LastContainedLogTimestampMs > MaxAgeMs;
            if (!isTooMuch && !isTooOld)
                break;
            bytes -= snapshots[i].SizeInBytes;
            keep = snapshots[i + 1];
        }

        return keep;
    }
}
