using Moldau.Protocol;
using Moldau.Storage.Files;
using Moldau.Storage.Logs;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Directories;

/// <summary>Keeps the records that a truncation is about to remove, as segments in a stray folder. Blocking.</summary>
public static class StrayTail
{
    /// <summary>Copies the batches from an offset on durably. Returns the folder.</summary>
    /// <exception cref="LogUnavailableException">The log is closed, or its directory is offline or lacks the space.</exception>
    public static string Keep(PartitionLog log, long offset)
    {
        using HeldLog held = log.HoldSegments();
        LogState state = held.State;
        (LogSegment[] segments, int position) = log.Locked(_ => Locate(state, offset), beforehand: () => LogReader.Prepare(state, offset));
        string folder = Path.Join(state.Directory.Path, FolderNames.Stray(log.Partition, state.Directory.Unique()));
        return log.Unlocked(() =>
        {
            // Each attempt would fill the volume.
            if (!state.Directory.Space.HasRoomFor(segments.Sum(static each => (long)each.Size) - position, SpaceUse.OwnTopics))
                throw new DiskException(DiskFailure.Full, folder, $"{folder}: no space to keep the records from offset {offset} on");
            try
            {
                state.Files.CreateDirectory(folder);
                foreach (LogSegment segment in segments)
                    Copy(state, segment, segment == segments[0] ? position : 0, folder);
                state.Files.FlushDirectory(folder);
                state.Files.FlushDirectory(state.Directory.Path);
                return folder;
            }
            catch (DiskException missing) when (missing.Failure is DiskFailure.Full or DiskFailure.Exhausted)
            {
                // Each attempt would leave a folder.
                state.Files.DeleteDirectory(folder);
                throw;
            }
        });
    }

    private static (LogSegment[] Segments, int Position) Locate(LogState log, long offset)
    {
        LogSegment[] segments = log.Segments[LogState.Floor(log.Segments, offset)..];
        return (segments, segments[0].CutPosition(offset));
    }

    private static void Copy(LogState log, LogSegment segment, int position, string folder)
    {
        using IFile source = log.Files.Open(segment.Log.Path, FileOpen.Read),
            target = log.Files.Open(Path.Join(folder, SegmentNames.File(segment.BaseOffset, SegmentNames.Log)), FileOpen.CreateEmpty);
        log.Directory.Written(FileCopy.Run(new FileRegion(source, position, segment.Size - position), target, 0));
        target.Flush();
    }
}
