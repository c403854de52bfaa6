using Moldau.Storage.Integrity;
using Moldau.Storage.Logs;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Scrubbing;

/// <summary>Checks the small files of one log, and its segments up to the end that it had at the beginning. Blocking.</summary>
internal sealed class LogScrub(ScrubPass pass, LogState log)
{
    /// <summary>Returns the steps from the segment of an offset on, each with the bytes that it counts.</summary>
    public IEnumerable<long> Steps(long from) => SmallFiles().Concat(Segments(from));

    private IEnumerable<long> SmallFiles()
    {
        Check(ReplaceLostFolder);
        yield return Check(TopicIdCheck.Scrub) + Check(EpochCheck.Scrub);
        Check(DamageFile.Scrub);
        Check(static log => log.Manifest.Scrub());
        long[] snapshots;
        lock (log.Gate)
            snapshots = [.. log.Recovery.Snapshots];
        foreach (long offset in snapshots)
            yield return Check(log => SnapshotCheck.Scrub(log, offset));
    }

    // The other checks then find each of its files missing.
    private static void ReplaceLostFolder(LogState log)
    {
        if (log.Files.DirectoryExists(log.Folder) || !log.Files.DirectoryExists(log.Directory.Path))
            return;
        log.Files.CreateDirectory(log.Folder);
        log.Files.FlushDirectory(log.Directory.Path);
        log.Directory.Report(new DamagedFile(log.Folder, "the folder is missing", true, "created again"));
    }

    // The lock keeps the folder and the segments in place.
    private long Check(Action<LogState> check)
    {
        lock (log.SwapGate)
        {
            if (!log.Closed)
                check(log);
        }

        return Limits.ScrubFileBytes;
    }

    private IEnumerable<long> Segments(long from)
    {
        long end = log.End.Offset;
        for (int attempt = 0; !log.Closed; )
        {
            LogSegment segment = log.SegmentAt(from);
            using var scrub = new SegmentScrub(pass, log, segment);
            while (scrub.TryStep(out long bytes))
                yield return bytes;
            yield return Limits.ScrubFileBytes;
            // What has taken the place of a segment that changed is read instead.
            if (!scrub.IsComplete && attempt++ < Limits.ReadRetries)
                continue;
            if (scrub.WasActive || scrub.NextOffset > end)
                break;
            (from, attempt) = (scrub.NextOffset, 0);
            pass.Position = new ScrubPosition(log.Partition, from);
        }

        // With the checksums of the segments that had none.
        Check(static log => log.Manifest.TrySave());
    }
}
