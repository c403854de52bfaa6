using Moldau.Protocol;
using Moldau.Replication.Registering;
using Moldau.Runtime.Files;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Directories;
using Moldau.Storage.Files;
using Moldau.Storage.Integrity;
using Moldau.Storage.Logs;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Recovery;

/// <summary>Represents intact batches of one leader epoch that follow each other in a file.</summary>
/// <param name="Name">The name of the file.</param>
/// <param name="Position">The position of the first batch.</param>
/// <param name="End">The position after the last one.</param>
/// <param name="From">The first offset.</param>
/// <param name="To">The offset after the last one.</param>
/// <param name="Epoch">Their leader epoch.</param>
internal readonly record struct KeptBatches(string Name, int Position, int End, long From, long To, LeaderEpoch Epoch);

/// <summary>
/// Keeps the batches that recovery cuts off behind a hole, in a file for each segment. The hole may be damage that another replica does not
/// have, and that replica may lack what follows. Blocking.
/// </summary>
public static class BehindHole
{
    private const string Prefix = OwnLogFiles.BehindHolePrefix;

    // A run is read at once.
    private const int RunBytes = 1024 * 1024;

    /// <summary>Returns whether a name is that of such a file, and not of a temporary one.</summary>
    public static bool IsFile(string name) => name.StartsWith(Prefix, StringComparison.Ordinal) && char.IsAsciiDigit(name[^1]);

    /// <summary>Returns whether a log keeps any. Does not block.</summary>
    public static bool HasBehindHole(this PartitionLog log) => log.State.Recovery.BehindHole.Length > 0;

    /// <summary>Returns batches that continue a log at an offset. The leader of an epoch writes each offset once.</summary>
    /// <param name="log">The log that keeps them.</param>
    /// <param name="next">The end of the log that is to be continued.</param>
    /// <param name="epoch">The leader epoch of its last record.</param>
    /// <param name="maxBytes">The maximum size, unless the first batch is larger.</param>
    public static ReadOnlyMemory<byte> ReadBehindHole(this PartitionLog log, long next, LeaderEpoch epoch, int maxBytes = int.MaxValue) =>
        GuardedReads.Run(
            log,
            state => Find(state.Recovery.BehindHole, next, epoch) is { } run ? Read(state, run, next, maxBytes) : default,
            default
        );

    /// <summary>
    /// Deletes the files when the log leads or has caught up, on a thread of its directory. Those with batches that may have been committed,
    /// and that it lacks, are first copied to a stray folder. A file that cannot be copied stays with the log for the next call.
    /// </summary>
    /// <param name="log">The log.</param>
    /// <param name="leaderInSyncSince">The epoch from which on its leader is known to have all committed records.</param>
    public static Task ReleaseBehindHoleAsync(this PartitionLog log, int? leaderInSyncSince) =>
        log.HasBehindHole() ? log.Directory.RunBlocking(() => Release(log, leaderInSyncSince ?? int.MaxValue)) : Task.CompletedTask;

    /// <summary>Finds what an earlier start has kept.</summary>
    internal static void Load(LogState log, IReadOnlyList<string> names)
    {
        foreach (string name in names.Where(IsFile))
            Add(log, name);
    }

    /// <summary>Returns the batches of each file.</summary>
    internal static IEnumerable<KeptBatches[]> FilesOf(LogState log) =>
        log.Recovery.BehindHole.GroupBy(static run => run.Name, static (_, each) => each.ToArray());

    /// <summary>Gives a log a file with batches. It has the format of a segment.</summary>
    internal static void Write(LogState log, KeptBatches[] runs, Func<KeptBatches, byte[]> read)
    {
        AtomicFile.Write(log.Files, Path.Join(log.Folder, NameOf(runs)), file =>
            Array.ForEach(runs, run => file.Write(file.Length, read(run)))
        );
        Add(log, NameOf(runs));
    }

    internal static byte[] BytesOf(LogState log, KeptBatches run)
    {
        using IFile file = log.Files.Open(Path.Join(log.Folder, run.Name), FileOpen.Read);
        return new FileRegion(file, run.Position, run.End - run.Position).ReadAll();
    }

    /// <summary>Keeps the rest of a segment that is about to be cut off. Without the space, the node may have lost records.</summary>
    internal static void Keep(LogState log, LogSegment segment, int position)
    {
        using OpenFile file = segment.Log.Acquire();
        KeptBatches[] runs = [.. RunsIn(file, "", position, segment.Size)];
        // There may be none, or a start that was interrupted has kept them already.
        if (!runs.ExceptBy(log.Recovery.BehindHole.Select(RecordsOf), RecordsOf).Any())
            return;
        try
        {
            Write(log, runs, run => new FileRegion(file, run.Position, run.End - run.Position).ReadAll());
        }
        catch (DiskException missing) when (log.Directory.StaysOnlineAfter(missing))
        {
            LogMessages.BehindHoleDropped(log.Directory.Logger, log.Partition, runs[0].From, runs[^1].To - 1, missing.Message);
            log.Directory.Runs.Add(LossSign.BatchesDropped, log.Folder);
            log.Files.DeleteFile(Path.Join(log.Folder, NameOf(runs) + SegmentNames.Temporary));
        }
    }

    private static (long, long, LeaderEpoch) RecordsOf(KeptBatches run) => (run.From, run.To, run.Epoch);

    private static string NameOf(KeptBatches[] runs) => $"{Prefix}{runs[0].From}.{runs[^1].To}";

    private static void Add(LogState log, string name)
    {
        List<KeptBatches> runs;
        using (IFile file = log.Files.Open(Path.Join(log.Folder, name), FileOpen.Read))
            runs = RunsIn(file, name, 0, (int)Math.Min(file.Length, int.MaxValue));
        log.Recovery.BehindHole = [.. log.Recovery.BehindHole.Where(kept => kept.Name != name), .. runs];
        if (runs.Count == 0)
            log.Files.DeleteFile(Path.Join(log.Folder, name));
    }

    private static List<KeptBatches> RunsIn(IRegionFile file, string name, int position, int size)
    {
        List<KeptBatches> runs = [];
        using var batches = new SegmentValidator(file, new SegmentBounds(0, long.MaxValue, size), position, 0);
        while (batches.MoveNext())
        {
            if (batches.Damage is not null)
                continue;
            var one = new KeptBatches(
                name,
                batches.Position,
                batches.EndPosition,
                batches.Header.BaseOffset,
                batches.NextOffset,
                batches.Header.LeaderEpoch
            );
            if (
                runs is [.., var last]
                && (last.End, last.To, last.Epoch) == (one.Position, one.From, one.Epoch)
                && one.End - last.Position <= RunBytes
            )
                runs[^1] = last with { End = one.End, To = one.To };
            else
                runs.Add(one);
        }

        return runs;
    }

    private static KeptBatches? Find(KeptBatches[] runs, long next, LeaderEpoch epoch)
    {
        int index = Array.FindIndex(runs, run => run.From <= next && next < run.To && (run.Epoch == epoch || Follows(run)));
        return index < 0 ? null : runs[index];

        // A later epoch continues a log whose last record precedes it here too.
        bool Follows(KeptBatches run) =>
            runs.Any(last => (last.Name, last.End, last.To, last.Epoch) == (run.Name, run.Position, next, epoch));
    }

    private static ReadOnlyMemory<byte> Read(LogState log, KeptBatches run, long next, int maxBytes)
    {
        byte[] bytes = BytesOf(log, run);
        using var batches = new SegmentValidator(new MemoryFile(bytes), new SegmentBounds(run.From, run.To, bytes.Length));
        (int from, int to) = (0, 0);
        while (batches.MoveToIntact(bytes.Length) && batches.Header.BaseOffset <= next)
        {
            if (batches.Header.BaseOffset < next)
                from = to = batches.EndPosition;
            else if (batches.Header.LeaderEpoch == run.Epoch && (to == from || batches.EndPosition - from <= maxBytes))
                (to, next) = (batches.EndPosition, batches.NextOffset);
        }

        return bytes.AsMemory(from..to);
    }

    // Another leader may have used the offsets.
    private static bool Lacks(PartitionLog log, KeptBatches run) =>
        run.To > log.LogStartOffset && (run.To > log.LogEndOffset || log.EpochForOffset((Offset)(run.To - 1)) != run.Epoch);

    private static void Release(PartitionLog log, int leaderInSyncSince)
    {
        // A move or a removal would take the files away.
        using HeldLog held = log.HoldSegments();
        foreach (KeptBatches[] file in held.State.Closed ? [] : FilesOf(held.State))
        {
            string path = Path.Join(log.FolderPath, file[0].Name);
            // An operator may have dumped and deleted it.
            bool isNeeded =
                file.Any(run => run.Epoch.Value < leaderInSyncSince && Lacks(log, run))
                && GuardedReads.Run(log, state => state.Files.FileExists(path), otherwise: true);
            string keptIn = GuardedReads.Run(log, state => Remove(state, file, isNeeded), otherwise: path);
            if (isNeeded)
                LogMessages.BehindHoleKept(log.Directory.Logger, log.Partition, file[0].From, file[^1].To - 1, keptIn);
        }
    }

    /// <summary>Deletes a file. If it is needed, returns the stray folder to which it was copied first.</summary>
    internal static string Remove(LogState log, KeptBatches[] file, bool isNeeded)
    {
        (string name, long from) = (file[0].Name, file[0].From);
        string folder = isNeeded ? StrayTail.Keep(log, [new TailPart(Path.Join(log.Folder, name), 0, file[^1].End, from)], from) : "";
        log.Recovery.BehindHole = Array.FindAll(log.Recovery.BehindHole, run => run.Name != name);
        AtomicFile.Remove(log.Files, log.Folder, name);
        return folder;
    }
}
