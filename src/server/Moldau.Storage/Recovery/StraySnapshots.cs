using Moldau.Storage.Logs;

namespace Moldau.Storage.Recovery;

/// <summary>
/// Removes producer snapshots that do not belong to the start of a segment. Clean stops and recovery checkpoints create them within the
/// active segment.
/// </summary>
internal static class StraySnapshots
{
    /// <summary>Removes snapshots that a later one replaces. Called with the lock held.</summary>
    public static void Clear(LogState log, long usableUpTo = long.MaxValue)
    {
        long newest = log.Recovery.Snapshots.LastOrDefault(offset => offset <= usableUpTo, -1);
        Delete(log, offset => offset < newest && log.SegmentAt(offset).BaseOffset != offset);
    }

    /// <summary>Deletes the snapshots that match a rule at once, the newest first. Called with the lock held.</summary>
    public static void Delete(LogState log, Func<long, bool> rule)
    {
        foreach (long offset in log.Recovery.Snapshots.Where(rule).Reverse())
        {
            log.Files.DeleteFile(log.Recovery.SnapshotPath(offset));
            log.Recovery.RemoveSnapshot(offset);
        }
    }
}
