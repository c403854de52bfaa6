using System.Collections.Concurrent;
using Moldau.Protocol;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Integrity;
using Moldau.Storage.Logs;
using Moldau.Storage.Recovery;

namespace Moldau.Storage.Directories;

/// <summary>
/// Holds the logs that had committed records according to the checkpoints, and whose folders the start has not found. Their entries stay
/// in the checkpoints until they are accounted for, so that a start that ends early does not hide the loss from the next one.
/// Used by one thread at a time, unless a member says otherwise.
/// </summary>
public sealed class VanishedLogs
{
    private readonly LogStore store;
    private readonly HashSet<TopicPartition> explained = [];

    // One log for each topic of a name, since only the metadata tell which is current. One without a topic id comes last.
    private readonly ConcurrentDictionary<TopicPartition, FoundLog[]> logs = new();

    internal VanishedLogs(LogStore store) => this.store = store;

    /// <summary>Gets the partitions.</summary>
    public IEnumerable<TopicPartition> Partitions => logs.Keys;

    /// <summary>Gets the logs. Thread-safe.</summary>
    internal IEnumerable<FoundLog> Logs => logs.Values.SelectMany(static same => same);

    /// <summary>Returns the checkpointed end of such a log, and whether it is certainly that of a topic; null if there is none.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="topicId">The id of its topic.</param>
    /// <param name="config">The configuration of its topic.</param>
    /// <param name="assignedDirectory">The directory that the metadata have for the replica.</param>
    public (long End, bool IsCertain)? Find(TopicPartition partition, Uuid topicId, LogConfig config, Uuid? assignedDirectory) =>
        Find(partition, topicId) is { Checkpoints: var stored }
            ? (stored.HighWatermark, stored.TopicId == topicId || IsUnexplained(partition, config, assignedDirectory))
            : null;

    /// <summary>Returns whether the checkpoint records that such a log was of a topic.</summary>
    public bool IsOf(TopicPartition partition, Uuid topicId) => Find(partition, topicId)?.Checkpoints.TopicId == topicId;

    /// <summary>Keeps what is known of the log of a topic, and forgets that of any other topic with its name.</summary>
    public void Retain(TopicPartition partition, Uuid topicId) => Remove(partition, lost => lost.Checkpoints.TopicId.IsOtherThan(topicId));

    /// <summary>Returns whether the node itself cannot have removed or moved the folder of such a log.</summary>
    public bool IsUnexplained(TopicPartition partition, LogConfig config, Uuid? assignedDirectory)
    {
        // The checkpoint of a crashed node may still name a log whose folder was deleted soon after it.
        bool isSlowToDelete = config.FileDeleteDelayMs > 2 * store.Options.HighWatermarkCheckpointIntervalMs;
        return Find(partition) is { } lost
            && (lost.Checkpoints.Clean || (isSlowToDelete && assignedDirectory == lost.Directory.Id))
            && !explained.Contains(partition);
    }

    /// <summary>Adds the log that a folder of another topic may have displaced, unless the checkpoint has told that.</summary>
    public void AddDisplacedBy(PartitionLog other)
    {
        // Without a topic id, it is certain only if the checkpoints reach beyond the folder.
        var checkpoints = new LogCheckpoints(other.Directory.Findings.WasClean, 0, 0, other.HighWatermark, -1) { Committed = 0 };
        if (Find(other.Partition) is null)
            Add(other.Directory, other.Partition, checkpoints, isExplained: !other.Damage.Any(range => range.To >= other.LogEndOffset));
    }

    /// <summary>Returns whether the last run has ended without the checkpoint of a clean stop for such a log.</summary>
    public bool FollowsCrash(TopicPartition partition) => Find(partition) is { Checkpoints.Clean: false };

    /// <summary>Forgets a log. With a remedy, its folder is reported as damage that has been repaired.</summary>
    public void Forget(TopicPartition partition, string? remedy = null)
    {
        if (remedy is not null && Find(partition) is { } lost)
            lost.Directory.Report(new DamagedFile(lost.Folder, "the folder is missing", true, remedy));
        Remove(partition, static _ => true);
    }

    /// <summary>Replaces a log with one that has its offsets, and whose records are all damaged. Blocking.</summary>
    /// <exception cref="IOException">The directory fails, or resources are missing. The call can be repeated.</exception>
    public PartitionLog OpenAsDamaged(TopicPartition partition, Uuid topicId, LogConfig config)
    {
        FoundLog lost = Find(partition, topicId)!.Value;
        store.Files.CreateDirectory(lost.Folder);
        PartitionMetadataFile.Write(store.Files, lost.Folder, topicId);
        lost.Directory.NamesChanged();
        LogCheckpoints checkpoints = lost.Checkpoints with { Clean = false, ProvenEnd = lost.Checkpoints.HighWatermark, Committed = null };
        PartitionLog log = StoreOpening.Open(store, lost with { Checkpoints = checkpoints }, config, lost.Directory.NowMs);
        Forget(partition);
        return log;
    }

    /// <summary>Adds the log that the checkpoint names if its folder has that of another topic. Thread-safe.</summary>
    internal void AddIfDisplaced(in FoundLog folder, Uuid topicId)
    {
        if (folder.Checkpoints.HighWatermark > 0 && folder.Checkpoints.TopicId.IsOtherThan(topicId))
            Add(folder);
    }

    /// <summary>Returns whether the entries in the checkpoints are not those of a log, and must stay. Thread-safe.</summary>
    internal bool IsDisplacedBy(LogState log) =>
        Of(log.Partition).Any(lost => lost.Directory == log.Directory && lost.Checkpoints.TopicId.IsOtherThan(log.TopicId));

    internal void Add(LogDirectory directory, TopicPartition partition, LogCheckpoints checkpoints, bool isExplained)
    {
        Add(new FoundLog(directory, partition, Path.Join(directory.Path, partition.ToString()), checkpoints));
        if (isExplained)
            explained.Add(partition);
    }

    // The directory from which a log was moved may still name it, with an earlier end.
    private void Add(FoundLog log) =>
        logs[log.Partition] = [
            .. from each in Of(log.Partition).Append(log)
            group each by each.Checkpoints.TopicId into same
            orderby same.Key == Uuid.Zero
            select same.MaxBy(static each => each.Checkpoints.HighWatermark),
        ];

    private void Remove(TopicPartition partition, Predicate<FoundLog> rule)
    {
        FoundLog[] all = Of(partition);
        if (Array.FindAll(all, lost => !rule(lost)) is [_, ..] kept)
            logs[partition] = kept;
        else
            logs.TryRemove(partition, out _);
        foreach (FoundLog lost in Array.FindAll(all, rule))
            lost.Directory.HighWatermarksChanged = true;
    }

    private FoundLog[] Of(TopicPartition partition) => logs.GetValueOrDefault(partition, []);

    private FoundLog? Find(TopicPartition partition, Uuid topicId = default) =>
        Array.FindAll(Of(partition), lost => !lost.Checkpoints.TopicId.IsOtherThan(topicId)) is [var first, ..] ? first : null;
}
