using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Runtime;
using Moldau.Storage;

namespace Moldau.Broker.Replication;

/// <summary>Decides where a follower truncates its log.</summary>
internal static class Truncations
{
    /// <summary>
    /// Returns the offset from which on a log differs from its leader's. If this log does not know the epoch that the leader has named, it
    /// is cut to the end of its last earlier epoch, and the next fetch continues the search (KIP-279).
    /// </summary>
    /// <param name="log">The log of the follower.</param>
    /// <param name="epoch">The last epoch of the leader that is not above the follower's last epoch.</param>
    /// <param name="end">The end of that epoch in the leader's log.</param>
    public static Offset DivergenceFrom(PartitionLog log, LeaderEpoch epoch, Offset end)
    {
        if (log.EndOffsetForEpoch(epoch) is not { } own)
            return (Offset)Math.Min(log.LogEndOffset, end);
        long cut = Math.Min(log.LogEndOffset, own.StartOffset);
        return (Offset)(own.Epoch == epoch ? Math.Min(cut, end) : cut);
    }

    /// <summary>
    /// Returns where the last epoch of a log begins, if it alone is later than the leader's, earlier records precede it, and none of its own
    /// is known to be committed. Damage to the epoch of the last batch leaves that, and must not cost the whole log.
    /// </summary>
    public static Offset? UncommittedAfter(PartitionLog log, LeaderEpoch epoch, long highWatermark) =>
        log.Epochs is [.., var before, { StartOffset: var start }]
        && before.Epoch <= epoch
        && start >= highWatermark
        && start > log.LogStartOffset
            ? (Offset)start
            : null;

    /// <summary>
    /// Returns whether a log is too old to be continued from one that is compacted beyond its end. What follows it is newer than its records,
    /// and no cleaner removes a tombstone or marker within <c>delete.retention.ms</c>. Half of that is a margin for clocks that differ.
    /// </summary>
    public static bool MayMissDeletions(PartitionLog log, long nowMs) =>
        log.OffsetOfMaxTimestamp() is not { TimestampMs: >= 0 } newest
        || Math.Abs(nowMs - newest.TimestampMs) >= log.Config.DeleteRetentionMs / 2;

    /// <inheritdoc cref="MayMissDeletions"/>
    public static Task<bool> MayMissDeletionsAsync(PartitionLog log, IScheduler scheduler) =>
        scheduler.ComputeOn(log.Directory.Path, () => MayMissDeletions(log, scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds()));

    /// <summary>
    /// Returns the base offset of the first batch if it begins among damaged records at the end of a log. Those were other records than the
    /// leader's, and their epoch was lost with them.
    /// </summary>
    public static Offset? StartInDamagedEnd(ReadOnlyMemory<byte> records, PartitionLog log)
    {
        var batches = new RecordBatchEnumerator(records.Span);
        if (!batches.MoveNext() || batches.Current.BaseOffset >= log.LogEndOffset || !RecordBatch.IsValid(batches.CurrentBytes))
            return null;
        Offset start = batches.Current.BaseOffset;
        return log.Damage is [.., var last] && last.To >= log.LogEndOffset && last.From <= start ? start : null;
    }
}
