using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage.Cleaning;
using Moldau.Storage.Files;
using Moldau.Storage.Indexes;
using Moldau.Storage.Integrity;
using Moldau.Storage.Logs;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Repairs;

/// <summary>
/// Writes a segment again, from its intact batches and a <see cref="Replacement"/>. Offsets that stay damaged become ranges without bytes.
/// Blocking. Called with <see cref="LogState.SwapGate"/> held, while the cleaner leaves the log alone.
/// </summary>
internal sealed class SegmentRewrite(LogState log, LogSegment old, Replacement replacement, CleanedGroup target)
{
    private readonly Queue<AbortedTransaction> aborted = new(old.Transactions.Entries);

    /// <summary>Returns false, without an effect, if the segment has more damage than was known.</summary>
    public static bool Run(Replacement replacement)
    {
        (LogState log, LogSegment old) = (replacement.Log, replacement.Segment);
        lock (log.Gate)
        {
            if (old == log.Active)
                LogRoll.Roll(log, log.End.Offset, log.Directory.NowMs);
        }

        LogFlush.Run(log, FlushScope.All);
        SegmentSwap.RaiseRecoveryPoint(log, log.NextOffsetOf(old));
        var room = new SegmentCapacity(Math.Max(old.Size, log.Config.SegmentBytes), int.MaxValue);
        using var target = new CleanedGroup(log, old.BaseOffset, room, log.Directory.NowMs);
        SegmentSwap? swap = null;
        try
        {
            if (!new SegmentRewrite(log, old, replacement, target).Fill())
            {
                SegmentInspection.Run(log, old);
                return false;
            }

            swap = new SegmentSwap(log, [old], target.Segments, log.Truncations);
            swap.Run();
            if (replacement.IsWhole)
                log.WholeRepairs++;
            lock (log.Gate)
                log.Damage.Save();
            return true;
        }
        catch (IOException broken) when (swap is { IsCommitted: true })
        {
            log.Directory.Fail(broken);
            throw;
        }
        finally
        {
            if (swap is not { IsCommitted: true } && !log.Directory.IsOffline)
                target.Discard();
        }
    }

    // Returns false if a part of the segment that was taken for intact is not.
    private bool Fill()
    {
        using OpenFile file = old.Log.Acquire();
        (int position, long offset) = (0, old.BaseOffset);
        foreach (ReplacementPart part in replacement.Parts)
        {
            if (!Copy(new FileRegion(file, position, part.Range.Position - position), offset, part.Range.From))
                return false;
            if (part.Bytes > 0 && !Copy(replacement.BatchesOf(part), part.Range.From, part.Range.To))
                throw new RecordFormatException(RecordFormatError.Checksum, $"{log.Folder}: the batches for a repair have changed");
            (position, offset) = (part.Range.EndPosition, part.Range.To);
        }

        if (!replacement.IsWhole && !Copy(new FileRegion(file, position, old.Size - position), offset, log.NextOffsetOf(old)))
            return false;

        KeepAborted(long.MaxValue);
        target.Place();
        target.Finish(old);
        MarkRemaining();
        return true;
    }

    private bool Copy(FileRegion region, long from, long to)
    {
        var source = new FileView((position, bytes) => region.File.Read(region.Position + position, bytes));
        using var batches = new SegmentValidator(source, new SegmentBounds(from, to, region.Length));
        while (batches.MoveToIntact(int.MaxValue))
        {
            int size = batches.EndPosition - batches.Position;
            replacement.RequireRoom(size);
            new FileRegion(source, batches.Position, size).ReadInto(target.Output.GetSpan(size)[..size]);
            target.Output.Advance(size);
            KeepAborted(batches.NextOffset);
            log.Directory.Written(target.Place());
            if (target.Output.Length >= Limits.ScanWindowBytes)
                log.Directory.Written(target.Write());
        }

        return !batches.HasStopped;
    }

    private void KeepAborted(long before)
    {
        while (aborted.TryPeek(out AbortedTransaction next) && next.LastOffset < before)
            target.Keep(aborted.Dequeue());
    }

    private void MarkRemaining()
    {
        LogSegment[] segments = target.Segments;
        List<DamagedRange> remaining = [];
        foreach (ReplacementPart part in replacement.Parts)
        foreach ((long from, long to) in part.Remaining)
        {
            LogSegment segment = segments[LogState.Floor(segments, from)];
            int position = segment.CutPosition(to);
            remaining.Add(new DamagedRange(from, to, part.Range.Kind, segment.BaseOffset, position, position));
        }

        foreach (LogSegment segment in segments)
        {
            log.Damage.Assign(segment, [.. remaining.Where(range => range.SegmentBase == segment.BaseOffset)]);
            segment.HasFullIndexes = segment.Damage.Length == 0;
        }

        // A producer may still repeat a batch that was given up before it was committed, and must not be told that the log has it. Markers
        // that were not in this file may have been in one that is lost with its transaction index.
        foreach (ReplacementPart part in replacement.Parts)
        {
            if ((part.HasFillers && part.Range.To > log.HighWatermark) || part is { HasMarkers: true, Fits: false })
                log.Damage.Miss(new OffsetRange(part.Range.From, part.Range.To));
        }

        // The other copy may have transactions that this one had forgotten, and the reverse.
        if (replacement.IsWhole)
            log.Damage.Miss(new OffsetRange(old.BaseOffset, log.NextOffsetOf(old)));
    }
}
