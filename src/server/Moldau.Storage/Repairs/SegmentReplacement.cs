using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Storage.Cleaning;
using Moldau.Storage.Files;
using Moldau.Storage.Integrity;
using Moldau.Storage.Logs;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Repairs;

/// <summary>
/// Puts a <see cref="Replacement"/> into its log: over the damaged bytes if it fits, and otherwise into a new segment, which is swapped in
/// as a cleaned one is. After a crash at any point the range is repaired, or damaged as before. Blocking.
/// </summary>
internal static class SegmentReplacement
{
    /// <summary>Returns false, without an effect, if the segment has changed or is being cleaned.</summary>
    public static bool Run(PartitionLog owner, Replacement replacement)
    {
        LogState log = replacement.Log;
        DamagedRange[] ranges = [.. replacement.Parts.Where(static part => part.HasProgress).Select(static part => part.Range)];
        if (!log.Directory.Cleaner.Logs.TryTake(owner))
            return false;
        try
        {
            lock (log.SwapGate)
            {
                if (!replacement.IsCurrent)
                    return false;
                bool fits = replacement.FitsInPlace && log.Files.FileLength(replacement.Segment.Log.Path) >= ranges[^1].EndPosition;
                Quarantine(log, replacement.Segment, fits ? ranges : replacement.Segment.Damage);
                // First: followers are judged by the epochs as soon as the damage is gone.
                CorrectEpochs(replacement);
                if (!fits)
                    return SegmentRewrite.Run(replacement);
                long first = replacement.Segment.BaseOffset;
                log.Manifest.Change(first, first + 1, () => Overwrite(replacement, ranges));
                return true;
            }
        }
        catch (CleaningAbandonedException)
        {
            // The log was closed.
            return false;
        }
        finally
        {
            log.Directory.Cleaner.Logs.Return(owner);
        }
    }

    private static void Quarantine(LogState log, LogSegment segment, DamagedRange[] ranges)
    {
        using OpenFile file = segment.Log.Acquire();
        foreach (DamagedRange range in ranges)
        {
            int bytes = (int)Math.Max(0, Math.Min(range.EndPosition, file.File.Length) - range.Position);
            log.Directory.Quarantine.Keep(log.Partition, range.FileName, new FileRegion(file, range.Position, bytes));
        }
    }

    private static void Overwrite(Replacement replacement, DamagedRange[] ranges)
    {
        (LogState log, LogSegment segment) = (replacement.Log, replacement.Segment);
        using OpenFile file = segment.Log.Acquire();
        DateTimeOffset modified = log.Files.LastModified(segment.Log.Path);
        // Another program may have renamed a different file over the one that is open.
        using IFile named = log.Files.Open(segment.Log.Path, FileOpen.ReadWrite);
        lock (log.Gate)
        {
            // A batch that another replica has compacted may fit, and differ.
            segment.Checksum = null;
            foreach (ReplacementPart part in replacement.Parts.Where(static part => part.HasProgress))
            {
                // No intact byte is overwritten, and no damaged one stays.
                Invariant.That(part.Fits);
                FileCopy.Run(replacement.BatchesOf(part), file.File, part.Range.Position);
                FileCopy.Run(replacement.BatchesOf(part), named, part.Range.Position);
            }

            // The age of records without timestamps counts from this time.
            if (segment != log.Active)
                log.Files.SetLastModified(segment.Log.Path, modified);
        }

        named.Flush();

        lock (log.Gate)
        {
            segment.Repairs++;
            log.Damage.Set(segment, [.. segment.Damage.Except(ranges)]);
        }
    }

    private static void CorrectEpochs(Replacement replacement)
    {
        LogState log = replacement.Log;
        if (replacement.Epochs.Count == 0)
            return;
        lock (log.Gate)
        {
            foreach ((LeaderEpoch epoch, long from, long to) in replacement.Epochs)
                log.Touched |= log.Epochs.TryCorrect(epoch, from, to, log.End.Offset);
        }

        LogFlush.Run(log, FlushScope.All);
    }
}
