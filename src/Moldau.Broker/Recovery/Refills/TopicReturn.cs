using System.Collections.Immutable;
using Moldau.Broker.Backups;
using Moldau.Broker.Backups.Restoring;
using Moldau.Broker.Backups.Verifying;
using Moldau.Broker.Controllers;
using Moldau.Broker.Publishing;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Features;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Recovery.Refills;

/// <summary>
/// Finds a deleted topic in the backup, or a topic in a restore point, and completes the request that creates it again
/// (<see cref="RestoredTopicId"/>).
/// </summary>
internal sealed class TopicReturn(BackupServices services, NodeBackup backup, MetadataCache metadata)
{
    // What is read back before a topic is copied, within the time of the request. The rest is checked against a listing.
    private const long CheckedBytes = 32 * 1024 * 1024;

    // For so long after a deletion its leaders may still be saving the last records.
    private static readonly TimeSpan FinalTime = TimeSpan.FromSeconds(10),
        Poll = TimeSpan.FromMilliseconds(250);

    /// <summary>Fills in the partitions, replicas, settings and id of a topic. Returns why it cannot be restored.</summary>
    /// <param name="topic">The topic in the request.</param>
    /// <param name="wanted">A <see cref="TopicAtTime"/>, the id of a deleted topic, or nothing for the one that was deleted last.</param>
    /// <param name="isDryRun">Whether the topic will not be created.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public async Task<ApiError> CompleteAsync(
        CreateTopicsRequest.CreatableTopic topic,
        string wanted,
        bool isDryRun,
        CancellationToken cancellation
    )
    {
        TopicAtTime? earlier = TopicAtTime.Parse(wanted);
        if (metadata.Image.Topics.Find(topic.Name) is not null)
        {
            string advice = earlier is null ? "Delete it to restore an earlier one by its id." : "Restore under another name, with --as.";
            return new ApiError(ErrorCode.TopicAlreadyExists, $"Topic '{topic.Name}' exists. {advice}");
        }

        try
        {
            return earlier is null
                ? await ReturnAsync(topic, wanted, isDryRun, cancellation)
                : await CopyAsync(topic, earlier.Value, isDryRun, cancellation);
        }
        catch (Exception failure) when (BackupServices.IsFailure(failure))
        {
            services.Failed($"Looking for the topic {earlier?.Topic ?? topic.Name} in the backup", failure);
            return new ApiError(ErrorCode.KafkaStorageError, $"The backup cannot be read: {failure.Message}");
        }
    }

    private async Task<ApiError> ReturnAsync(
        CreateTopicsRequest.CreatableTopic topic,
        string wantedId,
        bool isDryRun,
        CancellationToken cancellation
    )
    {
        (BackupState state, SavedTopic? found) = await FindAsync(topic.Name, wantedId, cancellation);
        if (found is null)
            return new ApiError(
                ErrorCode.UnknownTopicOrPartition,
                $"The backup has no such topic that was deleted within the last {services.Options.DeletedTopicMs} ms."
            );
        long aliveMs = services.NowMs - services.Options.AgeMs;
        ApiError error = Fill(topic, found, state.LogsOf(found), broker =>
            state.LastRounds.Values.Any(round => round.NodeId == broker.Id && round.TimeMs > aliveMs)
        );
        // A topic that was deleted while it was being copied from a restore point still has that order.
        if (!error.IsFailure && !isDryRun && (await services.Reader.ListAsync(BackupKeys.Copy(found.Id), cancellation)).Count == 0)
            await OrderAsync(found.Id, found, state.Metadata!, [], cancellation);
        return error;
    }

    // The leaders find the records under the new id. Retention is off, since it may be what the topic is restored from.
    private async Task<ApiError> CopyAsync(
        CreateTopicsRequest.CreatableTopic topic,
        TopicAtTime wanted,
        bool isDryRun,
        CancellationToken cancellation
    )
    {
        if (topic.Name.StartsWith("__", StringComparison.Ordinal))
            return new ApiError(ErrorCode.InvalidRequest, $"'{topic.Name}' is a name for internal topics. Choose another with --as.");
        List<PointName> points = await services.Reader.ListPointsAsync(cancellation);
        if (PointRules.Find(points, wanted.TimeMs, wanted.AllowsInconsistent) is not { } name)
            return new ApiError(ErrorCode.InvalidRequest, $"No restore point: {PointRules.ExplainLack(points, wanted.TimeMs)}.");
        RestorePoint point = await services.Reader.ReadPointAsync(name, cancellation);
        if (
            point.Metadata.Topics.FirstOrDefault(each => each.Name == wanted.Topic && SavedTopic.HasSavedRecords(each.Name))
            is not { } found
        )
            return new ApiError(ErrorCode.UnknownTopicOrPartition, $"The restore point {name} has no records of a topic '{wanted.Topic}'.");
        ImmutableArray<SavedLog> logs = [.. point.Logs.Where(log => log.Partition.TopicId == found.Id)];
        // In the point of a take-over the partitions have the times of their brokers.
        long completeMs = point.BeganMs - (name.TakenOverMs > 0 ? services.Options.IntervalMs / 2 : 0);
        if (!wanted.AllowsInconsistent && await FindLackAsync(found, logs, completeMs, cancellation) is { } lack)
            return new ApiError(ErrorCode.InvalidRequest, $"At {name}, {lack}. --inconsistent restores the rest.");
        KeyValuePair<string, string>[] kept = [new(TopicKeys.RetentionMs.Name, "-1"), new(TopicKeys.RetentionBytes.Name, "-1")];
        SavedTopic copy = found with
        {
            Id = TopicAtTime.NewId(RandomIds.Next(services.Scheduler), name.TimeMs),
            Configs = [.. kept.UnionBy(found.Configs, static config => config.Key)],
        };
        ApiError error = Fill(topic, copy, logs, static broker => broker.SupportedFeatures.ContainsKey(FeatureCatalog.RestorePoints));
        if (error.IsFailure || isDryRun)
            return error;
        await OrderAsync(copy.Id, found, point.Metadata, logs, cancellation);
        services.Logger.TopicRestoredFromPoint(topic.Name, found.Name, name);
        return ApiError.None;
    }

    // Records that a restore is pending. It has ended when the backup describes all partitions under the id (docs/adr/0039).
    private Task OrderAsync(
        Uuid topicId,
        SavedTopic source,
        SavedMetadata of,
        ImmutableArray<SavedLog> logs,
        CancellationToken cancellation
    )
    {
        var only = new SavedMetadata
        {
            ClusterId = of.ClusterId,
            Offset = of.Offset,
            Topics = [source],
        };
        return services.PutAsync(BackupKeys.Copy(topicId), BackupCodec.Encode(new RestorePoint(services.NowMs, only, logs)), cancellation);
    }

    // Returns which of its records at a restore point a topic would not get; null if it gets all.
    private async Task<string?> FindLackAsync(SavedTopic topic, ImmutableArray<SavedLog> logs, long pointMs, CancellationToken cancellation)
    {
        if (topic.Partitions - logs.Count(static log => log.SavedAtMs > 0) is > 0 and var lacking)
            return $"the backup had not caught up with {lacking} partitions of '{topic.Name}'";
        // Without transactions, a point is consistent although partitions have missed its round.
        if (logs.MinBy(static log => log.SavedAtMs) is { } oldest && oldest.SavedAtMs < pointMs)
            return $"the backup had {oldest.Partition} only up to {PointName.Format(oldest.SavedAtMs)}";
        return await FindFaultAsync(logs, cancellation) is { } fault
            ? $"{fault.Partition} lacks the offsets {fault.From} to {fault.To - 1}: {fault.Reason}"
            : null;
    }

    private async Task<BackupFault?> FindFaultAsync(ImmutableArray<SavedLog> logs, CancellationToken cancellation)
    {
        long leftBytes = CheckedBytes;
        StoreInventory inventory = await StoreInventory.OfAsync(services.Store, logs, cancellation);
        var audit = new LogAudit(services.Reader, services.Objects, inventory, services.Scheduler)
        {
            MayRead = bytes => Task.FromResult(Interlocked.Add(ref leftBytes, -bytes) >= 0),
        };
        List<BackupFault> faults = [];
        foreach (SavedLog[] some in logs.Chunk(BackupReader.RequestsAtOnce))
            faults.AddRange((await Task.WhenAll(some.Select(log => audit.RunAsync(log, cancellation)))).SelectMany(static found => found));
        return faults.FirstOrDefault();
    }

    private ApiError Fill(
        CreateTopicsRequest.CreatableTopic topic,
        SavedTopic saved,
        IEnumerable<SavedLog> logs,
        Func<BrokerRegistration, bool> canFill
    )
    {
        BrokerRegistration[] brokers = [.. metadata.Image.Cluster.Brokers.Values.Where(static broker => broker.IsActive)];
        // Such a leader would begin with an empty log.
        if (Array.Find(brokers, broker => !canFill(broker)) is { } without)
            return new ApiError(
                ErrorCode.InvalidRequest,
                $"Broker {without.Id} takes no part in the backup, and could not restore its partitions."
            );
        int epoch = logs.Select(static log => log.Version.LeaderEpoch).Append(0).Max() + LogSource.EpochJump;
        (topic.NumPartitions, topic.ReplicationFactor) = (saved.Partitions, (short)Math.Clamp(brokers.Length, 1, saved.Replicas));
        topic.Assignments = [];
        topic.Configs =
        [
            .. saved
                .Configs.Add(new(RestoredTopicId.Key, new RestoredTopicId(saved.Id, epoch).ToString()))
                .Select(static config => new CreateTopicsRequest.CreatableTopicConfig { Name = config.Key, Value = config.Value }),
        ];
        return ApiError.None;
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
