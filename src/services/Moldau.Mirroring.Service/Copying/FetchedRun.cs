using Moldau.Protocol.Batches;

namespace Moldau.Mirroring.Service.Copying;

/// <summary>Describes the whole batches that the source has returned for a partition.</summary>
/// <param name="Bytes">The batches.</param>
/// <param name="From">The base offset of the first; the fetch offset if there is none.</param>
/// <param name="To">The offset after the last.</param>
/// <param name="HasHoles">Whether an offset from the fetch offset on has no record.</param>
/// <param name="Epochs">The leader epochs, each with the end of the batch before it. The first has the fetch offset.</param>
internal sealed record FetchedRun(Memory<byte> Bytes, long From, long To, bool HasHoles, List<(int Epoch, long Offset)> Epochs)
{
    /// <summary>Reads the headers and verifies the checksums. What follows a bad batch is left out.</summary>
    /// <exception cref="RecordFormatException">The first batch is damaged, or has message format 0 or 1.</exception>
    public static FetchedRun Read(Memory<byte> records, long fetchOffset)
    {
        List<(int Epoch, long Offset)> epochs = [];
        (int first, int end, long from, long to, bool hasHoles) = (0, 0, fetchOffset, fetchOffset, false);
        var walk = new RecordBatchEnumerator(records.Span);
        while (epochs.Count == 0 ? walk.MoveNextOrThrow() : walk.MoveNext())
        {
            RecordBatchHeader batch = walk.Current;
            if (epochs.Count == 0 && batch.LastOffset < fetchOffset)
                continue;
            if (ObjectionTo(walk.CurrentBytes, epochs.Count == 0 ? 0 : to) is { } objection)
            {
                if (epochs.Count > 0)
                    break;
                throw new RecordFormatException(RecordFormatError.Batch, $"the source's batch at offset {batch.BaseOffset} {objection}");
            }

            if (epochs.Count == 0)
                (first, from) = (walk.Position, batch.BaseOffset);
            if (epochs.Count == 0 || epochs[^1].Epoch != batch.LeaderEpoch)
                epochs.Add((batch.LeaderEpoch, to));
            hasHoles |= batch.BaseOffset > to || batch.Count <= batch.LastOffsetDelta;
            (to, end) = (batch.LastOffset + 1, walk.Position + batch.SizeInBytes);
        }

        return new FetchedRun(records[first..end], from, to, hasHoles, epochs);
    }

    private static string? ObjectionTo(ReadOnlySpan<byte> bytes, long earliest)
    {
        var batch = new RecordBatchHeader(bytes);
        return batch.IsLegacy ? $"has message format {batch.Magic}, and a mirror copies only format 2"
            : !RecordBatch.IsValid(bytes) ? "has a wrong checksum"
            : batch.BaseOffset < earliest || batch.LastOffsetDelta is < 0 or int.MaxValue ? "has offsets that do not rise"
            : null;
    }
}
