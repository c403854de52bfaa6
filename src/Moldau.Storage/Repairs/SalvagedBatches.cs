using System.Buffers.Binary;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage.Files;
using Moldau.Storage.Integrity;
using Moldau.Storage.Logs;
using Moldau.Storage.Manifests;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Repairs;

/// <summary>
/// Finds batches among the bytes of a damaged range: the first one if only fields outside its checksum are wrong, and intact ones that the
/// validator did not trust between two damaged places. The page cache may also still have what the disk has lost. Blocking.
/// </summary>
internal sealed class SalvagedBatches(LogState log, LogSegment segment, DamagedRange range)
{
    // The end of the last batch that was taken. Only a batch that begins there may follow a gap.
    private int position = range.Position;

    /// <summary>Returns the batch that follows an offset; null if there is none.</summary>
    /// <param name="next">The offset after the last batch.</param>
    /// <param name="wanted">The first offset that is needed, which is later if the log starts there.</param>
    public byte[]? Take(long next, long wanted)
    {
        if (next == range.From && position == range.Position && Mend() is { } mended)
        {
            position += mended.Length;
            return mended;
        }

        if (Find(wanted) is not { } batch || (batch.BaseOffset > wanted && batch.Position != position))
            return null;
        position = batch.End;
        return Read(batch.Position, batch.Size);
    }

    /// <summary>Returns the base offset of the first intact batch after an offset, or the end of the range.</summary>
    public long NextAfter(long offset) => Find(offset + 1) is { } batch ? Math.Max(offset + 1, batch.BaseOffset) : range.To;

    /// <summary>Returns whether an intact batch ends at or after an offset.</summary>
    public bool HasIntact(long offset) => Find(offset) is not null;

    /// <summary>Returns whether the range is a batch that only contradicts the table of epochs, and equals another one, as far as is known.</summary>
    public bool Has(in RecordBatchHeader other) =>
        range.Kind == DamageKind.Epoch
        && Read(range.Position, RecordBatchLayout.HeaderBytes) is { } head
        && new RecordBatchHeader(head) is var own
        && own.Crc == other.Crc
        && (
            own.LeaderEpoch == other.LeaderEpoch
            || (other.LeaderEpoch > log.Epochs.EpochAt(range.From) && log.Damage.MayLackEpochAt(range.From))
        );

    private byte[]? Mend()
    {
        if (range.Kind == DamageKind.Foreign || Read(position, RecordBatchLayout.HeaderBytes) is not { } head)
            return null;
        long stated = RecordBatchLayout.LogOverhead + (long)BinaryPrimitives.ReadInt32BigEndian(head.AsSpan(RecordBatchLayout.Length));
        long[] sizes = [stated, range.EndPosition - position, (Find(range.From + 1)?.Position ?? 0) - position];
        return sizes.Distinct().Select(Mend).FirstOrDefault(static batch => batch is not null);
    }

    private byte[]? Mend(long size)
    {
        if (size is < RecordBatchLayout.HeaderBytes or > Limits.WholeBatchBytesMax || Read(position, (int)size) is not { } batch)
            return null;
        BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(RecordBatchLayout.Length), batch.Length - RecordBatchLayout.LogOverhead);
        batch[RecordBatchLayout.Magic] = 2;
        if (!RecordBatch.IsValid(batch))
            return null;
        if (range.Kind == DamageKind.Offsets)
        {
            if (!BelongsAtStart(new RecordBatchHeader(batch)))
                return null;
            RecordBatch.SetBaseOffset(batch, (Offset)range.From);
        }

        if (log.Epochs.EpochAt(range.From) is { Value: >= 0 } epoch && range.Kind == DamageKind.Epoch)
            RecordBatch.SetLeaderEpoch(batch, epoch);
        return batch;
    }

    // The batch may be the first one of a block that was meant for another segment. Its own successor continues the right offsets. In a
    // compacted log, its place is known only if it fills the range.
    private bool BelongsAtStart(in RecordBatchHeader batch)
    {
        (long next, int end) = (range.From + batch.LastOffsetDelta + 1, position + batch.SizeInBytes);
        if (next != range.To && Adoption.MayBeCompacted(log, range.From))
            return false;
        return end == range.EndPosition
            ? next == range.To
            : Read(end, sizeof(long)) is { } after && BinaryPrimitives.ReadInt64BigEndian(after) == next;
    }

    // Returns the first intact batch that ends at or after an offset. None is trusted after one whose offsets are out of order.
    private PlacedBatch? Find(long offset)
    {
        if (range.Kind == DamageKind.Foreign || (range.Kind == DamageKind.Offsets && position == range.Position))
            return null;
        OpenFile file = segment.Log.Acquire();
        try
        {
            using var reader = new BatchReader(file, range.EndPosition, Limits.WalkWindowBytes);
            for (int at = position; (at = reader.Search(at, range.From, range.To - 1)) >= 0; )
            {
                bool isIntact = reader.TryRead(at, out PlacedBatch batch);
                if (isIntact && batch.LastOffset >= offset && batch.LastOffset < range.To)
                    return batch;
                at += isIntact ? batch.Size : 1;
            }

            return null;
        }
        finally
        {
            file.Release();
        }
    }

    private byte[]? Read(int from, int bytes)
    {
        if (bytes > range.EndPosition - from)
            return null;
        OpenFile file = segment.Log.Acquire();
        try
        {
            return from + (long)bytes <= file.File.Length ? new FileRegion(file, from, bytes).ReadAll() : null;
        }
        finally
        {
            file.Release();
        }
    }
}
