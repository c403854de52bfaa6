using Moldau.Protocol;
using Moldau.Storage.Logs;
using Moldau.Storage.Recovery;

namespace Moldau.Storage.Directories;

/// <summary>
/// Represents a folder with a log, or with the copy of a log that was being moved, that was found when the store was opened.
/// </summary>
internal readonly record struct FoundLog(LogDirectory Directory, TopicPartition Partition, string Folder, LogCheckpoints Checkpoints)
{
    /// <summary>Gets whether the folder contains the copy of a log that was being moved.</summary>
    public bool IsFuture => Folder.EndsWith(FolderNames.FutureSuffix, StringComparison.Ordinal);

    /// <summary>Returns what a start would find of a log that is being closed cleanly.</summary>
    public static FoundLog Closing(LogState log)
    {
        var offsets = new LogCheckpoints(true, log.Flush.InPlace.Offset, log.LogStartOffset, log.HighWatermark, log.FirstDirty);
        return new FoundLog(log.Directory, log.Partition, log.Folder, offsets with { TopicId = log.TopicId });
    }
}
