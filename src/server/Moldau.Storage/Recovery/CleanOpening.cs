using Moldau.Protocol.Batches;
using Moldau.Storage.Files;
using Moldau.Storage.Indexes;
using Moldau.Storage.Logs;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Recovery;

/// <summary>
/// Opens a log that was closed cleanly: the end is found from the last index entry, and the producers are in the last snapshot.
/// </summary>
internal static class CleanOpening
{
    /// <summary>
    /// Opens a log. Returns false if the active segment is not as a clean stop leaves it, so that the log has to be recovered.
    /// </summary>
    public static bool Try(LogState log, long provenEnd, long nowMs)
    {
        LogSegment active = log.Active;
        // A clean stop stores the log end as the recovery point. No checksum has confirmed the end that the headers tell.
        if (!active.IndexesFit() || !FindEnd(active, out long next) || (provenEnd > 0 && next != provenEnd))
            return false;
        active.IndexesTrusted = true;
        log.End = log.Flush.InPlace = new LogMark(next, active.BaseOffset, active.Size);
        LogDeletion.DeleteSnapshotsAbove(log, next);
        StraySnapshots.Clear(log);
        // Without a snapshot the whole log is read: open transactions would otherwise pass for committed ones.
        if (log.Recovery.Snapshots.Count > 0 || next > log.LocalStartOffset)
            ProducerReplay.Rebuild(log, nowMs);
        else
            log.Producers.Clear(next);
        // The next clean stop writes the snapshot that is missing.
        log.Touched |= next > log.LocalStartOffset && !log.Recovery.Snapshots.Contains(next);
        return true;
    }

    private static bool FindEnd(LogSegment active, out long next)
    {
        next = active.BaseOffset;
        if (active.Size == 0)
            return true;
        OffsetPosition last = active.Offsets.Last;
        using OpenFile file = active.Log.Acquire();
        var walk = new BatchWalker(file, last.Position, active.Size, stackalloc byte[Limits.WalkWindowBytes]);
        while (walk.MoveNext())
            next = walk.Header.LastOffset + 1;

        return walk.State == BatchScan.End;
    }
}
