using Moldau.Broker.Publishing;
using Moldau.Metadata;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Backups.Restoring;

/// <summary>Finds a deleted topic in the backup, and completes the request that creates it again (<see cref="RestoredTopicId"/>).</summary>
internal sealed class TopicReturn(BackupServices services, NodeBackup backup, MetadataCache metadata)
{
    // For so long after a deletion its leaders may still be saving the last records.
    private static readonly TimeSpan FinalTime = TimeSpan.FromSeconds(10),
        Poll = TimeSpan.FromMilliseconds(250);

    /// <summary>Fills in the partitions, replicas, settings and id of a topic. Returns why it cannot be restored.</summary>
    /// <param name="topic">The topic in the request.</param>
    /// <param name="wantedId">The id of the deleted topic; empty for the one that was deleted last.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public async Task<ApiError> CompleteAsync(CreateTopicsRequest.CreatableTopic topic, string wantedId, CancellationToken cancellation)
    {
        if (metadata.Image.Topics.Find(topic.Name) is not null)
            return new ApiError(
                ErrorCode.TopicAlreadyExists,
                $"Topic '{topic.Name}' exists. Delete it to restore an earlier one by its id."
            );
        try
        {
            (BackupState state, SavedTopic? found) = await FindAsync(topic.Name, wantedId, cancellation);
            if (found is null)
                return new ApiError(
                    ErrorCode.UnknownTopicOrPartition,
                    $"The backup has no such topic that was deleted within the last {services.Options.DeletedTopicMs} ms."
                );
            BrokerRegistration[] brokers = [.. metadata.Image.Cluster.Brokers.Values.Where(static broker => broker.IsActive)];
            long aliveMs = services.NowMs - services.Options.AgeMs;
            // Such a leader would begin with an empty log.
            if (
                Array.Find(brokers, broker => !state.LastRounds.Values.Any(round => round.NodeId == broker.Id && round.TimeMs > aliveMs)) is
                { } without
            )
                return new ApiError(
                    ErrorCode.InvalidRequest,
                    $"Broker {without.Id} takes no part in the backup, and could not restore its partitions."
                );
            int epoch =
                Enumerable.Range(0, found.Partitions).Max(number => state.Find(found.Id, number)?.Log.Version.LeaderEpoch ?? 0)
                + LogSource.EpochJump;
            (topic.NumPartitions, topic.ReplicationFactor) = (found.Partitions, (short)Math.Clamp(brokers.Length, 1, found.Replicas));
            topic.Assignments = [];
            topic.Configs =
            [
                .. found
                    .Configs.Add(new(RestoredTopicId.Key, new RestoredTopicId(found.Id, epoch).ToString()))
                    .Select(static config => new CreateTopicsRequest.CreatableTopicConfig { Name = config.Key, Value = config.Value }),
            ];
            return ApiError.None;
        }
        catch (Exception failure) when (BackupServices.IsFailure(failure))
        {
            services.Failed($"Looking for the deleted topic {topic.Name}", failure);
            return new ApiError(ErrorCode.KafkaStorageError, $"The backup cannot be read: {failure.Message}");
        }
    }

    private async Task<(BackupState, SavedTopic?)> FindAsync(string name, string wantedId, CancellationToken cancellation)
    {
        BackupState state = backup.State;
        long untilMs = services.NowMs + (long)FinalTime.TotalMilliseconds;
        for (; ; await services.Scheduler.Delay(Poll, cancellation))
        {
            bool isSaving = backup.IsSavingDeleted(name);
            state = await services.Reader.RefreshAsync(state, cancellation);
            long nowMs = services.NowMs;
            SavedTopic? found = state
                .Metadata?.Topics.Where(each => each.Name == name && (wantedId.Length == 0 || wantedId == each.Id.ToString()))
                .Where(each => nowMs - each.DeletedAtMs < services.Options.DeletedTopicMs)
                .MaxBy(static each => each.DeletedAtMs);
            bool isFinal =
                found is null
                || nowMs - found.DeletedAtMs > FinalTime.TotalMilliseconds
                || Enumerable.Range(0, found.Partitions).All(number => state.Find(found.Id, number)?.Log.Status == SavedLogStatus.Final);
            if ((isFinal && !isSaving) || nowMs >= untilMs)
                return (state, found);
        }
    }
}
