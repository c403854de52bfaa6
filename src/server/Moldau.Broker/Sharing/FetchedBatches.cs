using Moldau.Coordinators.Sharing;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Broker.Sharing;

/// <summary>
/// Represents the batches of a read: their headers are looked at, and everything else stays in the file until it is sent.
/// </summary>
internal sealed class FetchedBatches
{
    private readonly List<(LogBatch Batch, int Position, int Bytes)> batches = [];
    private readonly RecordBytes records;

    private FetchedBatches(RecordBytes records) => this.records = records;

    /// <summary>Gets the batches in order.</summary>
    public IEnumerable<LogBatch> All => batches.Select(static entry => entry.Batch);

    /// <summary>
    /// Reads the headers; null if they are not in the page cache and the read must not wait for the disk, or if aborted transactions cannot be
    /// looked up.
    /// </summary>
    /// <param name="records">The result of the read. The last batch may be incomplete, and is left out then.</param>
    /// <param name="from">The offset that was read from.</param>
    /// <param name="last">The last offset that is needed.</param>
    /// <param name="aborted">The aborted transactions in the read; null if the group gets their records.</param>
    /// <param name="mayBlock">Whether the read may wait for the disk.</param>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public static FetchedBatches? Read(RecordBytes records, long from, long last, AbortedBatches? aborted, bool mayBlock)
    {
        var found = new FetchedBatches(records);
        Span<byte> bytes = stackalloc byte[RecordBatchLayout.HeaderBytes];
        for (int position = 0; position + RecordBatchLayout.BytesToMagic <= records.Length && from <= last; )
        {
            Span<byte> available = bytes[..Math.Min(bytes.Length, records.Length - position)];
            if (!TryRead(records, position, available, mayBlock))
                return null;
            var header = new RecordBatchHeader(available);
            int size = header.SizeInBytes;
            if (size > records.Length - position)
                break;
            // In the old formats a batch has the offset of its last record only.
            long first = header.IsLegacy ? Math.Min(from, header.LastOffset) : header.BaseOffset;
            // An empty batch can span 2^31 offsets, which a member would have to acknowledge one by one.
            bool? isPassed =
                header.IsControl || header.Count == 0 ? true
                : aborted is null || !header.IsTransactional ? false
                : aborted.Contains(header.ProducerId, first);
            if (isPassed is null)
                return null;
            var batch = new LogBatch(first, header.LastOffset, !isPassed.Value);
            found.batches.Add((batch, position, size));
            // The member gets as many records from behind this batch.
            if (!batch.IsDelivered)
                last += batch.Last - batch.First + 1;
            from = batch.Last + 1;
            position += size;
        }

        return found;
    }

    /// <summary>Returns the part of the read with certain records, as a region of the same file.</summary>
    public RecordBytes Between(long first, long last)
    {
        int begin = batches.FindIndex(entry => entry.Batch.Last >= first),
            end = batches.FindLastIndex(entry => entry.Batch.First <= last);
        int position = batches[begin].Position,
            length = batches[end].Position + batches[end].Bytes - position;
        return records.Region is { } region
            ? new RecordBytes(region with { Position = region.Position + position, Length = length })
            : new RecordBytes(records.Memory.Slice(position, length));
    }

    private static bool TryRead(RecordBytes records, int position, Span<byte> target, bool mayBlock)
    {
        if (records.Region is not { } region)
        {
            records.Memory.Span.Slice(position, target.Length).CopyTo(target);
            return true;
        }

        int read = mayBlock
            ? region.File.Read(region.Position + position, target)
            : region.File.ReadCached(region.Position + position, target);
        if (read == -1)
            return false;
        return read == target.Length ? true : throw new EndOfStreamException("the file ends within the header of a batch");
    }
}
