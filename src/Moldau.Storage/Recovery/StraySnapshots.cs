using Moldau.Storage.Logs;
using Moldau.Storage.Segments;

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
        long newest = -1;
        foreach (long offset in log.Recovery.Snapshots)
        {
            if (offset <= usableUpTo)
                newest = Math.Max(newest, offset);
        }

        for (int i = log.Recovery.Snapshots.Count - 1; i >= 0; i--)
        {
            long offset = log.Recovery.Snapshots[i];
            if (offset >= newest || offset > usableUpTo || IsSegment(log, offset))
                continue;
            log.Files.DeleteFile(log.Recovery.SnapshotPath(offset));
            log.Recovery.RemoveSnapshot(offset);
        }
    }

    private static bool IsSegment(LogState log, long offset) => log.Segments[LogState.Floor(log.Segments, offset)].BaseOffset == offset;
}
