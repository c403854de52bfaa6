using System.Collections.Concurrent;
using System.Collections.Immutable;
using Moldau.Broker;
using Moldau.Broker.Backups;
using Moldau.Broker.Backups.Restoring;
using Moldau.Broker.Recovery.Refills;
using Moldau.Broker.Tiering;
using Moldau.Broker.Tiering.Objects;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Control;
using Moldau.Metadata.Image;
using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Runtime;
using Moldau.Storage;
using Moldau.Tiering;
using Moldau.Tiering.Backups;

namespace Moldau.Restore;

/// <summary>
/// Plans and makes the directories of a new cluster from a backup. It changes the backup only for a take-over, and only at the end.
/// </summary>
internal sealed class ClusterRestore
{
    // Each has up to a tail in memory.
    private const int PartitionsAtOnce = 32;

    private readonly RestoreOptions options;
    private readonly IScheduler scheduler;
    private readonly BackupState state;
    private readonly RestoreSource source;
    private readonly SavedMetadata saved;
    private readonly BackupReader reader;
    private readonly SegmentObjects objects;
    private readonly NewDirectories directories;
    private readonly StoreTakeOver? takeOver;
    private readonly ConcurrentDictionary<RemotePartition, FilledLog> filled = new();
    private readonly ConcurrentQueue<RestoreDamage> damage = new();
    private readonly SortedDictionary<string, KeyValuePair<string, string>> raised = new(StringComparer.Ordinal);
    private readonly RestoredSecrets secrets;
    private readonly MetadataImage image;
    private List<TopicSource> topics = [];
    private ILookup<int, RemoteSegment> tier = null!;

    private ClusterRestore(RestoreOptions options, RestoreSource source, IScheduler scheduler)
    {
        (this.options, this.source, this.scheduler, state, saved) = (options, source, scheduler, source.State, source.State.Metadata!);
        IObjectStore[] origins = [.. saved.Origins.Select(url => new RetryingStore(options.OpenOrigin(url), scheduler, options.Retrying))];
        reader = new BackupReader(options.Store);
        objects = new SegmentObjects(new ReadThroughStore(options.Store, origins), new SegmentObjectOptions(), scheduler);
        directories = new NewDirectories(options.Nodes, scheduler);
        takeOver = options.TakesOver ? new StoreTakeOver(options.Store, source, objects, scheduler) : null;
        secrets = RestoredSecrets.Open(saved, options.Secret);
        image = NewMetadataLog.Replay([.. PortableMetadata.Decode(saved.Records), .. secrets.Inherited, .. secrets.Own]);
    }

    /// <summary>Gets the plan.</summary>
    public RestorePlan Plan { get; private set; } = null!;

    /// <summary>Gets what adds records to certain partitions, instead of <see cref="RestoreOptions.SupplementOf"/>.</summary>
    public Dictionary<TopicPartition, ILogSupplement> Supplements { get; } = [];

    private long NowMs => scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds();

    // A restore point does not need the rounds and metadata that could not be read.
    private IReadOnlyCollection<string> Skipped => options.AtMs is null ? source.Skipped.Values : [];

    /// <summary>Reads a backup, and plans its restore. Changes nothing.</summary>
    /// <exception cref="BackupException">A directory is not empty, or the backup is missing or damaged.</exception>
    /// <exception cref="ObjectStoreException">The store has failed.</exception>
    public static async Task<ClusterRestore> PlanAsync(RestoreOptions options, IScheduler scheduler, CancellationToken cancellation)
    {
        await scheduler.RunBlocking(() => NewDirectories.RequireUsable(options.Nodes));
        options = options with { Store = new RetryingStore(options.Store, scheduler, options.Retrying) };
        RestoreSource source = await RestoreSource.ChooseAsync(options, scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds(), cancellation);
        return await TranslateAsync(() => new ClusterRestore(options, source, scheduler).PlanAsync(cancellation));
    }

    /// <summary>Carries out the plan, and resumes a restore that was interrupted in the same directories.</summary>
    /// <param name="acceptedPlan">The id of the plan whose shortfalls the operator accepts.</param>
    /// <param name="cancellation">Ends the work.</param>
    /// <exception cref="BackupException">The plan has a shortfall, the backup is damaged, or its cluster still writes.</exception>
    /// <exception cref="ObjectStoreException">The store has failed.</exception>
    /// <exception cref="IOException">A disk has failed.</exception>
    public async Task<RestoreReport> RunAsync(string? acceptedPlan, CancellationToken cancellation) =>
        Plan.FindObjection(acceptedPlan) is { } objection
            ? throw new BackupException(objection)
            : await TranslateAsync(() => RunAsync(cancellation));

    /// <summary>Returns a topic as it is going to be restored; null if there is none of that name.</summary>
    public TopicSource? Find(string topic) => topics.Find(each => each.Topic.Name == topic);

    /// <summary>Passes the records with keys that a compacted partition is going to have to a function.</summary>
    /// <exception cref="BackupException">An object is damaged.</exception>
    /// <exception cref="ObjectStoreException">The store has failed.</exception>
    public Task ReadAsync(LogSource log, Action<byte[], byte[]?> read, CancellationToken cancellation) =>
        TranslateAsync(async () =>
        {
            await new SavedRecords(reader, objects, scheduler).ReadAsync(log, read, cancellation);
            return true;
        });

    private static async Task<T> TranslateAsync<T>(Func<Task<T>> work)
    {
        try
        {
            return await work();
        }
        catch (Exception failure) when (failure is TierException or MetadataReplayException or RecordFormatException)
        {
            throw new BackupException(failure.Message, failure);
        }
    }

    private async Task<ClusterRestore> PlanAsync(CancellationToken cancellation)
    {
        var planner = new LogPlanner(state, reader, objects, Damaged)
        {
            NowMs = NowMs,
            IsOfPoint = source.Point is not null,
            Image = image,
        };
        topics = await new RestorePlanner(planner, options.Progress).PlanAsync([.. saved.LiveTopics], options.DownloadBytes, cancellation);
        string chosen = source.Point is { } point ? $"the restore point {point}" : "the newest state",
            result = options.TakesOver
                ? "a new cluster that takes over the object store"
                : "a drill: a new cluster that only reads from the object store";
        Plan = new RestorePlan(saved.ClusterId, chosen, result, source.TimeDoubt is null ? state.Cover()!.CompleteAtMs : 0)
        {
            PointMs = source.Point?.TimeMs ?? 0,
            Shortfalls =
            [
                .. source.Shortfalls,
                .. FindUnsaved().ExceptBy(source.Shortfalls.Select(PartitionOf), PartitionOf),
                .. FindDamaged().Select(static each => each with { IsAccepted = true }),
            ],
            Notes = [.. source.Notes, .. PlannedWarnings(), .. RestoreWarnings.OfReplicas(topics, directories.Brokers.Count())],
        };
        return this;

        static (Uuid, int) PartitionOf(Shortfall loss) => (loss.TopicId, loss.Partition);
    }

    // A damaged catalog, round or metadata object does not tell which offsets it costs.
    private IEnumerable<Shortfall> FindDamaged() =>
        SortedDamage()
            .Select(static each => each.From < each.To ? each.ToShortfall() : new(ShortfallKind.Damaged, each.Partition.Topic, $"{each}"))
            .Concat(Skipped.Select(static warning => new Shortfall(ShortfallKind.Damaged, "", warning)));

    // A new partition belongs to the tail of the lost cluster until the backup has had its time for it.
    private IEnumerable<Shortfall> FindUnsaved()
    {
        long dueMs = state.Cover()!.NewestAtMs - source.Newest.TargetAgeMs;
        // The topics with which a cluster has resumed after a take-back count as grown then, however old they are.
        if (source.Points.FindLastIndex(each => PointRules.Interrupts(each, saved.ClusterId, source.Points)) is >= 0 and var back)
            dueMs = back + 1 < source.Points.Count ? Math.Max(dueMs, source.Points[back + 1].TimeMs + 1) : long.MaxValue;
        return from topic in topics
            where SavedTopic.HasSavedRecords(topic.Topic.Name) && topic.Topic.GrownAtMs < dueMs
            from log in topic.Logs.Select(static each => each.Log)
            where log.SavedAtMs == 0 && !IsCompared(log)
            let text = $"{log.Partition} lacks any offsets from {log.EndOffset} on: the backup has never caught up with it."
            select Shortfall.Of(ShortfallKind.Unsaved, log.Partition, log.EndOffset, null, text);
    }

    // Whether the choice of the point has seen the partition in a later state, and has named what the point lacks of that.
    private bool IsCompared(SavedLog log) =>
        options.AtMs is not null
        && source.Point!.TakenOverMs == 0
        && source.Newest.Metadata?.ClusterId == saved.ClusterId
        && source.Newest.Find(log.Partition)?.Log.SavedAtMs > 0;

    private IEnumerable<string> PlannedWarnings() =>
        [
            .. source.TimeDoubt is { } doubt ? [doubt] : Array.Empty<string>(),
            .. RestoreWarnings.OfPoint(source, options),
            .. RestoreWarnings.OfSecrets(saved, secrets),
            .. RestoreWarnings.Of(state, image, topics),
        ];

    private RestoreDamage[] SortedDamage() =>
        [
            .. damage
                .OrderBy(static each => each.Partition.Topic, StringComparer.Ordinal)
                .ThenBy(static each => (each.Partition.Partition, each.From)),
        ];

    private async Task<RestoreReport> RunAsync(CancellationToken cancellation)
    {
        if (takeOver is not null && !options.IsForced)
            await takeOver.Writers.WatchAsync(options.Progress, cancellation);
        if (topics.Exists(static each => each.IsTiered) && !topics.Exists(static each => each.Topic.Name == TopicNames.RemoteLogMetadata))
            topics.Add(EmptySource(TierMetadataTopic.Describe(RandomIds.Next(scheduler))));
        int clamped = await FillAsync(cancellation);
        var settings = new RestoredSettings(1, options.Cluster, [.. StoreSettings(topics.Exists(static each => each.IsTiered))])
        {
            OriginId = saved.ClusterId,
            DrillOf = options.TakesOver ? null : options.Url,
            Required = options.IsUnsecured ? Protections.None : SavedProtections.Of(source.Newest, image),
        };
        string clusterId = await FormatAsync(settings, cancellation);
        return Report(clusterId) with { ClampedOffsets = clamped, Required = settings.Required, Settings = settings.Keys };
    }

    private RestoreReport Report(string clusterId)
    {
        RestoreDamage[] found = SortedDamage();
        return new RestoreReport(
            clusterId,
            saved.ClusterId,
            state.Cover()!,
            [.. topics.Where(static each => SavedTopic.HasSavedRecords(each.Topic.Name)).Select(Summarize)]
        )
        {
            Point = source.Point,
            IsConsistent = source.IsConsistent,
            HasTimes = source.TimeDoubt is null,
            Newer = [.. source.Newer],
            Secrets = secrets.Own.Count + secrets.Inherited.Count,
            Damage = found,
            ResumedBytes = directories.ResumedBytes,
            Warnings =
            [
                .. PlannedWarnings(),
                .. RestoreWarnings.OfRetention(raised.Select(static each => $"{each.Key} ({each.Value.Value})")),
                .. RestoreWarnings.OfSalvage(found, Skipped, options.TakesOver),
                .. takeOver?.Warnings ?? [],
            ],
        };
    }

    // Returns the id of the new cluster.
    private async Task<string> FormatAsync(RestoredSettings settings, CancellationToken cancellation)
    {
        string clusterId = RandomIds.Next(scheduler).ToString();
        long offset = saved.Offset + NewMetadataLog.OffsetJump;
        List<MetadataRecord> records = NewMetadataLog.Records(image, directories.Brokers, topics.SelectMany(RecordsOf), NowMs);
        await directories.WriteMetadataAsync(records, offset, settings, NowMs);
        if (takeOver is not null)
        {
            if (!options.IsForced)
                await takeOver.Writers.RequireSilenceAsync(cancellation);
            if (options.Salvages && (!damage.IsEmpty || source.Skipped.Count > 0))
                await takeOver.PreserveAsync(cancellation);
            await takeOver.BranchAsync([.. tier.SelectMany(static segments => segments)], cancellation);
            SavedMetadata first = saved with { ClusterId = clusterId, Offset = offset - 1, InheritedSecrets = secrets.Unopened };
            await takeOver.CompleteAsync(first, Inherited(), cancellation);
        }

        await directories.FormatAsync(clusterId);
        return clusterId;
    }

    private ImmutableArray<InheritedLog> Inherited()
    {
        HashSet<RemotePartition> damaged = [.. damage.Select(static each => each.Partition)];
        return
        [
            .. from log in topics.SelectMany(static topic => topic.Logs)
            let name = log.Log.Partition
            select new InheritedLog(name.TopicId, name.Partition, log.LeaderEpoch, damaged.Contains(name)),
        ];
    }

    private static TopicSource EmptySource(SavedTopic topic) => new(topic, [.. RestorePlanner.PartitionsOf(topic).Select(LogSource.Empty)]);

    private void Damaged(RestoreDamage found)
    {
        if (!options.Salvages)
            throw new BackupException(
                $"{found.Partition} cannot be restored: {found.Reason}. With --salvage the restore keeps what it can read"
            );
        damage.Enqueue(found);
    }

    // The owner of the store may restore a deleted topic, and has to delete its segments in the end.
    private async Task<List<TopicSource>> DeletedAsync(CancellationToken cancellation) =>
        options.TakesOver
            ? await new RestorePlanner(new LogPlanner(state, reader, objects, static _ => { }) { NowMs = NowMs }, null).PlanAsync(
                [.. saved.Topics.Except(saved.LiveTopics)],
                long.MaxValue,
                cancellation
            )
            : [];

    // Returns the number of clamped offsets.
    private async Task<int> FillAsync(CancellationToken cancellation)
    {
        PlacedLog[] all =
        [
            .. from topic in topics
            from log in topic.Logs
            select new PlacedLog(topic, log, directories.Place(topic.Topic.Replicas))
            {
                Supplement = Supplements.GetValueOrDefault(new TopicPartition(topic.Topic.Name, log.Log.Partition.Partition))
                    ?? options.SupplementOf(topic.Topic.Name, source.LaterHistories),
            },
        ];
        tier = TierMetadataTopic.Distribute(
            [.. topics, .. await DeletedAsync(cancellation)],
            topics.Find(static each => each.Topic.Name == TopicNames.RemoteLogMetadata)?.Topic.Partitions ?? 1
        );
        bool isComplete = false;
        try
        {
            await directories.OpenAsync(all, isResumable: !options.Salvages);
            var bytes = new StepCounter(
                RestoreStep.Downloading,
                all.SelectMany(static log => log.Source.Parts).Sum(static part => (long)part.SizeBytes),
                options.Progress
            );
            bytes.Add(directories.ResumedBytes);
            Task FillSomeAsync(GroupStateRewriter? rewriter) =>
                BackupReader.ForEachAsync(
                    all.Where(log => LogSource.IsRewritten(log.Name.Topic) == (rewriter is not null)),
                    async log => filled[log.Source.Log.Partition] = await FillAsync(log, rewriter, bytes, cancellation),
                    cancellation,
                    PartitionsAtOnce
                );
            await FillSomeAsync(null);
            // The groups come last, when the ends of their partitions are known.
            var groups = new GroupStateRewriter(filled.ToDictionary(static each => each.Key, static each => each.Value.EndOffset), NowMs);
            await FillSomeAsync(groups);
            isComplete = true;
            return groups.Clamped;
        }
        finally
        {
            await directories.CloseAsync(isComplete);
        }
    }

    private async Task<FilledLog> FillAsync(PlacedLog log, GroupStateRewriter? rewriter, StepCounter bytes, CancellationToken cancellation)
    {
        TopicPartition name = log.Name;
        bool isOfTier = name.Topic == TopicNames.RemoteLogMetadata;
        PartitionLog[] logs = await directories.CreateAsync(log);
        var writer = new SavedLogWriter(log.Source, logs, scheduler)
        {
            Rewrite = rewriter is null ? null : batch => rewriter.Rewrite(name.Topic, batch, log.Source.LeaderEpoch),
            Damaged = Damaged,
            ResumeOffset = directories.ResumeOffsetOf(name),
            Progress = isOfTier ? null : bytes.Add,
            Supplement = log.Supplement,
        };
        await writer.DownloadAsync(reader, objects, cancellation);
        foreach (byte[] batch in isOfTier ? TierMetadataTopic.Batches(tier[name.Partition], log.Source.LeaderEpoch, NowMs) : [])
            await writer.AppendAsync(batch);
        await writer.FinishAsync(NowMs);
        long? oldestMs = null;
        await scheduler.RunBlockingOn(logs[0].Directory.Path, () => oldestMs = RetentionGrace.OldestMs(log.Source, logs[0]));
        return new FilledLog(log.Replicas, logs[0].LogStartOffset, writer.EndOffset, logs[0].SizeInBytes, writer.Aborted, oldestMs);
    }

    private IEnumerable<MetadataRecord> RecordsOf(TopicSource restored)
    {
        SavedTopic topic = restored.Topic;
        IEnumerable<PartitionRegistration> partitions =
            from log in restored.Logs
            let replicas = filled[log.Log.Partition].Replicas
            select NewMetadataLog.Partition([.. replicas.Select(node => (node, directories.IdOf(node)))], [.. replicas], log.LeaderEpoch);
        IEnumerable<KeyValuePair<string, string>> configs = MirrorRules.AsRestored(topic.Configs, topic.Name, topic.Name);
        if (restored.IsTiered != restored.WasTiered)
            configs = configs.Append(new(TopicKeys.RemoteStorageEnable.Name, "true"));
        long? oldestMs = restored.Logs.Min(log => filled[log.Log.Partition].OldestMs);
        if (!options.KeepsRetention && RetentionGrace.Raise(restored.RetentionMs, oldestMs, NowMs) is { } retention)
            configs = configs.Where(config => config.Key != retention.Key).Append(raised[topic.Name] = retention);
        return NewMetadataLog.Topic(topic with { Configs = [.. configs] }, partitions, image.Features.MetadataVersion!.Value);
    }

    private IEnumerable<KeyValuePair<string, string>> StoreSettings(bool hasTieredTopics)
    {
        if (options.TakesOver)
        {
            yield return new(MoldauKeys.Store.Name, options.Url);
            yield return new(BackupConfigKeys.Enable.Name, "true");
        }

        ImmutableArray<string> origins = options.TakesOver ? saved.Origins : [options.Url, .. saved.Origins];
        if (hasTieredTopics && !origins.IsEmpty)
            yield return new(BackupConfigKeys.Origins.Name, string.Join(',', origins));
    }

    private RestoredTopic Summarize(TopicSource restored)
    {
        FilledLog[] logs = [.. restored.Logs.Select(log => filled[log.Log.Partition])];
        return new RestoredTopic(
            restored.Topic.Name,
            logs.Length,
            logs[0].Replicas.Length,
            logs.Sum(static log => log.EndOffset - log.StartOffset),
            logs.Sum(static log => log.Bytes),
            restored.Logs.SelectMany(static log => log.Remote).Sum(static each => (long)each.Segment.SizeBytes),
            logs.Sum(static log => log.Aborted),
            source.TimeDoubt is null ? restored.Logs.Min(static log => log.Log.SavedAtMs) : 0
        );
    }

    private sealed record FilledLog(int[] Replicas, long StartOffset, long EndOffset, long Bytes, int Aborted, long? OldestMs);
}
