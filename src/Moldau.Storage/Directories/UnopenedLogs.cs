using System.Collections.Concurrent;
using Moldau.Protocol;
using Moldau.Storage.Logs;
using Moldau.Storage.Recovery;

namespace Moldau.Storage.Directories;

/// <summary>Holds logs that are not open, and whose entries in the checkpoint files are kept. Thread-safe.</summary>
internal sealed class UnopenedLogs
{
    private readonly ConcurrentDictionary<TopicPartition, FoundLog> logs = new();

    public ICollection<TopicPartition> Partitions => logs.Keys;

    public ICollection<FoundLog> Logs => logs.Values;

    /// <summary>Returns the log of a partition; null if there is none.</summary>
    public FoundLog? Find(TopicPartition partition) => logs.TryGetValue(partition, out FoundLog log) ? log : null;

    /// <summary>Adds a log that is not open.</summary>
    public void Add(in FoundLog log) => logs[log.Partition] = log;

    /// <summary>Adds a log that is being closed.</summary>
    public void Add(LogState log) =>
        logs[log.Partition] = new FoundLog(
            log.Directory,
            log.Partition,
            log.Folder,
            new LogCheckpoints(true, log.Flush.InPlace.Offset, log.LogStartOffset, log.HighWatermark, log.FirstDirty)
            {
                TopicId = log.TopicId,
            }
        );

    /// <summary>Removes and returns a log, which the caller opens, renames or deletes. Returns null if there is none.</summary>
    public FoundLog? Take(TopicPartition partition) => logs.TryRemove(partition, out FoundLog log) ? log : null;

    /// <summary>
    /// Returns whether all of them in a directory were closed cleanly. Otherwise the directory must not be marked as clean, since the next
    /// program would not recover them.
    /// </summary>
    public bool AreClean(LogDirectory directory) => logs.Values.All(log => log.Directory != directory || log.Checkpoints.Clean);
}
