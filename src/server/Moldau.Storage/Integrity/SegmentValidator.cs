using System.Buffers.Binary;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage.Epochs;

namespace Moldau.Storage.Integrity;

/// <summary>
/// Validates a file of batches, and is the only code that decides whether stored batches are intact. Each step yields an intact batch or
/// a damaged range. Length, magic and content are covered by the checksum; base offset and leader epoch are not, and are compared with
/// the neighbours. Blocking. Memory is bounded whatever the file contains.
/// </summary>
/// <remarks>
/// A gap of offsets is no damage here, because any log may have been compacted once. A wrong base offset is found all the same: it makes
/// the batch overlap a neighbour or leave the bounds. The caller judges a gap between <see cref="NextOffset"/> and the next segment.
/// </remarks>
public sealed class SegmentValidator : IDisposable
{
    private const int SectorBytes = 512;

    // More zeros than the last record of a batch usually ends with.
    private const int ZerosMin = 16;

    private readonly BatchReader reader;
    private readonly SegmentBounds bounds;
    private readonly byte[] header = new byte[RecordBatchLayout.HeaderBytes];
    private PlacedBatch? previous;
    private PlacedBatch candidate;
    private DamageKind? fault;
    private bool hasGaps;

    /// <summary>Initializes a validator at the start of a file.</summary>
    public SegmentValidator(IRegionFile file, in SegmentBounds bounds)
        : this(file, bounds, 0, bounds.BaseOffset) { }

    /// <summary>Initializes a validator at the position of a batch that has no offset below <paramref name="offset"/>.</summary>
    public SegmentValidator(IRegionFile file, in SegmentBounds bounds, int position, long offset, int windowBytes = Limits.ScanWindowBytes)
    {
        reader = new BatchReader(file, bounds.Size, windowBytes);
        this.bounds = bounds;
        (Position, EndPosition, NextOffset) = (position, position, offset);
    }

    /// <summary>Gets the position of the current batch or damage.</summary>
    public int Position { get; private set; }

    /// <summary>Gets the position after the current batch or damage.</summary>
    public int EndPosition { get; private set; }

    /// <summary>Gets the offset after the current batch or damage.</summary>
    public long NextOffset { get; private set; }

    /// <summary>Gets the damage of this step; null for an intact batch. Without a batch after it, it reaches to the end of the bounds.</summary>
    public DamagedRange? Damage { get; private set; }

    /// <summary>Gets whether the last step has met damage.</summary>
    public bool HasStopped => fault is not null;

    /// <summary>Gets the header of the current batch, if there is no <see cref="Damage"/>.</summary>
    public RecordBatchHeader Header => new(header.AsSpan(0, Math.Min(EndPosition - Position, header.Length)));

    /// <summary>Returns the first damage in a file; null if it is intact.</summary>
    public static DamagedRange? FindDamage(IRegionFile file, in SegmentBounds bounds)
    {
        using var validator = new SegmentValidator(file, bounds);
        while (validator.MoveNext())
        {
            if (validator.Damage is { } damage)
                return damage;
        }

        return null;
    }

    /// <summary>Returns the end of the intact batches that begin at a position, in a file whose offsets are not known.</summary>
    public static int IntactEnd(IRegionFile file, int position, int size)
    {
        using var validator = new SegmentValidator(file, new SegmentBounds(0, long.MaxValue, size), position, 0);
        while (validator.MoveToIntact(size))
            position = validator.EndPosition;
        return position;
    }

    /// <summary>Moves to the next batch or damaged range. Returns false at the end.</summary>
    public bool MoveNext()
    {
        if (MoveToIntact(int.MaxValue))
            return true;
        if (fault is { } kind)
            Skip(kind, candidate);
        return Damage is not null;
    }

    /// <summary>
    /// Moves to the next batch if it is intact and ends at or before a position. Unlike <see cref="MoveNext"/>, it does not search for the
    /// end of damage.
    /// </summary>
    public bool MoveToIntact(int end)
    {
        (Position, Damage, fault) = (EndPosition, null, null);
        if (Position >= bounds.Size || (fault = reader.ReadHeader(Position, out candidate)) is not null || candidate.End > end)
            return false;
        int headerBytes = Math.Min(candidate.Size, header.Length);
        reader.Window(Position, headerBytes)[..headerBytes].CopyTo(header);
        if ((fault = reader.Verify(candidate) ?? CheckPlace(candidate)) is not null)
            return false;
        hasGaps |= previous is not null && candidate.BaseOffset > NextOffset;
        (previous, EndPosition, NextOffset) = (candidate, candidate.End, candidate.LastOffset + 1);
        return true;
    }

    public void Dispose() => reader.Dispose();

    private bool IsInOrder(in PlacedBatch batch, long lowest) =>
        batch.BaseOffset >= lowest && batch.LastOffset >= batch.BaseOffset && batch.LastOffset < bounds.NextOffset;

    private DamageKind? CheckPlace(in PlacedBatch batch)
    {
        if (!IsInOrder(batch, NextOffset) || (batch.BaseOffset > NextOffset && !IsGapConfirmed(batch)))
            return DamageKind.Offsets;
        return batch.IsLegacy || HasRightEpoch(batch) ? null : DamageKind.Epoch;
    }

    // The offset of a damaged batch counts if an intact one follows it, and overlaps the batch before it too.
    private bool IsContinued(in PlacedBatch damaged, long lastBefore) =>
        reader.TryRead(damaged.End, out PlacedBatch after) && after.BaseOffset > damaged.BaseOffset && after.BaseOffset <= lastBefore;

    // A raised base offset looks like a gap before the batch, and makes it overlap its successor. A successor that is damaged itself, such
    // as one that leaves no room for this batch at all, neither confirms the gap nor refutes it by itself.
    private bool IsGapConfirmed(in PlacedBatch batch)
    {
        long start = batch.BaseOffset;
        if (!hasGaps && start > bounds.CleanedTo && bounds.Damaged.Any(range => range.From < start && start < range.To))
            return false;
        if (reader.ReadHeader(batch.End, out PlacedBatch next) is null)
        {
            if (next.BaseOffset > batch.LastOffset)
                return true;
            long end = EndIfMovedDown(batch);
            if (next.BaseOffset == end || (next.BaseOffset > end && (reader.Verify(next) is null || IsContinued(next, batch.LastOffset))))
                return false;
        }
        else if (
            reader.Window(batch.End, sizeof(long)) is { Length: >= sizeof(long) } rest
            && BinaryPrimitives.ReadInt64BigEndian(rest) == EndIfMovedDown(batch)
        )
            return false;

        // If the batches after this one are known to be lost, the end of the file confirms nothing.
        bool isLast = batch.End >= bounds.Size && bounds is not { IsGapsEndExact: true, GapsEnd: < long.MaxValue };
        return batch.IsLegacy
            || (hasGaps && (!bounds.IsGapsEndExact || batch.LastOffset < bounds.GapsEnd))
            || bounds.Damaged.Any(range => !range.HasBytes && range.To == start)
            || batch.LastOffset + 1 == bounds.GapsEnd
            || (batch.LastOffset < bounds.GapsEnd && (bounds.IsCompacted || isLast));
    }

    private long EndIfMovedDown(in PlacedBatch batch) => NextOffset + (batch.LastOffset - batch.BaseOffset) + 1;

    // Only a single batch that stands out is damaged. Where neighbours contradict the table with epochs that are in order, the table
    // is wrong, or the epochs of the cluster have started over after the loss of its metadata.
    private bool HasRightEpoch(in PlacedBatch batch)
    {
        int expected = EpochAt(batch.BaseOffset);
        if (expected < 0 && ContradictsItsSuccessor(batch))
            return false;
        if (batch.Epoch == expected || (expected < 0 && batch.Epoch == previous?.Epoch))
            return true;
        PlacedBatch? next = reader.ReadHeader(batch.End, out PlacedBatch found) is null && !found.IsLegacy ? found : null;
        if (expected >= 0)
            return Seconds(previous, batch) || Seconds(next, batch);
        if (next is null && FallsBack(batch))
            return false;
        return EpochBefore(batch) is not (>= 0 and var before)
            || next is not { Epoch: var after }
            || before > after
            || (batch.Epoch >= before && batch.Epoch <= after)
            || reader.Verify(found) is not null;
    }

    // A table that may be outdated is right about the start of an epoch that the next batch has: each epoch has one start.
    private bool ContradictsItsSuccessor(in PlacedBatch batch) =>
        bounds.Epochs is { Count: > 0 } all
        && EpochTable.EpochAt(all, batch.BaseOffset).Value is >= 0 and var stored
        && stored != batch.Epoch
        && reader.ReadHeader(batch.End, out PlacedBatch next) is null
        && !next.IsLegacy
        && next.Epoch == stored;

    // Epochs fall only when those of the cluster start over, and then the table has the new one before its first batch is flushed.
    private bool FallsBack(in PlacedBatch batch) =>
        bounds.Epochs is { Count: > 0 } all
        && EpochTable.EpochAt(all, batch.BaseOffset).Value > batch.Epoch
        && EpochBefore(batch) > batch.Epoch;

    // For the first batch of a file, the table stands in for its predecessor. Returns -1 if the epoch is not known.
    private int EpochBefore(in PlacedBatch batch) =>
        previous is { } before ? (before.IsLegacy ? -1 : before.Epoch) : EpochAt(Math.Min(batch.BaseOffset, bounds.EpochsEnd) - 1);

    private bool Seconds(PlacedBatch? neighbour, in PlacedBatch batch) =>
        neighbour is { IsLegacy: false } other
        && (other.Position < batch.Position ? other.Epoch <= batch.Epoch : other.Epoch >= batch.Epoch)
        && EpochAt(other.BaseOffset) is >= 0 and var expected
        && expected != other.Epoch;

    private int EpochAt(long offset) => bounds.Epochs is { } all && offset < bounds.EpochsEnd ? EpochTable.EpochAt(all, offset) : -1;

    private void Skip(DamageKind kind, in PlacedBatch batch)
    {
        PlacedBatch? next = FindResumption(kind, batch);
        if (next is { } last && last.End >= bounds.Size && IsMisplaced(last, kind))
            next = null;
        if (kind == DamageKind.Missing && next is not null)
            kind = DamageKind.Header;
        (long to, int end) = (next?.BaseOffset ?? bounds.NextOffset, next?.Position ?? bounds.Size);
        Damage = new DamagedRange(NextOffset, Math.Max(NextOffset, to), kind, bounds.BaseOffset, Position, end);
        (previous, EndPosition, NextOffset) = (null, end, Damage.To);
    }

    // The last batch of a file has no neighbour if it follows damage. The end of the segment or the damaged header may still refute it.
    private bool IsMisplaced(in PlacedBatch last, DamageKind kind)
    {
        if (last.IsLegacy || (bounds.RecordedEnd is null && (hasGaps || last.BaseOffset < bounds.CleanedTo)))
            return false;
        if (bounds.NextOffset != long.MaxValue)
            return last.LastOffset + 1 != (bounds.RecordedEnd ?? bounds.NextOffset);
        int bytes = last.Position - Position;
        return kind != DamageKind.Offsets
            && reader.Window(Position, RecordBatchLayout.HeaderBytes) is { Length: >= RecordBatchLayout.HeaderBytes } stored
            && new RecordBatchHeader(stored) is { IsLegacy: false } before
            && before.Count == before.LastOffsetDelta + 1
            && last.BaseOffset != before.LastOffset + 1
            && last.BaseOffset != NextOffset + before.Count
            && last.LastOffset + 1 != bounds.GapsEnd
            // Either the length or the checksum, which does not cover it, shows that the damage is this one batch.
            && (bytes == before.SizeInBytes || reader.Verify(last with { Position = Position, Size = bytes }) is null);
    }

    private PlacedBatch? FindResumption(DamageKind kind, in PlacedBatch damaged)
    {
        int from = Position + 1;
        if (kind is DamageKind.Offsets or DamageKind.Epoch)
        {
            // The checksum has confirmed the length. Of two batches that overlap in a compacted log, either may have the wrong offset.
            from = damaged.End;
            bool overlaps = reader.ReadHeader(from, out PlacedBatch next) is null && next.BaseOffset <= damaged.LastOffset;
            bool mayFollowGap = next.BaseOffset != EndIfMovedDown(damaged) || damaged.BaseOffset < bounds.CleanedTo;
            if (kind == DamageKind.Offsets && overlaps && damaged.BaseOffset > NextOffset && mayFollowGap)
                from = next.End;
        }

        // The length field is tried first, since the value of a record may itself look like a batch.
        int announced = kind == DamageKind.Checksum ? damaged.End : from;
        if (BeginsRun(announced, isAnnounced: announced > Position + 1, out PlacedBatch found, out _))
            return Confirmed(found);
        long highest = Math.Min(bounds.NextOffset - 1, NextOffset + (long)int.MaxValue);
        for (int at = reader.Search(from, NextOffset, highest); at >= 0; at = reader.Search(at, NextOffset, highest))
        {
            if (BeginsRun(at, isAnnounced: false, out found, out at))
                return Confirmed(found);
        }

        return null;
    }

    // A lowered base offset of the first batch after damage would pass for a gap behind that batch. Where gaps are expected, the doubt
    // would do more harm: another replica may need this one to confirm the gap.
    private PlacedBatch Confirmed(in PlacedBatch first)
    {
        if (
            hasGaps
            || first.IsLegacy
            || !reader.TryRead(first.End, out PlacedBatch second)
            || !IsInOrder(second, first.LastOffset + 2)
            || second.BaseOffset <= bounds.CleanedTo
        )
            return first;
        // If the second is the last batch and ends beyond the proven end, its own offset is the likelier error. The next step refuses it.
        return second.End >= bounds.Size && second.LastOffset >= bounds.GapsEnd ? first : second;
    }

    // A zeroed sector may end within the base offset of a batch whose checksum it leaves intact, or within the leading zeros of its length.
    private bool MayHaveZeroedOffset(in PlacedBatch batch) =>
        batch.Position % SectorBytes > SectorBytes - RecordBatchLayout.LogOverhead
        && reader.Window(batch.Position - ZerosMin, ZerosMin) is { Length: >= ZerosMin } before
        && !before[..ZerosMin].ContainsAnyExcept((byte)0)
        && (reader.ReadHeader(batch.End, out PlacedBatch next) is not null || next.BaseOffset != batch.LastOffset + 1);

    // Returns whether intact batches follow from a position on. A few that lie between two damaged places do not count: they may be the
    // content of a block that was meant for another file. Those that a search has found must also meet the index, if there is one.
    private bool BeginsRun(int position, bool isAnnounced, out PlacedBatch first, out int end)
    {
        int indexed = isAnnounced ? -1 : bounds.IndexedPosition?.Invoke(position) ?? -1;
        long lowest = NextOffset;
        first = default;
        for (end = position; reader.ReadHeader(end, out PlacedBatch batch) is null && IsInOrder(batch, lowest); )
        {
            if (reader.Verify(batch) is not null || (end == position && MayHaveZeroedOffset(batch)))
                break;
            first = end == position ? batch : first;
            indexed = indexed == end ? -1 : indexed;
            (end, lowest) = (batch.End, batch.LastOffset + 1);
            // Two batches at least: the successor confirms the base offset of the first.
            if (end >= reader.Size || (indexed < 0 && end - position >= Limits.BlockBytes && batch != first))
                return true;
        }

        bool isLong = end - position >= Limits.BlockBytes && indexed < 0 && !reader.TryRead(end, out _);
        // Nothing tells whether the last batch or the one that it overlaps has the wrong offset.
        bool isDisputed =
            end > position && reader.TryRead(end, out PlacedBatch last) && last.End >= reader.Size && last.BaseOffset < lowest;
        end = isDisputed ? reader.Size : Math.Max(end, position + 1);
        return isLong;
    }
}
