using Moldau.Runtime.Files;
using Moldau.Storage.Files;
using Moldau.Storage.Integrity;
using Moldau.Storage.Logs;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Scrubbing;

/// <summary>Reads one segment and its indexes from the device. Nothing is concluded from a segment that changes meanwhile. Blocking.</summary>
internal sealed class SegmentScrub : IDisposable
{
    private readonly ScrubPass pass;
    private readonly LogSegment segment;
    private readonly LogState log;
    private readonly SegmentInspection inspection;
    private readonly IndexScrub indexes;
    private IFile? opened;
    private TolerantFile? content;

    public SegmentScrub(ScrubPass pass, LogState log, LogSegment segment)
    {
        (this.pass, this.log, this.segment) = (pass, log, segment);
        lock (log.Gate)
        {
            WasActive = segment == log.Active;
            inspection = new SegmentInspection(log, segment, new FileView(Read));
            indexes = new IndexScrub(log, segment);
        }
    }

    /// <summary>Gets whether the segment was the last one at the beginning.</summary>
    public bool WasActive { get; }

    /// <summary>Gets the offset after the part that is read.</summary>
    public long NextOffset => inspection.Extent.NextOffset;

    /// <summary>Gets whether the segment was read to its end, and has not changed.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>Reads some batches. Returns false if the work was done before.</summary>
    public bool TryStep(out long bytes)
    {
        bytes = 0;
        if (IsComplete || !inspection.IsCurrent)
            return false;
        SegmentValidator batches = inspection.Current;
        int from = batches.EndPosition;
        try
        {
            bool hasMore = true;
            while (batches.EndPosition - from < Limits.ScanWindowBytes && (hasMore = inspection.MoveNext()))
                indexes.Add(batches);
            pass.BytesDone += bytes = batches.EndPosition - from;
            if (hasMore || !(IsComplete = inspection.IsCurrent))
                return true;
            pass.Findings += segment.Damage.Length;
            IsComplete = indexes.Finish(inspection);
            bytes += indexes.Bytes;
            return true;
        }
        catch (FileNotFoundException)
        {
            // Renamed since its path was read.
            return false;
        }
    }

    public void Dispose()
    {
        inspection.Dispose();
        opened?.Dispose();
    }

    // The first read opens the file: the inspection has then replaced a missing file, and taken the size that the file must have.
    private int Read(long position, Span<byte> target)
    {
        content ??= new TolerantFile(opened = log.Files.OpenUncached(segment.Log.Path), segment.Log.Path, log.Directory.Logger);
        return content.Read(position, target);
    }
}
