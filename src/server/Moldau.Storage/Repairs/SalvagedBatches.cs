using System.Buffers.Binary;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage.Integrity;

namespace Moldau.Storage.Repairs;

/// <summary>
/// Finds batches among the bytes of a damaged range: the first one if only fields outside its checksum are wrong, and intact ones that the
/// validator did not trust between two damaged places. The page cache may also still have what the disk has lost. Blocking.
/// </summary>
/// <param name="file">The segment, on the disk or downloaded. It may end before the range does.</param>
/// <param name="range">The range.</param>
/// <param name="epoch">The leader epoch that the first batch gets; <see cref="LeaderEpoch.None"/> if it keeps its own.</param>
/// <param name="mayBeCompacted">Returns whether the offsets of the range may have gaps.</param>
public sealed class SalvagedBatches(IRegionFile file, DamagedRange range, LeaderEpoch epoch, Func<bool> mayBeCompacted)
{
    // The end of the last batch that was taken. Only a batch that begins there may follow a gap.
    private int position = range.Position;

    /// <summary>Sets the length and the magic of a batch, which its checksum does not cover.</summary>
    public static void RestoreFraming(Span<byte> batch)
    {
        BinaryPrimitives.WriteInt32BigEndian(batch[RecordBatchLayout.Length..], batch.Length - RecordBatchLayout.LogOverhead);
        batch[RecordBatchLayout.Magic] = 2;
    }

    /// <summary>Returns the batch that follows an offset; null if there is none.</summary>
    /// <param name="next">The offset after the last batch.</param>
    /// <param name="wanted">The first offset that is needed, which is later if the log starts there.</param>
    public byte[]? Take(long next, long wanted)
    {
        if (next == range.From && position == range.Position && RestoreFirst() is { } restored)
        {
            position += restored.Length;
            return restored;
        }

        if (Find(wanted) is not { } batch || (batch.BaseOffset > wanted && batch.Position != position))
            return null;
        position = batch.End;
        return Read(batch.Position, batch.Size);
    }

    /// <summary>Returns the offset after the first batch as it is stored, or the start of the range if it has no header.</summary>
    public long EndOfFirst() => ReadFirstHeader() is { } head ? new RecordBatchHeader(head).LastOffset + 1 : range.From;

    /// <summary>
    /// Returns the first two batches of the range, whose offsets overlap, if another copy has the second at a higher offset; otherwise none.
    /// </summary>
    /// <param name="other">Batches of that copy at or after <see cref="EndOfFirst"/>, which may include some that were compacted here.</param>
    public byte[][] Place(ReadOnlySpan<byte> other)
    {
        using var reader = new BatchReader(file, range.EndPosition, Limits.WalkWindowBytes);
        if (position != range.Position || !reader.TryRead(position, out PlacedBatch first))
            return [];
        if (!reader.TryRead(first.End, out PlacedBatch moved) || moved.IsLegacy)
            return [];
        byte[] second = Read(moved.Position, moved.Size)!;
        for (var walk = new RecordBatchEnumerator(other); walk.MoveNext() && walk.Current.BaseOffset < range.To; )
        {
            RecordBatch.SetBaseOffset(second, walk.Current.BaseOffset);
            if (walk.Current.BaseOffset <= Math.Max(first.LastOffset, moved.BaseOffset) || !walk.CurrentBytes.SequenceEqual(second))
                continue;
            position = moved.End;
            return [Read(first.Position, first.Size)!, second];
        }

        return [];
    }

    /// <summary>Passes over the first batch if another copy has it at another offset. That clears the batches that it has overlapped.</summary>
    public void PassIfMoved(in RecordBatchHeader other)
    {
        if (position == range.Position && ReadFirstHeader() is { } head && new RecordBatchHeader(head) is var own && own.Crc == other.Crc)
            position += own.BaseOffset == other.BaseOffset ? 0 : other.SizeInBytes;
    }

    /// <summary>Returns the base offset of the first intact batch after an offset, or the end of the range.</summary>
    public long NextAfter(long offset) => Find(offset + 1) is { } batch ? Math.Max(offset + 1, batch.BaseOffset) : range.To;

    /// <summary>Returns whether an intact batch ends at or after an offset.</summary>
    public bool HasIntact(long offset) => Find(offset) is not null;

    /// <summary>Returns whether the header at a position of the range has a checksum.</summary>
    public bool StatesChecksumAt(int at, uint crc) =>
        Read(range.Position + at, RecordBatchLayout.HeaderBytes) is { } head && new RecordBatchHeader(head).Crc == crc;

    /// <summary>Returns the header of the first batch as it is stored; null if the range is shorter.</summary>
    public byte[]? ReadFirstHeader() => Read(range.Position, RecordBatchLayout.HeaderBytes);

    private byte[]? RestoreFirst()
    {
        if (range.Kind == DamageKind.Foreign || ReadFirstHeader() is not { } head)
            return null;
        long stated = RecordBatchLayout.LogOverhead + (long)BinaryPrimitives.ReadInt32BigEndian(head.AsSpan(RecordBatchLayout.Length));
        long[] sizes = [stated, range.EndPosition - position, (Find(range.From + 1)?.Position ?? 0) - position];
        return sizes.Distinct().Select(RestoreFirst).FirstOrDefault(static batch => batch is not null);
    }

    private byte[]? RestoreFirst(long size)
    {
        if (size is < RecordBatchLayout.HeaderBytes or > Limits.WholeBatchBytesMax || Read(position, (int)size) is not { } batch)
            return null;
        RestoreFraming(batch);
        if (!RecordBatch.IsValid(batch))
            return null;
        // The base offset may be damaged too. One beyond the range would pass for a gap of compaction.
        if (range.Kind is DamageKind.Offsets or DamageKind.Header or DamageKind.Checksum && BelongsAtStart(new RecordBatchHeader(batch)))
            RecordBatch.SetBaseOffset(batch, (Offset)range.From);
        else if (range.Kind == DamageKind.Offsets || new RecordBatchHeader(batch).LastOffset >= range.To)
            return null;
        if (epoch.Value >= 0)
            RecordBatch.SetLeaderEpoch(batch, epoch);
        return batch;
    }

    // The batch may be the first one of a block that was meant for another segment. Its own successor continues the right offsets. In a
    // compacted log, its place is known only if it fills the range.
    private bool BelongsAtStart(in RecordBatchHeader batch)
    {
        (long next, int end) = (range.From + batch.LastOffsetDelta + 1, position + batch.SizeInBytes);
        if (next != range.To && mayBeCompacted())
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

    private byte[]? Read(int from, int bytes) =>
        bytes <= range.EndPosition - from && file.Read(from + (long)bytes - 1, stackalloc byte[1]) > 0
            ? new FileRegion(file, from, bytes).ReadAll()
            : null;
}
