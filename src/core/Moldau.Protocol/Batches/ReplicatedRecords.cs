namespace Moldau.Protocol.Batches;

/// <summary>
/// Summary of the records in a leader's Fetch response, for a follower: complete batches with correct checksums and ascending offsets,
/// which are written unchanged.
/// A truncated last batch, cut by the size limit of the response, is omitted.
/// </summary>
/// <param name="ValidBytes">Total size of the complete batches.</param>
/// <param name="BatchCount">Number of complete batches. If it is 0, the other properties have no meaning.</param>
/// <param name="FirstOffset">Base offset of the first batch.</param>
/// <param name="LastOffset">Last offset of the last batch.</param>
/// <param name="LastLeaderEpoch">Leader epoch of the last batch.</param>
/// <param name="MaxTimestampMs">Maximum timestamp in ms.</param>
/// <param name="LastOffsetOfMaxTimestamp">Last offset of the first batch with the maximum timestamp.</param>
public readonly record struct ReplicatedRecords(
    int ValidBytes,
    int BatchCount,
    Offset FirstOffset,
    Offset LastOffset,
    LeaderEpoch LastLeaderEpoch,
    long MaxTimestampMs,
    Offset LastOffsetOfMaxTimestamp
)
{
    /// <summary>Reads fetched records without allocation.</summary>
    /// <param name="records">The records.</param>
    /// <param name="leaderEpoch">The leader epoch of the fetch. The first batch of a later epoch ends the records. By default, the epoch is
    /// not checked.</param>
    /// <exception cref="RecordFormatException">A batch is corrupt, or the offsets are not ascending.</exception>
    public static ReplicatedRecords Scan(ReadOnlySpan<byte> records, int leaderEpoch = int.MaxValue)
    {
        ReplicatedRecords found = new(0, 0, Offset.None, Offset.None, LeaderEpoch.None, -1, Offset.None);
        RecordBatchEnumerator batches = new(records);
        while (batches.MoveNextOrThrow() && batches.Current.LeaderEpoch <= leaderEpoch)
        {
            RecordBatch.EnsureValid(batches.CurrentBytes);
            found = found.With(batches.Current, batches.Position);
        }

        return found;
    }

    private ReplicatedRecords With(RecordBatchHeader header, int position)
    {
        if (BatchCount > 0 && header.BaseOffset.Value <= LastOffset.Value)
            throw new RecordFormatException(
                RecordFormatError.Batch,
                $"a batch at offset {header.BaseOffset} follows one that ends at {LastOffset}"
            );
        if (header.LastOffset.Value < header.BaseOffset.Value)
            throw new RecordFormatException(
                RecordFormatError.Batch,
                $"the batch at offset {header.BaseOffset} ends at {header.LastOffset}"
            );
        bool later = header.MaxTimestamp > MaxTimestampMs;
        return new(
            position + header.SizeInBytes,
            BatchCount + 1,
            BatchCount == 0 ? header.BaseOffset : FirstOffset,
            header.LastOffset,
            header.LeaderEpoch,
            later ? header.MaxTimestamp : MaxTimestampMs,
            later ? header.LastOffset : LastOffsetOfMaxTimestamp
        );
    }
}
