using Moldau.Protocol;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Integrity;
using Moldau.Storage.Recovery;

namespace Moldau.Storage.Directories;

/// <summary>
/// Holds the logs that had committed records according to the checkpoints, and whose folders the start has not found. Their entries stay
/// in the checkpoints until they are accounted for, so that a start that ends early does not hide the loss from the next one.
/// </summary>
public sealed class VanishedLogs
{
    private readonly LogStore store;
    private readonly Dictionary<TopicPartition, Uuid> topics = [];

    internal VanishedLogs(LogStore store) => this.store = store;

    internal UnopenedLogs Logs { get; } = new();

    /// <summary>Keeps the logs of partitions that were assigned to this node before its start, and forgets the others.</summary>
    /// <param name="topicOf">Returns the id of the topic of such a partition; null for any other.</param>
    public void Identify(Func<TopicPartition, Uuid?> topicOf)
    {
        foreach (TopicPartition partition in Logs.Partitions)
        {
            if (topicOf(partition) is { } topicId)
                topics[partition] = topicId;
            else
                Logs.Take(partition);
        }
    }

    /// <summary>
    /// Accounts for a missing log, after <see cref="Identify"/> and on the same thread. A replica that will lead gets a log whose records are all
    /// damaged, so that they are repaired, and their offsets not used again. Returns null if the log is to begin empty. Blocking.
    /// </summary>
    /// <exception cref="IOException">The directory fails, or resources are missing. The call can be repeated.</exception>
    public PartitionLog? Replace(TopicPartition partition, Uuid topicId, LogConfig config, Uuid? assignedDirectory, bool willLead)
    {
        if (Logs.Find(partition) is not { } lost)
            return null;
        // The checkpoint of a crashed node may still name an earlier topic, whose folder was deleted soon after it.
        bool isSlowToDelete = config.FileDeleteDelayMs > 2 * store.Options.HighWatermarkCheckpointIntervalMs,
            isOwn =
                topics.GetValueOrDefault(partition) == topicId
                && (lost.Checkpoints.Clean || (isSlowToDelete && assignedDirectory == lost.Directory.Id));
        PartitionLog? log = isOwn && willLead ? OpenAsDamaged(lost, topicId, config) : null;
        if (isOwn && !willLead)
            lost.Directory.Report(new DamagedFile(lost.Folder, "the folder is missing", true, "the log is copied again from the leader"));
        Logs.Take(partition);
        return log;
    }

    private PartitionLog? OpenAsDamaged(in FoundLog lost, Uuid topicId, LogConfig config)
    {
        store.Files.CreateDirectory(lost.Folder);
        PartitionMetadataFile.Write(store.Files, lost.Folder, topicId);
        lost.Directory.NamesChanged();
        LogCheckpoints checkpoints = lost.Checkpoints with { Clean = false, ProvenEnd = lost.Checkpoints.HighWatermark };
        return StoreOpening.Open(store, lost with { Checkpoints = checkpoints }, config, lost.Directory.NowMs);
    }
}
