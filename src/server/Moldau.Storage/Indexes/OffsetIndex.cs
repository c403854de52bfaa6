using System.Buffers.Binary;
using Moldau.Runtime.Files;
using Moldau.Storage.Files;

namespace Moldau.Storage.Indexes;

/// <summary>Represents an entry of an offset index: the last offset of a batch and the position of the batch.</summary>
internal readonly record struct OffsetPosition(long Offset, int Position);

/// <summary>
/// Represents a segment's <c>.index</c>: entries with an int32 offset relative to the base offset, and an int32 position. Both rise. An
/// entry has the last offset of the batch at its position.
/// </summary>
internal sealed class OffsetIndex(IFileSystem files, IndexPageCache pieces, LogFolder folder, string name, long baseOffset)
    : SortedIndex<OffsetPosition>(new(files, pieces, folder, name, EntryBytes))
{
    public const int EntryBytes = 8;

    /// <inheritdoc/>
    protected override OffsetPosition Start => new(baseOffset, 0);

    /// <summary>Returns whether another entry would exceed <c>segment.index.bytes</c>.</summary>
    public bool IsFull(int bytesMax) => File.Count >= bytesMax / EntryBytes;

    /// <summary>
    /// Gets whether the file ends with more zeros than this implementation writes at a time: Kafka preallocates the index of the active
    /// segment, and a crash leaves it so.
    /// </summary>
    public bool HasPreallocatedTail
    {
        get
        {
            IndexFile.Reader reader = File.Read();
            return reader.Count - CountBeforeZeros(reader) > Limits.PendingIndexEntriesMax;
        }
    }

    /// <summary>Adds an entry.</summary>
    public void Append(long offset, int position)
    {
        Span<byte> entry = stackalloc byte[EntryBytes];
        BinaryPrimitives.WriteInt32BigEndian(entry, checked((int)(offset - baseOffset)));
        BinaryPrimitives.WriteInt32BigEndian(entry[4..], position);
        File.Append(entry);
    }

    /// <summary>Returns the last entry at or below an offset, or the start of the segment.</summary>
    public OffsetPosition Lookup(long target, bool mayWait = true)
    {
        IndexFile.Reader reader = File.Read(mayWait);
        return LastOf(reader, CountUpTo(reader, reader.Count, target));
    }

    /// <summary>Returns the first entry at or after a position, or null.</summary>
    public OffsetPosition? AtOrAfter(long position, bool mayWait = true)
    {
        IndexFile.Reader reader = File.Read(mayWait);
        int slot = CountWhile(reader, reader.Count, position, static (entry, limit) => entry.Position < limit);
        return slot >= reader.Count ? null : Entry(reader, slot);
    }

    /// <summary>Removes entries at or above an offset. Returns whether the file has changed.</summary>
    public bool TruncateTo(long target)
    {
        IndexFile.Reader reader = File.Read();
        return File.Truncate(CountUpTo(reader, reader.Count, target - 1));
    }

    /// <summary>Removes entries after a position, and zeros at the end, which Kafka preallocates.</summary>
    public void TruncateAfter(int position)
    {
        IndexFile.Reader reader = File.Read();
        File.Truncate(CountWhile(reader, CountBeforeZeros(reader), position, static (entry, limit) => entry.Position <= limit));
    }

    /// <summary>Returns the last entry at or below an offset in a file that may end with zeros.</summary>
    public OffsetPosition LookupBeforeZeros(long target)
    {
        IndexFile.Reader reader = File.Read();
        return LastOf(reader, CountUpTo(reader, CountBeforeZeros(reader), target));
    }

    /// <summary>Returns whether the first and last entry are possible in a segment of a given size.</summary>
    public bool FitsIn(int segmentBytes)
    {
        if (!File.IsConsistent)
            return false;
        IndexFile.Reader reader = File.Read();
        if (reader.Count == 0)
            return true;
        OffsetPosition first = Entry(reader, 0),
            last = Entry(reader, reader.Count - 1);
        return first.Offset >= baseOffset
            && last.Offset >= first.Offset
            && first.Position >= 0
            && last.Position >= first.Position
            && last.Position < segmentBytes
            && (reader.Count == 1 || (last.Position > 0 && last.Offset > first.Offset));
    }

    // Only the first entry can have position 0, so zeros at the end are not entries.
    private int CountBeforeZeros(IndexFile.Reader reader)
    {
        if (reader.Count <= 1)
            return reader.Count;
        int count = CountWhile(reader, reader.Count, 0, static (entry, zero) => entry.Position != zero, low: 1);
        // The first batch is never indexed, so a first entry of zeros is not an entry either.
        return count == 1 && Entry(reader, 0).Position == 0 ? 0 : count;
    }

    private int CountUpTo(IndexFile.Reader reader, int count, long offset) =>
        CountWhile(reader, count, offset, static (entry, limit) => entry.Offset <= limit);

    /// <inheritdoc/>
    public override OffsetPosition Entry(IndexFile.Reader reader, int index)
    {
        ReadOnlySpan<byte> entry = reader.Entry(index);
        return new OffsetPosition(baseOffset + BinaryPrimitives.ReadInt32BigEndian(entry), BinaryPrimitives.ReadInt32BigEndian(entry[4..]));
    }
}
