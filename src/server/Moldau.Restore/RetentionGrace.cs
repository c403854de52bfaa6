using System.Globalization;
using Moldau.Broker.Backups.Restoring;
using Moldau.Metadata.Configuration;
using Moldau.Storage;
using Moldau.Storage.Tiers;

namespace Moldau.Restore;

/// <summary>Keeps retention from deleting restored records before anybody has seen them.</summary>
internal static class RetentionGrace
{
    private const long GraceMs = 3_600_000;

    /// <summary>
    /// Returns the time by which retention judges the oldest segment of a filled log; null if it has no records. Blocking.
    /// </summary>
    public static long? OldestMs(LogSource source, PartitionLog log) =>
        source.Remote is [var first, ..] ? first.Segment.MaxTimestampMs
        : log.LogStartOffset < log.LogEndOffset ? new LocalPart(log).LargestTimestampMs(log.LogStartOffset)
        : null;

    /// <summary>
    /// Returns a <c>retention.ms</c> that keeps all records for another hour; null if the topic needs none. One whose oldest records are
    /// only a tenth older than its retention loses them as it would have anyway.
    /// </summary>
    public static KeyValuePair<string, string>? Raise(long retentionMs, long? oldestMs, long nowMs) =>
        retentionMs >= 0 && nowMs - oldestMs is { } ageMs && ageMs - retentionMs > retentionMs / 10
            ? new(TopicKeys.RetentionMs.Name, (ageMs + GraceMs).ToString(CultureInfo.InvariantCulture))
            : null;
}
