using System.Collections.Immutable;
using Moldau.Broker.Backups;
using Moldau.Broker.Backups.Restoring;
using Moldau.Broker.Backups.Verifying;
using Moldau.Broker.Publishing;
using Moldau.Metadata;
using Moldau.Metadata.Control;
using Moldau.Metadata.Features;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Tiering;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Recovery.Refills;

/// <summary>Represents the records from which a topic is restored.</summary>
/// <param name="Plan">The plan.</param>
/// <param name="Source">The topic in the backup.</param>
/// <param name="Metadata">The metadata that have it.</param>
/// <param name="Logs">The descriptions of its partitions. Those that have the end of a deleted log are final.</param>
/// <param name="IsCopy">Whether the new topic gets another id.</param>
internal sealed record TopicChoice(RestorePlan Plan, SavedTopic Source, SavedMetadata Metadata, ImmutableArray<SavedLog> Logs, bool IsCopy)
{
    /// <summary>Gets the replication factor of the new topic.</summary>
    public short Replicas { get; init; }
}

/// <summary>Finds a deleted topic in the backup, or a topic in a restore point, and plans its restore. Changes nothing.</summary>
internal sealed class TopicChooser(BackupServices services, NodeBackup backup, MetadataCache metadata, string clusterId)
{
    /// <summary>How long the choice may wait for the leaders of a deleted topic to save its last records, and for new brokers.</summary>
    public static readonly TimeSpan FinalTime = TimeSpan.FromSeconds(10);

    // What is read back before a topic is copied, within the time of the request. The rest is checked against a listing.
    private const long CheckedBytes = 32 * 1024 * 1024;

    private const int ListedMax = 10;

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(250);

    /// <summary>Returns the choice, or why there is none.</summary>
    /// <param name="name">The name of the new topic.</param>
    /// <param name="wanted">A <see cref="TopicAtTime"/> or a <see cref="DeletedTopicName"/>.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public async Task<(TopicChoice? Choice, ApiError Error)> ChooseAsync(string name, string wanted, CancellationToken cancellation)
    {
        try
        {
            return TopicAtTime.Parse(wanted) is { } earlier
                ? await ChooseEarlierAsync(name, earlier, cancellation)
                : await ChooseDeletedAsync(name, DeletedTopicName.Parse(wanted, name), cancellation);
        }
        catch (Exception failure) when (BackupServices.IsFailure(failure))
        {
            services.Failed($"Looking for the topic {name} in the backup", failure);
            return Refuse(ErrorCode.KafkaStorageError, $"The backup cannot be read: {failure.Message}");
        }
    }

    private static (TopicChoice?, ApiError) Refuse(ErrorCode code, string message) => (null, new ApiError(code, message));

    private static long OffsetsOf(BackupState state, SavedTopic topic) =>
        state.LogsOf(topic).Sum(static log => log.EndOffset - log.StartOffset);

    private static string Describe(BackupState state, SavedTopic topic) =>
        $"{topic.Id} ({OffsetsOf(state, topic)} offsets, "
        + $"{(topic.DeletedAtMs is { } ms ? $"deleted by {PointName.Format(ms)}" : "just deleted")})";

    private static string Describe(BackupState state, IEnumerable<SavedTopic> topics) =>
        string.Join(", ", topics.Take(ListedMax).Select(each => Describe(state, each)));

    private static long CompleteAtMs(SavedTopic topic, ImmutableArray<SavedLog> logs) =>
        logs.Length < topic.Partitions ? 0 : logs.Min(static log => log.SavedAtMs);

    private static Shortfall OfOtherCluster(RestorePoint point) =>
        new(
            ShortfallKind.NoPoint,
            "",
            $"The restore point is that of the cluster {point.Metadata.ClusterId}, which had the object store then. "
                + "It lacks what was written to this cluster since that take-over."
        );

    private async Task<(TopicChoice?, ApiError)> ChooseEarlierAsync(string name, TopicAtTime wanted, CancellationToken cancellation)
    {
        if (metadata.Image.Topics.Find(name) is not null)
            return Refuse(ErrorCode.TopicAlreadyExists, $"Topic '{name}' exists. Restore under another name, with --as.");
        var times = new BackupTimes(services.Reader, services.NowMs);
        List<PointName> points = await times.InOrderAsync(
            await services.Reader.ListPointsAsync(cancellation),
            backup.State,
            wanted.TimeMs,
            cancellation
        );
        if (PointRules.Choose(points, wanted.TimeMs, wanted.AllowsInconsistent, services.NowMs, out string? lack) is not { } chosen)
            return Refuse(ErrorCode.InvalidRequest, $"No restore point: {lack}.");
        RestorePoint point = await services.Reader.ReadPointAsync(chosen, cancellation);
        if (
            point.Metadata.Topics.FirstOrDefault(each => each.Name == wanted.Topic && SavedTopic.HasSavedRecords(each.Name))
            is not { } found
        )
            return Refuse(ErrorCode.UnknownTopicOrPartition, $"The restore point {chosen} has no records of a topic '{wanted.Topic}'.");
        ImmutableArray<SavedLog> logs = [.. point.Logs.Where(log => log.Partition.TopicId == found.Id)];
        // A restore point needs no round, and so none that is damaged.
        BackupState state = await services.Reader.RefreshAsync(backup.State, static (_, _) => { }, cancellation);
        IEnumerable<SavedTopic> running = PortableMetadata.TopicsOf(metadata.Image, metadata.Image.Topics.All);
        var choice = new PointChoice(services.Reader, points, state, chosen, point, wanted.TimeMs)
        {
            Topic = found.Name,
            Running = running,
        };
        (List<Shortfall> shortfalls, List<string> notes) = await choice.CompareAsync(cancellation);
        if (PointRules.Interrupts(chosen, clusterId, points))
            shortfalls.Add(OfOtherCluster(point));
        string? doubt = await times.FindDoubtAsync(chosen, cancellation);
        shortfalls.AddRange(await FindDamageAsync(logs, CheckedBytes, cancellation));
        string text = $"the topic '{found.Name}' with the id {found.Id}, in the restore point {chosen}";
        var plan = new RestorePlan(clusterId, text, "", doubt is null ? CompleteAtMs(found, logs) : 0)
        {
            PointMs = chosen.TimeMs,
            Shortfalls = shortfalls.ConvertAll(each =>
                each with
                {
                    IsAccepted = wanted.AllowsInconsistent && each.Kind != ShortfallKind.NoPoint,
                }
            ),
            Notes = doubt is null ? notes : [doubt, .. notes],
        };
        return Place(name, new TopicChoice(plan, found, point.Metadata, logs, IsCopy: true));
    }

    private async Task<(TopicChoice?, ApiError)> ChooseDeletedAsync(string name, DeletedTopicName wanted, CancellationToken cancellation)
    {
        (BackupState state, List<SavedTopic> all, SavedTopic? found, List<Shortfall> unsaved) = await FindAsync(wanted, cancellation);
        string deleted = all.Count == 0 ? "" : $" The backup has these deleted topics '{wanted.Topic}': {Describe(state, all)}.";
        if (metadata.Image.Topics.Find(name) is not null)
        {
            string advice = all.Count == 0 ? "" : " Restore one beside it with --id and --as, or stop its producers and delete it first.";
            return Refuse(ErrorCode.TopicAlreadyExists, $"Topic '{name}' exists.{deleted}{advice}");
        }

        if (found is null)
        {
            string lack = $"The backup has no such topic that was deleted within the last {services.Options.DeletedTopicMs} ms.";
            return Refuse(ErrorCode.UnknownTopicOrPartition, lack + deleted);
        }

        // Producers create a deleted topic again, which the operator deletes in order to restore the first one.
        if (wanted.Id.Length == 0 && all.Exists(each => OffsetsOf(state, each) > OffsetsOf(state, found)))
            return Refuse(
                ErrorCode.InvalidRequest,
                $"An earlier topic of that name had more records than the last one.{deleted} Choose one with --id."
            );
        SavedLog Marked(SavedLog log) =>
            unsaved.Exists(each => each.Partition == log.Partition.Partition) ? log : log with { Status = SavedLogStatus.Final };
        ImmutableArray<SavedLog> logs = [.. state.LogsOf(found).Select(Marked)];
        var plan = new RestorePlan(
            clusterId,
            $"the topic '{found.Name}' with the id {Describe(state, found)}",
            "",
            CompleteAtMs(found, logs)
        )
        {
            Shortfalls = [.. unsaved, .. await FindDamageAsync(logs, 0, cancellation)],
            Notes = all.Count > 1 ? [$"--id restores another deleted topic of that name: {Describe(state, all.Except([found]))}."] : [],
        };
        return Place(name, new TopicChoice(plan, found, state.Metadata!, logs, IsCopy: name != found.Name), state);
    }

    private bool IsSaving(BrokerRegistration broker, BackupState state) =>
        state.LastRounds.Values.Any(round => round.NodeId == broker.Id && round.TimeMs > services.NowMs - services.Options.AgeMs);

    // Brokers that are down count: they get their replicas when they return.
    private (TopicChoice?, ApiError) Place(string name, TopicChoice choice, BackupState? state = null)
    {
        if (choice.IsCopy && name.StartsWith("__", StringComparison.Ordinal))
            return Refuse(ErrorCode.InvalidRequest, $"'{name}' is a name for internal topics. Choose another with --as.");
        BrokerRegistration[] brokers = [.. metadata.Image.Cluster.Brokers.Values];
        bool CanFill(BrokerRegistration broker) =>
            choice.IsCopy ? broker.SupportedFeatures.ContainsKey(FeatureCatalog.RestorePoints) : IsSaving(broker, state!);
        // Such a leader would begin with an empty log.
        if (Array.Find(brokers, broker => broker.IsActive && !CanFill(broker)) is { } without)
            return Refuse(
                ErrorCode.InvalidRequest,
                $"Broker {without.Id} takes no part in the backup, and could not restore its partitions."
            );
        (RestorePlan plan, SavedTopic source) = (choice.Plan, choice.Source);
        int replicas = Math.Clamp(brokers.Count(static each => each.HasUncordonedDirectories), 1, source.Replicas);
        string fewer =
            $"The topic had the replication factor {source.Replicas}, and gets {replicas}: the cluster has no more brokers for it.";
        int[] down = [.. brokers.Where(static each => !each.IsActive).Select(static each => each.Id)];
        string delayed = $"Replicas on brokers that are down ({string.Join(", ", down)}) are filled when those return.";
        string[] notes = [.. plan.Notes, .. MirrorRules.RestoreNote(MirrorRules.IsCopy(source.Configs) ? name : null)];
        plan = plan with
        {
            TopicId = source.Id,
            Result =
                $"the topic '{name}' with {source.Partitions} partitions and the replication factor {replicas}"
                + (choice.IsCopy ? ", a new id and no retention" : ""),
            Shortfalls =
                replicas < source.Replicas ? [.. plan.Shortfalls, new(ShortfallKind.Replicas, source.Name, fewer)] : plan.Shortfalls,
            Notes = down.Length > 0 && replicas > 1 ? [.. notes, delayed] : notes,
        };
        return (choice with { Plan = plan, Replicas = (short)replicas }, ApiError.None);
    }

    private async Task<List<Shortfall>> FindDamageAsync(ImmutableArray<SavedLog> logs, long leftBytes, CancellationToken cancellation)
    {
        StoreInventory inventory = await StoreInventory.OfAsync(services.Store, logs, cancellation);
        var audit = new LogAudit(services.Reader, services.Objects, inventory, services.Scheduler)
        {
            MayRead = bytes => Task.FromResult(Interlocked.Add(ref leftBytes, -bytes) >= 0),
        };
        List<BackupFault> faults = [];
        await foreach ((_, List<BackupFault> found) in BackupReader.ReadEachAsync(logs, log => audit.RunAsync(log, cancellation)))
            faults.AddRange(found);
        return faults.ConvertAll(static each => new RestoreDamage(each.Partition, each.Reason, each.From, each.To).ToShortfall());
    }

    // Returns the deleted topics of a name, the last one first, and the wanted one with what the backup lacks of it.
    private async Task<(BackupState, List<SavedTopic>, SavedTopic?, List<Shortfall>)> FindAsync(
        DeletedTopicName wanted,
        CancellationToken cancellation
    )
    {
        BackupState state = backup.State;
        long finalMs = (long)FinalTime.TotalMilliseconds,
            untilMs = services.NowMs + finalMs;
        for (; ; await services.Scheduler.Delay(Poll, cancellation))
        {
            bool isSaving = backup.IsSavingDeleted(wanted.Topic);
            state = await services.Reader.RefreshAsync(state, cancellation);
            long nowMs = services.NowMs;
            // The backup may not have noticed a deletion yet.
            List<SavedTopic> all =
            [
                .. from each in state.Metadata?.ClusterId == clusterId ? state.Metadata.Topics : []
                where each.Name == wanted.Topic && metadata.Image.Topics.Find(each.Id) is null
                where nowMs - (each.DeletedAtMs ?? nowMs) < services.Options.DeletedTopicMs
                orderby each.DeletedAtMs ?? long.MaxValue descending
                select each,
            ];
            SavedTopic? found = all.Find(each => wanted.Id.Length == 0 || wanted.Id == each.Id.ToString());
            List<Shortfall> unsaved = found is null ? [] : await FindUnsavedAsync(state, found, cancellation);
            // A broker that has just started is about to write its first round.
            bool awaitsRound =
                found is not null && metadata.Image.Cluster.Brokers.Values.Any(each => each.IsActive && !IsSaving(each, state));
            if (((unsaved.Count == 0 || nowMs - found!.DeletedAtMs > finalMs) && !isSaving && !awaitsRound) || nowMs >= untilMs)
                return (state, all, found, unsaved);
        }
    }

    // Only its leader knows where a log has ended, and says so in a final description. One from which the topic has been restored before
    // is that of an earlier deletion.
    private async Task<List<Shortfall>> FindUnsavedAsync(BackupState state, SavedTopic topic, CancellationToken cancellation)
    {
        string key = BackupKeys.Copy(topic.Id);
        byte[]? order = await services.Reader.GetAsync(key, cancellation);
        var earlier = new TopicReturns(order is not null && BackupCodec.IsIntact(order) ? [BackupCodec.DecodePoint(key, order)] : []);
        return
        [
            .. from number in Enumerable.Range(0, SavedTopic.HasSavedRecords(topic.Name) ? topic.Partitions : 0)
            let saved = state.Find(topic.Id, number)
            where saved is null || !earlier.IsEnd(saved.Log)
            let partition = new RemotePartition(topic.Id, topic.Name, number)
            let end = saved?.Log.EndOffset ?? 0
            let savedMs = saved is null ? 0 : state.SavedAtMs(saved)
            let cause = saved?.Log.Status == SavedLogStatus.Final
                ? "an earlier restore of the topic was begun from that end, and the backup has nothing of its result"
                : "its leader has not saved the end of the log at the deletion, and the backup "
                    + (savedMs == 0 ? "had not caught up with it" : $"has it only up to {PointName.Format(savedMs)}")
            select Shortfall.Of(ShortfallKind.Unsaved, partition, end, null, $"{partition} lacks any offsets from {end} on: {cause}."),
        ];
    }
}
