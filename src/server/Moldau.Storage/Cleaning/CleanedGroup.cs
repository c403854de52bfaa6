using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;
using Moldau.Storage.Indexes;
using Moldau.Storage.Logs;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Cleaning;

/// <summary>Specifies the capacity of a segment. Positions and relative offsets are int32.</summary>
/// <param name="Bytes">The bytes of batches.</param>
/// <param name="Offsets">The distance from the segment's base offset to its last offset.</param>
internal readonly record struct SegmentCapacity(int Bytes, int Offsets)
{
    /// <summary>Gets the capacity that the file formats allow.</summary>
    public static SegmentCapacity Whole { get; } = new(int.MaxValue, int.MaxValue);
}

/// <summary>
/// Writes the cleaned segments of a group, usually one. Another one is started if a batch does not fit, since a batch can become larger
/// when it is compressed again. They have <c>.cleaned</c> names, and nothing else uses them until they are swapped in.
/// </summary>
internal sealed class CleanedGroup(LogState log, long firstOffset, SegmentCapacity room, long nowMs) : IDisposable
{
    private readonly PooledBuffer output = new();
    private readonly List<LogSegment> segments = [Create(log, firstOffset, nowMs)];
    private readonly List<AbortedTransaction> aborted = [];
    private int placed;

    /// <summary>Gets the segments in offset order.</summary>
    public LogSegment[] Segments => [.. segments];

    /// <summary>Gets the buffer that filtered batches are appended to. Call <see cref="Place"/> after each batch.</summary>
    public PooledBuffer Output => output;

    /// <summary>Adds an aborted transaction whose marker is in the current batch and that still has records.</summary>
    public void Keep(AbortedTransaction transaction) => aborted.Add(transaction);

    /// <summary>Assigns the filtered batch to a segment. Returns the bytes written if the previous segment had to be completed.</summary>
    public int Place()
    {
        int written = 0;
        if (output.Length > placed)
        {
            var batch = new RecordBatchHeader(output.Span[placed..]);
            long baseOffset = batch.BaseOffset;
            if (!Fits(batch))
            {
                written = Write();
                segments.Add(Create(log, baseOffset, nowMs));
            }

            placed = output.Length;
        }

        // Readers search the index of the segment that they read and of later ones, so the entry must not be in a segment before the
        // marker.
        foreach (AbortedTransaction transaction in aborted)
            segments[^1].Transactions.Append(transaction);
        aborted.Clear();
        return written;
    }

    /// <summary>Writes the assigned batches. Returns the number of bytes.</summary>
    public int Write()
    {
        int written = placed;
        if (written == 0)
            return 0;
        segments[^1].Append(output.Span[..written], log.Config.IndexIntervalBytes);
        int rest = output.Length - written;
        output.Span[written..].CopyTo(output.Span);
        output.Truncate(rest);
        placed = 0;
        return written;
    }

    /// <summary>Writes the dirty pages to the volume, so that the final flush does not fill its queue. Blocking.</summary>
    public void WriteBack() =>
        segments.ForEach(segment => segment.Log.EndWriteBack(segment.Log.BeginWriteBack(int.MaxValue), log.Directory.Io));

    /// <summary>
    /// Completes the segments and makes them durable. Blocking. They get the modification time of the last segment of the group.
    /// </summary>
    public void Finish(LogSegment last)
    {
        Write();
        foreach (LogSegment segment in segments)
        {
            segment.FinishIndexes();
            // Pages may have left the cache during the pass, and have come back from the disk for a later write.
            segment.Verified.Forget(segment.Size);
            segment.Log.Flush();
            segment.FlushIndexes();
            segment.FlushedSize = segment.Size;
            segment.IndexesUnflushed = false;
            log.Files.SetLastModified(segment.Log.Path, log.Files.LastModified(last.Log.Path));
        }
    }

    /// <summary>Deletes the segments.</summary>
    public void Discard()
    {
        Retire();
        segments.ForEach(segment => RemoveFiles(log, segment));
    }

    /// <summary>Closes the files.</summary>
    public void Retire() => segments.ForEach(static segment => segment.Log.Retire());

    public void Dispose() => output.Dispose();

    // Files of an abandoned cleaning are replaced.
    private static LogSegment Create(LogState log, long baseOffset, long nowMs)
    {
        var segment = new LogSegment(log.Directory.Handles, log.Location, baseOffset, nowMs, SegmentNames.Cleaned);
        RemoveFiles(log, segment);
        segment.Create();
        return segment;
    }

    private static void RemoveFiles(LogState log, LogSegment segment) =>
        Array.ForEach(
            [segment.Log.Path, segment.Offsets.File.Path, segment.Times.File.Path, segment.Transactions.Path],
            log.Files.DeleteFile
        );

    // A segment accepts its first batch whatever its size.
    private bool Fits(in RecordBatchHeader batch)
    {
        LogSegment current = segments[^1];
        bool isEmpty = current.Size == 0 && placed == 0;
        bool reaches = batch.LastOffset - current.BaseOffset <= room.Offsets;
        return isEmpty ? reaches || batch.BaseOffset == current.BaseOffset : reaches && (long)current.Size + output.Length <= room.Bytes;
    }
}
