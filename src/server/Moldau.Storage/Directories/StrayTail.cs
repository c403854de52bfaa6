using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Storage.Files;
using Moldau.Storage.Logs;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Directories;

/// <summary>Represents the batches of a file between two positions, none of which is below an offset.</summary>
internal readonly record struct TailPart(string Path, int Position, int End, long BaseOffset);

/// <summary>Keeps records that leave the end of a log, as segments in a stray folder. Blocking.</summary>
public static class StrayTail
{
    /// <summary>Copies the batches from an offset on durably. Returns the folder.</summary>
    /// <exception cref="LogUnavailableException">The log is closed, or its directory is offline or lacks the space.</exception>
    public static string Keep(PartitionLog log, long offset)
    {
        using HeldLog held = log.HoldSegments();
        LogState state = held.State;
        TailPart[] parts = log.Locked(_ => Locate(state, offset), beforehand: () => LogReader.Prepare(state, offset));
        return log.Unlocked(() => Keep(state, parts, offset));
    }

    /// <summary>Copies parts of files, which have the batches from an offset on, durably. Returns the folder.</summary>
    internal static string Keep(LogState log, TailPart[] parts, long offset)
    {
        string folder = Path.Join(log.Directory.Path, FolderNames.Stray(log.Partition, log.Directory.Unique()));
        // Each attempt would fill the volume.
        if (!log.Directory.Space.HasRoomFor(parts.Sum(static each => (long)each.End - each.Position), SpaceUse.OwnTopics))
            throw new DiskException(DiskFailure.Full, folder, $"{folder}: no space to keep the records from offset {offset} on");
        try
        {
            log.Files.CreateDirectory(folder);
            Array.ForEach(parts, part => Copy(log, part, folder));
            log.Files.FlushDirectory(folder);
            log.Files.FlushDirectory(log.Directory.Path);
            return folder;
        }
        catch (DiskException missing) when (missing.Failure is DiskFailure.Full or DiskFailure.Exhausted)
        {
            // Each attempt would leave a folder.
            log.Files.DeleteDirectory(folder);
            throw;
        }
    }

    private static TailPart[] Locate(LogState log, long offset) =>
        [
            .. log.SegmentsFrom(offset)
                .Select(
                    (each, index) => new TailPart(each.Log.Path, index == 0 ? each.CutPosition(offset) : 0, each.Size, each.BaseOffset)
                ),
        ];

    private static void Copy(LogState log, TailPart part, string folder)
    {
        using IFile source = log.Files.Open(part.Path, FileOpen.Read),
            target = log.Files.Open(SegmentNames.PathIn(folder, part.BaseOffset, SegmentNames.Log), FileOpen.CreateEmpty);
        log.Directory.Written(FileCopy.Run(new FileRegion(source, part.Position, part.End - part.Position), target, 0));
        target.Flush();
    }
}
