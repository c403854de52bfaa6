using System.Buffers.Binary;
using Moldau.Runtime.Files;
using Moldau.Storage.Files;

namespace Moldau.Storage.Indexes;

/// <summary>Represents a timestamp and the last offset of its batch. Timestamp -1 stands for none.</summary>
internal readonly record struct TimestampOffset(long TimestampMs, long Offset);

/// <summary>
/// Represents a segment's <c>.timeindex</c>: entries with an int64 timestamp and an int32 offset relative to the base offset. No record up
/// to the offset has a larger timestamp. Timestamps rise strictly, and offsets do not fall.
/// </summary>
internal sealed class TimeIndex(IFileSystem files, IndexPageCache pieces, LogFolder folder, string name, long baseOffset)
    : SortedIndex<TimestampOffset>(new(files, pieces, folder, name, EntryBytes))
{
    public const int EntryBytes = 12;

    private IndexFile.View? lastView;
    private TimestampOffset lastEntry;

    /// <inheritdoc/>
    protected override TimestampOffset Start => new(-1, baseOffset);

    /// <summary>
    /// Gets the last entry for appends, which read it once for each change of the index: with hundreds of logs its page does not stay
    /// in the cache. Called with the lock of the log held.
    /// </summary>
    public TimestampOffset LastForAppend
    {
        get
        {
            if (File.Current is var view && view != lastView)
                (lastEntry, lastView) = (Last, view);
            return lastEntry;
        }
    }

    /// <summary>Gets whether <see cref="LastForAppend"/> needs no file.</summary>
    public bool IsLastLoaded => File.Known is { } view && (view == lastView || view.Pending > 0 || view.Count == 0);

    /// <summary>
    /// Returns whether another entry would exceed <c>segment.index.bytes</c>. One place is reserved for the entry that closes a segment.
    /// </summary>
    public bool IsFull(int bytesMax) => File.Count >= bytesMax / EntryBytes - 1;

    /// <summary>Adds an entry if its timestamp is larger than the last one. That one is read from the file, and may be damaged.</summary>
    public void MaybeAppend(in TimestampOffset entry, in TimestampOffset last)
    {
        if (entry.TimestampMs <= last.TimestampMs)
            return;
        Span<byte> bytes = stackalloc byte[EntryBytes];
        BinaryPrimitives.WriteInt64BigEndian(bytes, entry.TimestampMs);
        BinaryPrimitives.WriteInt32BigEndian(bytes[8..], checked((int)(entry.Offset - baseOffset)));
        File.Append(bytes);
    }

    /// <summary>Returns the last entry with a timestamp at or below the target; timestamp -1 at the base offset if there is none.</summary>
    public TimestampOffset Lookup(long targetMs)
    {
        IndexFile.Reader reader = File.Read();
        return LastOf(reader, CountWhile(reader, reader.Count, targetMs, static (entry, limit) => entry.TimestampMs <= limit));
    }

    /// <summary>Returns the last entry below an offset in a file that may end with zeros; timestamp -1 if there is none.</summary>
    public TimestampOffset LastBelow(long target)
    {
        IndexFile.Reader reader = File.Read();
        return LastOf(reader, CountBelow(reader, target));
    }

    /// <summary>Removes entries at or above an offset, and zeros at the end. Returns whether the file has changed.</summary>
    public bool TruncateTo(long target) => File.Truncate(CountBelow(File.Read(), target));

    /// <summary>Returns whether the first and last entry are possible in a segment that ends before an offset.</summary>
    public bool FitsIn(long endOffset)
    {
        if (!File.IsConsistent)
            return false;
        IndexFile.Reader reader = File.Read();
        if (reader.Count == 0)
            return true;
        TimestampOffset first = Entry(reader, 0),
            last = Entry(reader, reader.Count - 1);
        return first.Offset >= baseOffset
            && last.Offset >= first.Offset
            && last.Offset < endOffset
            && last.TimestampMs >= first.TimestampMs
            && (reader.Count == 1 || last.TimestampMs > first.TimestampMs);
    }

    private int CountBelow(IndexFile.Reader reader, long offset)
    {
        int beforeZeros = CountWhile(reader, reader.Count, baseOffset, static (entry, start) => entry != new TimestampOffset(0, start));
        return CountWhile(reader, beforeZeros, offset, static (entry, limit) => entry.Offset < limit);
    }

    /// <inheritdoc/>
    public override TimestampOffset Entry(IndexFile.Reader reader, int index)
    {
        ReadOnlySpan<byte> entry = reader.Entry(index);
        return new TimestampOffset(
            BinaryPrimitives.ReadInt64BigEndian(entry),
            baseOffset + BinaryPrimitives.ReadInt32BigEndian(entry[8..])
        );
    }
}
