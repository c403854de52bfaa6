using System.Collections.Immutable;
using Moldau.Protocol;

namespace Moldau.Tiering.Backups;

/// <summary>Represents a state of the cluster that can be restored. It needs no round and no other metadata. Immutable.</summary>
/// <param name="BeganMs">The time before the first partition was cut.</param>
/// <param name="Metadata">The metadata. Only a point that ends a history has deleted topics.</param>
/// <param name="Logs">The descriptions of the partitions. Each has its own <see cref="SavedLog.SavedAtMs"/>.</param>
public sealed record RestorePoint(long BeganMs, SavedMetadata Metadata, ImmutableArray<SavedLog> Logs)
{
    /// <summary>Gets whether all brokers recorded outages and <see cref="TopicReturns"/>. Earlier releases do neither.</summary>
    public bool HasGapRecords { get; init; }

    /// <summary>Returns the point that ends a history: the newest state of a backup, which has metadata and rounds.</summary>
    public static RestorePoint Of(BackupState state)
    {
        // Without an edition, the log of a deleted topic is not moved onto the objects of a cluster that has restored it.
        IEnumerable<SavedLog> logs =
            from topic in state.Metadata!.Topics
            from log in state.LogsOf(topic)
            let isFinal = state.Logs[log.Key].Log.Status == SavedLogStatus.Final
            select topic.DeletedAtMs is null ? log : log with { Status = isFinal ? SavedLogStatus.Final : log.Status, Edition = 0 };
        return new RestorePoint(state.Cover()!.NewestAtMs, state.Metadata, [.. logs]);
    }

    /// <summary>Returns the point with only some of its topics.</summary>
    public RestorePoint Only(Func<SavedTopic, bool> isWanted)
    {
        HashSet<Uuid> others = [.. Metadata.Topics.Where(topic => !isWanted(topic)).Select(static topic => topic.Id)];
        return this with
        {
            Metadata = Metadata with { Topics = Metadata.Topics.RemoveAll(topic => others.Contains(topic.Id)) },
            Logs = Logs.RemoveAll(log => others.Contains(log.Partition.TopicId)),
        };
    }

    /// <summary>Returns the point as the state of a backup with one round.</summary>
    public BackupState ToState() =>
        BackupState.Empty.With(new BackupRound(new RoundHeader(RoundHeader.NoNode, default, BeganMs), Logs)) with
        {
            Metadata = Metadata,
        };
}
