using Moldau.Protocol;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Manifests;
using Moldau.Storage.Recovery;

namespace Moldau.Storage.Directories;

/// <summary>Reads the offset checkpoints of a directory that is being opened, and provides them to its logs. Blocking.</summary>
internal sealed class StoredCheckpoints
{
    private readonly LogDirectory directory;
    private readonly Dictionary<TopicPartition, long> recoveryPoints,
        starts,
        cleaned;
    private readonly ILookup<TopicPartition, CheckpointEntry> watermarks;

    public StoredCheckpoints(LogDirectory directory)
    {
        this.directory = directory;
        recoveryPoints = CheckpointCheck.Open(directory, OffsetCheckpointFile.RecoveryPoint);
        starts = CheckpointCheck.Open(directory, OffsetCheckpointFile.LogStart);
        watermarks = CheckpointCheck.OpenHighWatermarks(directory, recoveryPoints).ToLookup(static each => each.Partition);
        cleaned = CheckpointCheck.Open(directory, OffsetCheckpointFile.Cleaner);
    }

    /// <summary>Gets whether any log has a recovery point.</summary>
    public bool HasRecoveryPoints => recoveryPoints.Count > 0;

    /// <summary>Gets the high watermarks of the logs that had committed records.</summary>
    public IEnumerable<CheckpointEntry> Committed => watermarks.SelectMany(static same => same).Where(static each => each.Offset > 0);

    /// <summary>Returns the checkpoints for a folder.</summary>
    public LogCheckpoints OfFolder(TopicPartition partition, string folder) =>
        Of(partition, watermarks[partition].Count() > 1 ? ManifestFile.TopicIdOf(directory.Files, folder) : Uuid.Zero);

    /// <summary>Returns the checkpoints of a partition, with the high watermark of a topic if there are those of several.</summary>
    public LogCheckpoints Of(TopicPartition partition, Uuid topicId)
    {
        CheckpointEntry own = watermarks[partition].DefaultIfEmpty().MaxBy(each => (!each.TopicId.IsOtherThan(topicId), each.Offset));
        (long recoveryPoint, long start) = (recoveryPoints.GetValueOrDefault(partition), starts.GetValueOrDefault(partition));
        return new LogCheckpoints(directory.Findings.WasClean, recoveryPoint, start, own.Offset, cleaned.GetValueOrDefault(partition, -1))
        {
            ProvenEnd = directory.HasDurableWatermarks ? own.Offset : 0,
            IsForeign = directory.Findings.HadForeignCheckpoints,
            TopicId = own.TopicId,
            Committed = own.TopicId.IsOtherThan(topicId)
                ? 0
                : watermarks[partition].LastOrDefault(each => each.TopicId == own.TopicId).Offset,
        };
    }
}
