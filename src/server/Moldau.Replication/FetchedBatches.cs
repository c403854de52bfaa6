using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Replication;

/// <summary>Decides what a follower appends. Reads the headers of batches, not their records.</summary>
public static class FetchedBatches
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

    /// <summary>Returns whether a batch belongs to another epoch than that of the leader.</summary>
    public static bool HaveOtherEpoch(ReadOnlyMemory<byte> records, LeaderEpoch leaderEpoch)
    {
        for (var batches = new RecordBatchEnumerator(records.Span); batches.MoveNext(); )
            if (batches.Current.LeaderEpoch != leaderEpoch)
                return true;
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

    /// <summary>Returns the batches up to the first that reaches an offset.</summary>
    public static ReadOnlyMemory<byte> Through(ReadOnlyMemory<byte> records, long offset)
    {
        int bytes = 0;
        for (var batches = new RecordBatchEnumerator(records.Span); batches.MoveNext(); )
        {
            bytes += batches.CurrentBytes.Length;
            if (batches.Current.LastOffset >= offset)
                return records[..bytes];
        }

        return records;
    }
}
