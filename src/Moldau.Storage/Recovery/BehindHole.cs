using Moldau.Protocol;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Files;
using Moldau.Storage.Integrity;
using Moldau.Storage.Logs;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Recovery;

/// <summary>
/// Keeps the batches that recovery has cut off behind a hole, until the replicas have been compared. The hole may have been damage, which
/// another replica does not have. They are in memory, and in a file for the case that the node ends before.
/// </summary>
public static class BehindHole
{
    private const string Name = "moldau.behind-hole";
    private const int BytesMax = 1024 * 1024;

    /// <summary>Returns whether a log keeps any.</summary>
    public static bool HasBehindHole(this PartitionLog log) => !log.State.Recovery.BehindHole.IsEmpty;

    /// <summary>Returns the intact batches that continue an epoch at an offset. The leader of an epoch writes each offset once.</summary>
    public static ReadOnlyMemory<byte> FindBehindHole(this PartitionLog log, long next, LeaderEpoch epoch, int maxBytes = int.MaxValue)
    {
        ReadOnlyMemory<byte> bytes = log.State.Recovery.BehindHole;
        if (bytes.IsEmpty)
            return bytes;
        using var batches = new SegmentValidator(new MemoryFile(bytes), new SegmentBounds(0, long.MaxValue, bytes.Length));
        (int from, int to) = (0, 0);
        while (batches.MoveToIntact(bytes.Length) && batches.Header.BaseOffset <= next)
        {
            if (batches.Header.BaseOffset < next)
                from = to = batches.EndPosition;
            else if (batches.Header.LeaderEpoch == epoch && (to == from || batches.EndPosition - from <= maxBytes))
                (to, next) = (batches.EndPosition, batches.NextOffset);
        }

        return bytes[from..to];
    }

    /// <summary>Frees them, and deletes their file. Blocking.</summary>
    public static void ForgetBehindHole(this PartitionLog log) => GuardedReads.Run(log, static state => Set(state, []), false);

    /// <summary>Reads what an earlier start has kept. Blocking.</summary>
    internal static void Load(LogState log, IReadOnlyList<string> names) =>
        log.Recovery.BehindHole = names.Contains(Name) ? FileHealing.ReadStored(log.Files, Path.Join(log.Folder, Name), BytesMax) : null;

    /// <summary>Keeps the rest of a segment that is about to be cut off. Blocking.</summary>
    internal static void Keep(LogState log, LogSegment segment, int position)
    {
        ReadOnlyMemory<byte> kept = log.Recovery.BehindHole;
        if (Math.Min(segment.Size - position, BytesMax - kept.Length) is not (> 0 and var bytes))
            return;
        using OpenFile file = segment.Log.Acquire();
        Set(log, [.. kept.Span, .. new FileRegion(file, position, bytes).ReadAll()]);
    }

    // Returns false if resources are missing, so that only the memory has changed.
    private static bool Set(LogState log, byte[] bytes)
    {
        log.Recovery.BehindHole = bytes;
        try
        {
            if (bytes.Length == 0)
                AtomicFile.Remove(log.Files, log.Folder, Name);
            else
                AtomicFile.Write(log.Files, Path.Join(log.Folder, Name), file => file.Write(0, bytes));
            return true;
        }
        catch (DiskException missing) when (log.Directory.StaysOnlineAfter(missing))
        {
            return false;
        }
    }
}
