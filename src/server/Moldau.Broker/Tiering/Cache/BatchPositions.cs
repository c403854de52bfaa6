using System.Buffers.Binary;
using Moldau.Storage.Indexes;
using Moldau.Storage.Integrity;
using Moldau.Tiering;

namespace Moldau.Broker.Tiering.Cache;

/// <summary>
/// Contains positions in a segment's log at which batches begin: some entries of its offset index, and the ends of downloaded blocks. All
/// batches before a position have offsets below that of its entry. Thread-safe.
/// </summary>
internal sealed class BatchPositions
{
    /// <summary>The number of entries that are kept of an index, so that a segment takes little memory whatever its size.</summary>
    public const int IndexEntriesMax = 2048;

    private const int EntriesMax = 2 * IndexEntriesMax;
    private const int FileEntryBytes = 8;

    private readonly Lock gate = new();
    private readonly List<Entry> entries = [new(long.MinValue, 0, IsFromIndex: false)];
    private readonly int logBytes;
    private volatile DamagedRange[] damage = [];

    /// <summary>
    /// Reads an offset index up to its first entry that cannot be right, such as the zeros of a file that was not trimmed.
    /// </summary>
    public BatchPositions(RemoteSegment segment, byte[] index)
    {
        logBytes = segment.SizeBytes;
        foreach ((long offset, int position) in EntriesOf(segment, index).TakeWhile(entry => entry.Position < logBytes))
        {
            if (position - entries[^1].Position > logBytes / IndexEntriesMax)
                entries.Add(new Entry(offset, position, IsFromIndex: true));
        }

        entries.TrimExcess();
        MemoryBytes = 16L * (entries.Count + (logBytes >> 20));
    }

    /// <summary>Gets an estimate of the memory, with what is learned later.</summary>
    public long MemoryBytes { get; }

    /// <summary>Returns the entries of an offset index before the first one that does not ascend.</summary>
    public static IEnumerable<(long Offset, int Position)> EntriesOf(RemoteSegment segment, byte[] index)
    {
        (long Offset, int Position) last = (long.MinValue, -1);
        for (int at = 0; index.Length - at >= FileEntryBytes; at += FileEntryBytes)
        {
            long offset = segment.StartOffset + BinaryPrimitives.ReadInt32BigEndian(index.AsSpan(at));
            int position = BinaryPrimitives.ReadInt32BigEndian(index.AsSpan(at + sizeof(int)));
            if (offset <= last.Offset || position <= last.Position)
                break;
            yield return last = (offset, position);
        }
    }

    /// <summary>Returns the position from which the batch with an offset is searched.</summary>
    public int Find(long offset)
    {
        lock (gate)
            return entries[Sorted.Floor(entries, offset, static entry => entry.Offset)].Position;
    }

    /// <summary>Returns the nearest known positions at or before, and after a byte. The end of the log is one of them.</summary>
    public (int Before, int After) Around(int position)
    {
        lock (gate)
        {
            int i = IndexAt(position);
            return (entries[i].Position, i + 1 < entries.Count ? entries[i + 1].Position : logBytes);
        }
    }

    /// <summary>
    /// Returns what is known about the batches from a position on: the offset after those before them, and an offset that the index names
    /// for them. Each is <see cref="long.MinValue"/> if it is not known.
    /// </summary>
    public (long Lowest, long Indexed) At(int position)
    {
        lock (gate)
        {
            Entry entry = entries[IndexAt(position)];
            return entry.Position != position ? (long.MinValue, long.MinValue)
                : entry.IsFromIndex ? (long.MinValue, entry.Offset)
                : (entry.Offset, long.MinValue);
        }
    }

    /// <summary>Records that the batches before a position end before an offset, so that a reader at it needs none of them.</summary>
    public void Learn(long offset, int position)
    {
        lock (gate)
        {
            int i = IndexAt(position);
            if (entries[i].Position == position)
                entries[i] = new Entry(offset, position, IsFromIndex: false);
            else if (entries.Count < EntriesMax)
                entries.Insert(i + 1, new Entry(offset, position, IsFromIndex: false));
        }
    }

    /// <summary>Records the damaged ranges of the log, so that reads can end before them and begin after them.</summary>
    public void Avoid(DamagedRange[] ranges)
    {
        if (ranges == damage)
            return;
        foreach (DamagedRange range in ranges)
        {
            if (range.Position > 0)
                Learn(range.From, range.Position);
            if (range.EndPosition < logBytes)
                Learn(range.To, range.EndPosition);
        }

        damage = ranges;
    }

    /// <summary>Returns the position of the first known damage after a position, or the end of the log.</summary>
    public int DamageAfter(int position)
    {
        foreach (DamagedRange range in damage)
        {
            if (range.Position > position)
                return range.Position;
        }

        return logBytes;
    }

    private int IndexAt(int position) => Sorted.Floor(entries, position, static entry => entry.Position);

    private readonly record struct Entry(long Offset, int Position, bool IsFromIndex);
}
