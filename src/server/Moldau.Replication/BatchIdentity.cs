using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Replication;

/// <summary>Specifies what another replica has shown of its history.</summary>
public enum HistoryVerdict
{
    /// <summary>The logs are the same, as far as their offsets and leader epochs are.</summary>
    Same,

    /// <summary>The logs differ, and their offsets and leader epochs may not show it.</summary>
    Other,

    /// <summary>The replica has nothing to compare.</summary>
    Unknown,

    /// <summary>The replica has to be asked again.</summary>
    Again,
}

/// <summary>
/// Identifies the records of a batch. Offset and leader epoch do not: nodes that were put back to an earlier time use both again, for
/// another history (docs/design/damage.md#two-histories).
/// </summary>
/// <param name="LastOffset">The last offset.</param>
/// <param name="Epoch">The leader epoch.</param>
/// <param name="Crc">The checksum, which covers neither the offsets nor the epoch.</param>
/// <param name="Bytes">The size.</param>
public readonly record struct BatchIdentity(Offset LastOffset, LeaderEpoch Epoch, uint Crc, int Bytes)
{
    /// <summary>
    /// Returns that of the first batch. Returns null if there is none, or if it may differ between replicas of one history: it is damaged,
    /// stands for a gap or a marker within one, has been compacted, or has a format without leader epochs.
    /// </summary>
    public static BatchIdentity? Of(ReadOnlySpan<byte> records)
    {
        var batches = new RecordBatchEnumerator(records);
        if (!batches.MoveNext() || !RecordBatch.IsValid(batches.CurrentBytes))
            return null;
        RecordBatchHeader batch = batches.Current;
        return batch.Count > batch.LastOffsetDelta && batch is { DeleteHorizonMs: null } and not { IsControl: true, MaxTimestamp: < 0 }
            ? new BatchIdentity(batch.LastOffset, batch.LeaderEpoch, batch.Crc, batch.SizeInBytes)
            : null;
    }

    /// <summary>Returns whether the first batches of some replicas could be of one history, and are of one epoch.</summary>
    public static bool Agree(IReadOnlyList<ReadOnlyMemory<byte>> firsts) =>
        firsts.DistinctBy(static each => new RecordBatchHeader(each.Span).LeaderEpoch).Count() == 1
        && firsts
            .Where(static each => Of(each.Span) is not null)
            .GroupBy(static each => new RecordBatchHeader(each.Span).BaseOffset)
            .All(static alike => alike.DistinctBy(static each => Of(each.Span)).Count() == 1);

    /// <summary>Orders the first batches of replicas: those with records before gaps, then the earliest, then whole ones.</summary>
    public static (bool, long, bool) RankOf(ReadOnlySpan<byte> records) =>
        (new RecordBatchHeader(records).Count == 0, new RecordBatchHeader(records).BaseOffset, Of(records) is null);

    /// <summary>Judges the batches from <see cref="LastOffset"/> on of a replica in which <see cref="Epoch"/> does not end earlier.</summary>
    public HistoryVerdict Judge(ReadOnlySpan<byte> records) =>
        Of(records) is not { } other || new RecordBatchHeader(records).BaseOffset > LastOffset ? HistoryVerdict.Unknown
        : other.Crc == Crc || other.Epoch > Epoch ? HistoryVerdict.Same
        : HistoryVerdict.Other;
}
