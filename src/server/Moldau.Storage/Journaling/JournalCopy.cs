using System.Buffers.Binary;
using Moldau.Protocol.Batches;
using Moldau.Storage.Epochs;
using Moldau.Storage.Files;
using Moldau.Storage.Logs;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Journaling;

/// <summary>Represents what a log lacks to be durable, at one moment, and adds the entries for it to a frame.</summary>
/// <param name="Log">The log.</param>
/// <param name="Incarnation">Its incarnation.</param>
/// <param name="Segments">Its segments.</param>
/// <param name="From">The end of what is durable.</param>
/// <param name="To">The end of the log.</param>
/// <param name="Epochs">Its leader epochs; null if their file or the ring has them.</param>
internal readonly record struct JournalCopy(
    LogState Log,
    LogIncarnation Incarnation,
    LogSegment[] Segments,
    LogMark From,
    LogMark To,
    EpochStart[]? Epochs
)
{
    /// <summary>Initializes the copy of a log from a mark to its end. Called with its lock held.</summary>
    public JournalCopy(LogState log, LogMark from, bool hasEpochs)
        : this(log, log.Mark.Incarnation, log.Segments, from, log.End, hasEpochs ? log.Epochs.Entries : null) { }

    /// <summary>Gets whether the log lacks nothing.</summary>
    public bool IsEmpty => From == To && Epochs is null;

    /// <summary>Gets the most that the entries add to a frame.</summary>
    public long Size
    {
        get
        {
            int rolls = From.SegmentBase == To.SegmentBase ? 0 : Segments.Length - 1 - LogState.Floor(Segments, From.SegmentBase);
            return BytesBetween(Segments, From, To)
                + (2L + 2 * rolls) * JournalFrame.SizeOfEntry(Log.Partition, sizeof(long))
                + (long)(Epochs?.Length ?? 0) * JournalEntry.EpochBytes;
        }
    }

    /// <summary>Returns the bytes of the batches between two marks. Only a hint without the lock of the log.</summary>
    public static long BytesBetween(LogSegment[] segments, LogMark from, LogMark to)
    {
        long bytes = to.Position - from.Position;
        for (int i = segments.Length - 1; from.SegmentBase != to.SegmentBase && i >= 0 && segments[i].BaseOffset >= from.SegmentBase; i--)
            bytes += segments[i].BaseOffset < to.SegmentBase ? segments[i].Size : 0;
        return bytes;
    }

    /// <summary>Adds the entries. Returns false, without an effect, if the records cannot be read. Blocking.</summary>
    public bool TryAddTo(JournalFrame frame)
    {
        int before = frame.Length;
        if (Epochs is { } epochs)
            JournalEntry.WriteEpochs(epochs, Add(frame, EntryKind.Epochs, 0, 0, epochs.Length * JournalEntry.EpochBytes));
        (long next, int position) = (From.Offset, From.Position);
        for (int i = LogState.Floor(Segments, From.SegmentBase); From != To; i++)
        {
            LogSegment segment = Segments[i];
            bool isLast = segment.BaseOffset == To.SegmentBase;
            int end = isLast ? To.Position : segment.Size;
            if (end > position && !TryRead(frame, segment, position, end - position, next))
            {
                frame.Truncate(before);
                return false;
            }

            if (isLast)
                break;
            (next, position) = (Segments[i + 1].BaseOffset, 0);
            BinaryPrimitives.WriteInt64BigEndian(Add(frame, EntryKind.Roll, segment.BaseOffset, end, sizeof(long)), next);
        }

        return true;
    }

    private static bool AreIntact(ReadOnlySpan<byte> bytes, long next)
    {
        var batches = new RecordBatchEnumerator(bytes);
        while (batches.MoveNext() && batches.Current.BaseOffset >= next && RecordBatch.IsValid(batches.CurrentBytes))
            next = batches.Current.LastOffset + 1;
        return batches.State == BatchScan.End;
    }

    private Span<byte> Add(JournalFrame frame, EntryKind kind, long segmentBase, int position, int bytes) =>
        frame.Add(kind, Log.Partition, Incarnation, segmentBase, position, bytes);

    private bool TryRead(JournalFrame frame, LogSegment segment, int position, int bytes, long firstOffset)
    {
        try
        {
            using OpenFile file = segment.Log.Acquire();
            Span<byte> copy = Add(frame, EntryKind.Records, segment.BaseOffset, position, bytes);
            // The flush in place tells what became of bytes that were lost while the file was closed.
            return file.File.Read(position, copy) == bytes && (!segment.Log.MayHaveLost(position) || AreIntact(copy, firstOffset));
        }
        catch (FileNotFoundException)
        {
            // The segment was removed, or the log deleted or moved, meanwhile.
            return false;
        }
    }
}
