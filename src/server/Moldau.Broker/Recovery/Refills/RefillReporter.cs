using Moldau.Broker.Backups;
using Moldau.Broker.Partitions;
using Moldau.Broker.Publishing;
using Moldau.Metadata;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Recovery.Refills;

/// <summary>Creates the <see cref="RefillReport"/> of this broker. Takes time in proportion to its partitions. Thread-safe.</summary>
/// <param name="services">The services of the backup.</param>
/// <param name="metadata">The published metadata.</param>
/// <param name="hosted">Its partitions.</param>
/// <param name="refill">Fills its logs.</param>
/// <param name="known">Returns the state of the backup that it has read last.</param>
internal sealed class RefillReporter(
    BackupServices services,
    MetadataCache metadata,
    PartitionTable hosted,
    TopicRefill refill,
    Func<BackupState> known
)
{
    /// <summary>Returns the report, with the refills of a topic.</summary>
    public RefillReport Report(Uuid topicId)
    {
        // First, so that each refill that has ended by then is found.
        PartitionRefill[] led =
        [
            .. from partition in hosted.All
            where partition.TopicId == topicId && partition.Leadership.Leader == services.NodeId
            select new PartitionRefill(partition.Name.Partition, (sbyte)RefillState.Unknown, null),
        ];
        return new RefillReport(
            [.. refill.ProgressOf(topicId).UnionBy(led, static each => each.Partition)],
            [.. Leaderless(known())],
            HasTopic: metadata.Image.Topics.Find(topicId) is not null
        );
    }

    private IEnumerable<SavedReplica> Leaderless(BackupState state)
    {
        // The leaders of tiered partitions fill __remote_log_metadata from the store. One that cannot would give its segments up.
        long completeAtMs = services.TakesPoints && state.Cover() is { UnsavedPartitions: 0 } cover ? cover.CompleteAtMs : 0;
        foreach (HostedPartition partition in hosted.All.Where(static each => each.Leadership.Leader < 0))
        {
            (string topic, int number) = partition.Name;
            if (topic == TopicNames.RemoteLogMetadata)
                yield return new(topic, number, partition.LogEndOffset, 0, 0, completeAtMs);
            else if (state.Find(partition.TopicId, number) is { } saved)
                yield return new(topic, number, partition.LogEndOffset, saved.Log.StartOffset, saved.Log.EndOffset, state.SavedAtMs(saved));
        }
    }
}
