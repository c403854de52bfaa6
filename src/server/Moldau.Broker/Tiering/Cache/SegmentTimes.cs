using System.Buffers.Binary;
using Moldau.Storage.Indexes;
using Moldau.Tiering;

namespace Moldau.Broker.Tiering.Cache;

/// <summary>Contains some entries of a segment's time index, and its last one. Immutable.</summary>
internal sealed class SegmentTimes
{
    private const int FileEntryBytes = 12;

    private readonly List<(long TimestampMs, long Offset)> entries = [];

    /// <summary>Reads a time index up to its first entry that cannot be right.</summary>
    public SegmentTimes(RemoteSegment segment, ReadOnlySpan<byte> index)
    {
        long distance = (segment.EndOffset - segment.StartOffset) / BatchPositions.IndexEntriesMax;
        for (; index.Length >= FileEntryBytes; index = index[FileEntryBytes..])
        {
            long timestampMs = BinaryPrimitives.ReadInt64BigEndian(index),
                offset = segment.StartOffset + BinaryPrimitives.ReadInt32BigEndian(index[8..]);
            (long lastMs, long lastOffset) = entries.Count > 0 ? entries[^1] : (-1, segment.StartOffset);
            if (timestampMs <= lastMs || offset < lastOffset || offset > segment.EndOffset)
                break;
            if (entries.Count > 1 && offset - entries[^2].Offset <= distance)
                entries.RemoveAt(entries.Count - 1);
            entries.Add((timestampMs, offset));
        }

        entries.TrimExcess();
    }

    /// <summary>Gets the memory that the entries take.</summary>
    public long MemoryBytes => 16L * entries.Count;

    /// <summary>Gets an offset in the batch with the largest indexed timestamp; -1 if there is none.</summary>
    public long LastOffset => entries.Count > 0 ? entries[^1].Offset : -1;

    /// <summary>Returns an offset such that all earlier batches have smaller timestamps; -1 for the beginning.</summary>
    public long Find(long timestampMs) =>
        Sorted.Floor(entries, timestampMs, static entry => entry.TimestampMs) is >= 0 and var i ? entries[i].Offset : -1;
}
