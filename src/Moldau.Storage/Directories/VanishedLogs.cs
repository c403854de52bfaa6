using Moldau.Protocol;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Integrity;
using Moldau.Storage.Recovery;

namespace Moldau.Storage.Directories;

/// <summary>
/// Holds the logs that had committed records according to the checkpoints, and whose folders the start has not found. Their entries stay
/// in the checkpoints until they are accounted for, so that a start that ends early does not hide the loss from the next one.
/// Used by one thread at a time.
/// </summary>
public sealed class VanishedLogs
{
    private readonly LogStore store;
    private readonly HashSet<TopicPartition> explained = [];

    internal VanishedLogs(LogStore store) => this.store = store;

    /// <summary>Gets the partitions.</summary>
    public IEnumerable<TopicPartition> Partitions => Logs.Partitions;

    internal UnopenedLogs Logs { get; } = new();

    /// <summary>Returns the checkpointed end of such a log, and whether it is certainly that of the replica; null if there is none.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="config">The configuration of its topic.</param>
    /// <param name="assignedDirectory">The directory that the metadata have for the replica.</param>
    public (long End, bool IsCertain)? Find(TopicPartition partition, LogConfig config, Uuid? assignedDirectory)
    {
        if (Logs.Find(partition) is not { } lost)
            return null;
        // Checkpoints have no topic ids. That of a crashed node may still name an earlier topic, whose folder was deleted soon after it.
        bool isSlowToDelete = config.FileDeleteDelayMs > 2 * store.Options.HighWatermarkCheckpointIntervalMs,
            isCurrent = lost.Checkpoints.Clean || (isSlowToDelete && assignedDirectory == lost.Directory.Id);
        return (lost.Checkpoints.HighWatermark, isCurrent && !explained.Contains(partition));
    }

    /// <summary>Adds the log that a folder of another topic may have displaced. That is certain if the checkpoints reach beyond the folder.</summary>
    public void AddDisplacedBy(PartitionLog other)
    {
        var checkpoints = new LogCheckpoints(other.Directory.WasClean, 0, 0, other.HighWatermark, -1);
        Add(other.Directory, other.Partition, checkpoints, isExplained: !other.Damage.Any(range => range.To >= other.LogEndOffset));
    }

    /// <summary>Returns whether the last run has ended without the checkpoint of a clean stop for such a log.</summary>
    public bool FollowsCrash(TopicPartition partition) => Logs.Find(partition) is { Checkpoints.Clean: false };

    /// <summary>Forgets a log. With a remedy, its folder is reported as damage that has been repaired.</summary>
    public void Forget(TopicPartition partition, string? remedy = null)
    {
        if (Logs.Take(partition) is { } lost && remedy is not null)
            lost.Directory.Report(new DamagedFile(lost.Folder, "the folder is missing", true, remedy));
    }

    /// <summary>Replaces a log with one that has its offsets, and whose records are all damaged. Blocking.</summary>
    /// <exception cref="IOException">The directory fails, or resources are missing. The call can be repeated.</exception>
    public PartitionLog OpenAsDamaged(TopicPartition partition, Uuid topicId, LogConfig config)
    {
        FoundLog lost = Logs.Find(partition)!.Value;
        store.Files.CreateDirectory(lost.Folder);
        PartitionMetadataFile.Write(store.Files, lost.Folder, topicId);
        lost.Directory.NamesChanged();
        LogCheckpoints checkpoints = lost.Checkpoints with { Clean = false, ProvenEnd = lost.Checkpoints.HighWatermark };
        PartitionLog log = StoreOpening.Open(store, lost with { Checkpoints = checkpoints }, config, lost.Directory.NowMs);
        Forget(partition);
        return log;
    }

    /// <summary>Raises the end of such a log to that of its last entry in a journal.</summary>
    internal void Reached(TopicPartition partition, long end)
    {
        if (Logs.Find(partition) is { } lost && end > lost.Checkpoints.HighWatermark)
            Logs.Add(lost with { Checkpoints = lost.Checkpoints with { HighWatermark = end } });
    }

    internal void Add(LogDirectory directory, TopicPartition partition, LogCheckpoints checkpoints, bool isExplained)
    {
        Logs.Add(new FoundLog(directory, partition, Path.Join(directory.Path, partition.ToString()), checkpoints));
        if (isExplained)
            explained.Add(partition);
    }
}
