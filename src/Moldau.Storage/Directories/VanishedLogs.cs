using Moldau.Protocol;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Integrity;
using Moldau.Storage.Recovery;

namespace Moldau.Storage.Directories;

/// <summary>
/// Holds the logs that had committed records according to the checkpoints, and whose folders the start has not found. Used by one thread
/// at a time.
/// </summary>
public sealed class VanishedLogs
{
    private readonly LogStore store;
    private readonly Dictionary<TopicPartition, FoundLog> logs = [];

    internal VanishedLogs(LogStore store) => this.store = store;

    /// <summary>
    /// Accounts for the missing log of a partition that was assigned to this node before its start. The only replica gets a log whose
    /// records are all damaged, so that their offsets are not used again. Returns null if the log is to begin empty. Blocking.
    /// </summary>
    /// <exception cref="IOException">The directory fails, or resources are missing.</exception>
    public PartitionLog? Replace(TopicPartition partition, Uuid topicId, LogConfig config, Uuid? assignedDirectory, bool isOnlyReplica)
    {
        // The checkpoint of a crashed node may still name an earlier topic, whose folder was deleted soon after it.
        bool isSlowToDelete = config.FileDeleteDelayMs > 2 * store.Options.HighWatermarkCheckpointIntervalMs;
        if (
            !logs.Remove(partition, out FoundLog lost)
            || !(lost.Checkpoints.Clean || (isSlowToDelete && assignedDirectory == lost.Directory.Id))
        )
            return null;
        if (!isOnlyReplica)
        {
            lost.Directory.Report(new DamagedFile(lost.Folder, "the folder is missing", true, "the log is copied again from the leader"));
            return null;
        }

        store.Files.CreateDirectory(lost.Folder);
        PartitionMetadataFile.Write(store.Files, lost.Folder, topicId);
        lost.Directory.NamesChanged();
        LogCheckpoints checkpoints = lost.Checkpoints with { Clean = false, ProvenEnd = lost.Checkpoints.HighWatermark };
        return StoreOpening.Open(store, lost with { Checkpoints = checkpoints }, config, lost.Directory.NowMs);
    }

    internal void Add(in FoundLog log) => logs[log.Partition] = log;
}
