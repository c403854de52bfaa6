using Moldau.Storage.Files;
using Moldau.Storage.Indexes;
using Moldau.Storage.Logs;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Cleaning;

/// <summary>
/// Represents the output of a cleaning, with <c>.cleaned</c> names until it is swapped in. Nothing else uses it before that.
/// </summary>
internal sealed class CleanedSegment
{
    private readonly LogState log;

    /// <summary>Creates the segment. Files of an abandoned cleaning are replaced.</summary>
    public CleanedSegment(LogState log, long baseOffset, long nowMs)
    {
        this.log = log;
        Segment = new LogSegment(log.Directory.Handles, log.Folder, baseOffset, nowMs, SegmentNames.Cleaned);
        RemoveFiles();
        Segment.Create();
    }

    /// <summary>Gets the segment.</summary>
    public LogSegment Segment { get; }

    /// <summary>Appends batches.</summary>
    public void Write(ReadOnlySpan<byte> batches) => Segment.Append(batches, log.Config.IndexIntervalBytes);

    /// <summary>
    /// Completes the segment and makes it durable. Blocking. It gets the modification time of the last segment that it replaces.
    /// </summary>
    public void Finish(LogSegment last)
    {
        Segment.FinishIndexes();
        // Pages may have left the cache during the pass, and have come back from the disk for a later write.
        Segment.Verified.Forget(Segment.Size);
        Segment.Log.Flush();
        Segment.FlushIndexes();
        Segment.FlushedSize = Segment.Size;
        Segment.IndexesUnflushed = false;
        log.Files.SetLastModified(Segment.Log.Path, log.Files.LastModified(last.Log.Path));
    }

    /// <summary>Deletes the segment.</summary>
    public void Discard()
    {
        Segment.Log.Retire();
        RemoveFiles();
    }

    private void RemoveFiles()
    {
        log.Files.DeleteFile(Segment.Log.Path);
        log.Files.DeleteFile(Segment.Offsets.File.Path);
        log.Files.DeleteFile(Segment.Times.File.Path);
        log.Files.DeleteFile(Segment.Transactions.Path);
    }
}
