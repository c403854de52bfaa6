using Moldau.Protocol;
using Moldau.Storage.Logs;

namespace Moldau.Storage;

/// <summary>Searches logs by timestamp (ListOffsets). Blocking: reads files.</summary>
public static class LogSearches
{
    /// <summary>
    /// Returns the first record at or after a timestamp; null when there is none, or with an error when the log cannot be read.
    /// </summary>
    public static TimestampedOffset? OffsetForTimestamp(this PartitionLog log, long timestampMs, out ErrorCode error) =>
        GuardedReads.Run<TimestampedOffset?>(log, state => OffsetSearch.AtOrAfter(state, timestampMs), null, out error);

    /// <summary>
    /// Returns the first record with the largest timestamp; null when the log has none, or with an error when it cannot be read.
    /// </summary>
    public static TimestampedOffset? OffsetOfMaxTimestamp(this PartitionLog log, out ErrorCode error) =>
        GuardedReads.Run<TimestampedOffset?>(log, static state => LargestTimestamp.Find(state), null, out error);

    /// <summary>Returns the first record with the largest timestamp; null when none is found.</summary>
    public static TimestampedOffset? OffsetOfMaxTimestamp(this PartitionLog log) => log.OffsetOfMaxTimestamp(out _);

    /// <summary>
    /// Returns the time of the first record between two offsets, as its batch tells: -1 if it has none. Null when there are only control
    /// records, or with an error when the log cannot be read.
    /// Usually reads one batch header.
    /// </summary>
    public static long? TimestampAt(this PartitionLog log, Offset offset, Offset end, out ErrorCode error) =>
        GuardedReads.Run<long?>(log, state => OffsetSearch.TimestampAt(state, offset, end), null, out error);
}
