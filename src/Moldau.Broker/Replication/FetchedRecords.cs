using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage;

namespace Moldau.Broker.Replication;

/// <summary>Decides what a follower appends and truncates. Reads the headers of batches, not their records.</summary>
internal static class FetchedRecords
{
    /// <summary>
    /// Returns where an empty log has to start so that the first batch can be appended; null if it can be appended as it is. The start of
    /// the leader's log may lie within a batch, after DeleteRecords, and the leader then sends the whole batch.
    /// </summary>
    public static Offset? StartWithin(ReadOnlyMemory<byte> records, Offset logStart, Offset logEnd)
    {
        var batches = new RecordBatchEnumerator(records.Span);
        if (logStart != logEnd || !batches.MoveNext())
            return null;
        RecordBatchHeader first = batches.Current;
        return first.BaseOffset < logEnd && first.LastOffset >= logEnd ? first.BaseOffset : null;
    }

    /// <summary>
    /// Returns the offset from which on a log differs from its leader's. If this log does not know the epoch that the leader has named, it
    /// is cut to the end of its last earlier epoch, and the next fetch continues the search (KIP-279).
    /// </summary>
    /// <param name="log">The log of the follower.</param>
    /// <param name="epoch">The last epoch of the leader that is not above the follower's last epoch.</param>
    /// <param name="end">The end of that epoch in the leader's log.</param>
    public static Offset DivergenceFrom(PartitionLog log, LeaderEpoch epoch, Offset end)
    {
        Offset cut = log.LogEndOffset;
        if (log.EndOffsetForEpoch(epoch) is not { } own)
            return Min(cut, end);
        cut = Min(cut, (Offset)own.StartOffset);
        return own.Epoch == epoch ? Min(cut, end) : cut;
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
    /// Returns whether compaction has removed records from the batches that follow the end of a log, or before them. The header of a
    /// damaged batch is no evidence.
    /// </summary>
    /// <param name="records">The batches.</param>
    /// <param name="logEnd">The end of the log.</param>
    /// <param name="isCompacted">Whether the topic is compacted. Decides for message formats 0 and 1, whose headers do not tell.</param>
    public static bool HaveGap(ReadOnlyMemory<byte> records, Offset logEnd, bool isCompacted)
    {
        long next = logEnd;
        var batches = new RecordBatchEnumerator(records.Span);
        while (batches.MoveNext())
        {
            RecordBatchHeader batch = batches.Current;
            if (batch.Count is { } count ? batch.BaseOffset > next || count <= batch.LastOffsetDelta : isCompacted)
                return RecordBatch.IsValid(batches.CurrentBytes);
            next = batch.LastOffset + 1;
        }

        return false;
    }

    /// <summary>Returns whether the first batch belongs to a later epoch than that of the leader.</summary>
    public static bool BeginAfter(ReadOnlyMemory<byte> records, LeaderEpoch leaderEpoch)
    {
        var batches = new RecordBatchEnumerator(records.Span);
        return batches.MoveNext() && batches.Current.LeaderEpoch > leaderEpoch;
    }

    /// <summary>Returns a copy of the records in which no batch belongs to a later epoch than that of the leader.</summary>
    public static ReadOnlyMemory<byte> InEpoch(ReadOnlyMemory<byte> records, LeaderEpoch leaderEpoch)
    {
        byte[] copy = records.ToArray();
        var batches = new RecordBatchEnumerator(copy);
        while (batches.MoveNext())
            if (batches.Current.LeaderEpoch > leaderEpoch)
                RecordBatch.SetLeaderEpoch(copy.AsSpan(batches.Position, batches.CurrentBytes.Length), leaderEpoch);
        return copy;
    }

    private static Offset Min(Offset one, Offset other) => one < other ? one : other;

    /// <summary>
    /// Returns the size of the batches whose offsets and epochs can be believed, which their checksums do not cover. A gap is confirmed by
    /// the batch after the one that follows it. An epoch that falls casts doubt on all batches.
    /// </summary>
    public static int PlausibleBytes(ReadOnlyMemory<byte> records, Offset logEnd, LeaderEpoch latestEpoch)
    {
        (long next, int plausible) = (logEnd, records.Length);
        var batches = new RecordBatchEnumerator(records.Span);
        while (batches.MoveNext())
        {
            RecordBatchHeader batch = batches.Current;
            if (batch.IsLegacy)
                return records.Length;
            if (batch.LeaderEpoch < latestEpoch)
                return 0;
            plausible = batch.BaseOffset > next ? batches.Position : records.Length;
            (next, latestEpoch) = (batch.LastOffset + 1, batch.LeaderEpoch);
        }

        return plausible;
    }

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
