using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text;
using Moldau.Broker.Controllers;
using Moldau.Broker.Tiering;
using Moldau.Broker.Tiering.Objects;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;
using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Protocol.Transport;
using Moldau.Storage;
using Moldau.Tiering;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Backups.Restoring;

/// <summary>
/// Makes the directories of a new cluster from a backup. It writes to the store only for a take-over, and only at the end.
/// </summary>
internal sealed class ClusterRestore
{
    // Each has up to a tail in memory.
    private const int PartitionsAtOnce = 32;

    private readonly RestoreOptions options;
    private readonly IScheduler scheduler;
    private readonly BackupState state;
    private readonly SavedMetadata saved;
    private readonly BackupReader reader;
    private readonly SegmentObjects objects;
    private readonly NewDirectories directories;
    private readonly ConcurrentDictionary<RemotePartition, FilledLog> filled = new();
    private readonly ConcurrentQueue<string> damages = new();
    private readonly long nowMs;

    private ClusterRestore(RestoreOptions options, BackupState state, IScheduler scheduler)
    {
        (this.options, this.state, this.scheduler, saved) = (options, state, scheduler, state.Metadata!);
        IObjectStore store = saved.Origins.IsEmpty
            ? options.Store
            : new ReadThroughStore(options.Store, [.. saved.Origins.Select(options.OpenOrigin)]);
        reader = new BackupReader(options.Store);
        objects = new SegmentObjects(store, new SegmentObjectOptions(), scheduler);
        directories = new NewDirectories(options.Nodes, scheduler);
        nowMs = scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds();
    }

    /// <summary>Restores the newest state of a backup.</summary>
    /// <exception cref="BackupException">A directory is not empty, or the backup is missing or damaged.</exception>
    /// <exception cref="ObjectStoreException">The store has failed.</exception>
    /// <exception cref="IOException">A disk has failed.</exception>
    public static async Task<RestoreReport> RunAsync(RestoreOptions options, IScheduler scheduler, CancellationToken cancellation)
    {
        await scheduler.RunBlocking(() => NewDirectories.RequireEmpty(options.Nodes));
        SortedSet<string> skipped = new(StringComparer.Ordinal);
        BackupState state = await ReadStateAsync(options, skipped, cancellation);
        try
        {
            RestoreReport report = await new ClusterRestore(options, state, scheduler).RunAsync(cancellation);
            return report with { Warnings = [.. report.Warnings, .. skipped] };
        }
        catch (Exception failure) when (failure is TierException or MetadataReplayException)
        {
            throw new BackupException(failure.Message, failure);
        }
    }

    private static async Task<BackupState> ReadStateAsync(RestoreOptions options, SortedSet<string> skipped, CancellationToken cancellation)
    {
        BackupState state = await new BackupReader(options.Store).RefreshAsync(BackupState.Empty, Skip, cancellation);
        if (state.Cover() is null)
        {
            throw new BackupException(
                skipped.Min
                    ?? $"{options.Store.Address} has no backup. Name the store of a cluster that has run with {BackupConfigKeys.Enable.Name}=true, with its prefix. Tiered segments alone cannot be restored"
            );
        }

        // The names become folders.
        return state.Metadata!.Topics.Any(static topic => TopicNames.Reject(topic.Name) is not null || topic.Partitions < 1)
            ? throw new BackupException($"the object {state.MetadataKey} of the backup has a topic that no cluster can have")
            : state;

        void Skip(string key, BackupException failure)
        {
            if (!options.Salvages)
                throw new BackupException($"{failure.Message}. With --salvage the restore keeps what it can read", failure);
            skipped.Add(
                key.StartsWith(BackupKeys.AllMetadata, StringComparison.Ordinal)
                    ? $"The latest changes of topics, users, permissions and settings are lost, because {failure.Message}."
                    : $"Some partitions may be in an earlier state, because {failure.Message}."
            );
        }
    }

    private async Task<RestoreReport> RunAsync(CancellationToken cancellation)
    {
        List<MetadataRecord> secrets = OpenSecrets();
        MetadataImage image = NewMetadataLog.Replay([.. PortableMetadata.Decode(saved.Records), .. secrets]);
        List<TopicSource> topics = await new RestorePlanner(state, reader, objects, Damaged).PlanAsync(
            [.. saved.LiveTopics],
            image,
            options.DownloadBytes,
            cancellation
        );
        if (topics.Exists(static each => each.IsTiered) && !topics.Exists(static each => each.Topic.Name == TopicNames.RemoteLogMetadata))
            topics.Add(EmptySource(TierMetadataTopic.Describe(RandomIds.Next(scheduler))));
        int clamped = await FillAsync(topics, cancellation);
        string clusterId = RandomIds.Next(scheduler).ToString();
        long offset = saved.Offset + NewMetadataLog.OffsetJump;
        var settings = new RestoredSettings(1, options.Cluster, [.. StoreSettings(topics.Exists(static each => each.IsTiered))]);
        IEnumerable<ImmutableArray<Uuid>> ids = directories.Ids.Select(static id => ImmutableArray.Create(id));
        await directories.WriteMetadataAsync(
            NewMetadataLog.Records(image, ids, topics.SelectMany(each => RecordsOf(each, image)), nowMs),
            offset,
            settings,
            nowMs
        );
        if (options.TakesOver)
            await TakeOverAsync(clusterId, offset, cancellation);
        await directories.FormatAsync(clusterId);
        return new RestoreReport(
            clusterId,
            saved.ClusterId,
            state.Cover()!,
            [.. topics.Where(static each => SavedTopic.HasSavedRecords(each.Topic.Name)).Select(Summarize)]
        )
        {
            ClampedOffsets = clamped,
            Secrets = secrets.Count,
            Warnings = [.. RestoreWarnings.Of(state, secrets.Count, image, topics), .. damages.Order(StringComparer.Ordinal)],
            Settings = settings.Keys,
        };
    }

    private static TopicSource EmptySource(SavedTopic topic) =>
        new(
            topic,
            [.. Enumerable.Range(0, topic.Partitions).Select(number => LogSource.Empty(new RemotePartition(topic.Id, topic.Name, number)))]
        );

    private List<MetadataRecord> OpenSecrets() =>
        saved.Secrets.Length == 0 || options.Secret is null
            ? []
            : PortableMetadata.Decode(
                SecretBox.Open(saved.Secrets, options.Secret)
                    ?? throw new BackupException($"the secrets of the backup were encrypted with another {BackupConfigKeys.Secret.Name}")
            );

    private void Damaged(RemotePartition partition, string reason)
    {
        if (!options.Salvages)
            throw new BackupException($"{partition} cannot be restored: {reason}. With --salvage the restore keeps what it can read");
        damages.Enqueue($"{partition} lacks records, because {reason}.");
    }

    // The owner of the store may restore a deleted topic, and has to delete its segments in the end.
    private async Task<List<TopicSource>> DeletedAsync(CancellationToken cancellation) =>
        options.TakesOver
            ? await new RestorePlanner(state, reader, objects, static (_, _) => { }).PlanAsync(
                [.. saved.Topics.Except(saved.LiveTopics)],
                MetadataImage.Empty,
                long.MaxValue,
                cancellation
            )
            : [];

    // Returns the number of clamped offsets.
    private async Task<int> FillAsync(List<TopicSource> topics, CancellationToken cancellation)
    {
        bool isComplete = false;
        try
        {
            await directories.OpenAsync();
            (TopicSource Topic, LogSource Log, int[] Replicas)[] all =
            [
                .. topics.SelectMany(static topic => topic.Logs, (topic, log) => (topic, log, directories.Place(topic.Topic.Replicas))),
            ];
            ILookup<int, RemoteSegment> tier = TierMetadataTopic.Distribute(
                [.. topics, .. await DeletedAsync(cancellation)],
                topics.Find(static each => each.Topic.Name == TopicNames.RemoteLogMetadata)?.Topic.Partitions ?? 1
            );
            // The groups come last, when the ends of their partitions are known.
            GroupStateRewriter? rewriter = null;
            foreach (bool isOfGroups in (bool[])[false, true])
            {
                rewriter = isOfGroups
                    ? new GroupStateRewriter(filled.ToDictionary(static each => each.Key, static each => each.Value.EndOffset), nowMs)
                    : null;
                await BackupReader.ForEachAsync(
                    all.Where(each => GroupStateRewriter.Rewrites(each.Topic.Topic.Name) == isOfGroups),
                    PartitionsAtOnce,
                    async each =>
                    {
                        filled[each.Log.Log.Partition] = await FillAsync(each.Topic, each.Log, each.Replicas, tier, rewriter, cancellation);
                        options.Progress?.Invoke(filled.Count, all.Length);
                    },
                    cancellation
                );
            }

            isComplete = true;
            return rewriter!.Clamped;
        }
        finally
        {
            await directories.CloseAsync(isComplete);
        }
    }

    private async Task<FilledLog> FillAsync(
        TopicSource topic,
        LogSource source,
        int[] replicas,
        ILookup<int, RemoteSegment> tier,
        GroupStateRewriter? rewriter,
        CancellationToken cancellation
    )
    {
        RemotePartition partition = source.Log.Partition;
        PartitionLog[] logs = await directories.CreateAsync(topic, partition.Partition, replicas);
        var filler = new LogFiller(source, logs, scheduler)
        {
            Rewrite = rewriter is null ? null : batch => rewriter.Rewrite(partition.Topic, batch, source.LeaderEpoch),
        };
        try
        {
            await filler.DownloadAsync(reader, objects, cancellation);
        }
        catch (BackupException failure)
        {
            Damaged(partition, failure.Message);
        }

        if (partition.Topic == TopicNames.RemoteLogMetadata)
        {
            foreach (byte[] batch in TierMetadataTopic.Batches(tier[partition.Partition], source.LeaderEpoch, nowMs))
                await filler.AppendAsync(batch);
        }

        await filler.FinishAsync(nowMs);
        return new FilledLog(replicas, logs[0].LogStartOffset, filler.EndOffset, logs[0].SizeInBytes, filler.Aborted);
    }

    private IEnumerable<MetadataRecord> RecordsOf(TopicSource source, MetadataImage image)
    {
        SavedTopic topic = source.Topic;
        IEnumerable<PartitionRegistration> partitions =
            from log in source.Logs
            let replicas = filled[log.Log.Partition].Replicas
            select NewMetadataLog.Partition(
                [.. replicas.Select(node => (node, directories.Ids[node - 1]))],
                [.. replicas],
                log.LeaderEpoch
            );
        IEnumerable<KeyValuePair<string, string>> configs =
            source.IsTiered == source.WasTiered ? topic.Configs : topic.Configs.Add(new(TopicKeys.RemoteStorageEnable.Name, "true"));
        return NewMetadataLog
            .Topic(topic.Name, topic.Id, partitions, image.Features.MetadataVersion!.Value)
            .Concat(configs.Select(config => PortableMetadata.Config(ConfigResource.Topic(topic.Name), config.Key, config.Value)));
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

    // The metadata stop the backup of the old cluster, and the marker its tier. The new one continues both.
    private async Task TakeOverAsync(string clusterId, long offset, CancellationToken cancellation)
    {
        SavedMetadata next = saved with { ClusterId = clusterId, Offset = offset - 1 };
        await options.Store.PutAsync(BackupKeys.Metadata(next.Offset, nowMs, nodeId: 0), BackupCodec.Encode(next), cancellation);
        await options.Store.PutAsync(StoreClaim.Key, Encoding.UTF8.GetBytes(clusterId + "\n"), cancellation);
    }

    private RestoredTopic Summarize(TopicSource source)
    {
        FilledLog[] logs = [.. source.Logs.Select(log => filled[log.Log.Partition])];
        return new RestoredTopic(
            source.Topic.Name,
            logs.Length,
            logs[0].Replicas.Length,
            logs.Sum(static log => log.EndOffset - log.StartOffset),
            logs.Sum(static log => log.Bytes),
            source.Logs.SelectMany(static log => log.Remote).Sum(static each => (long)each.Segment.SizeBytes),
            logs.Sum(static log => log.Aborted),
            source.Logs.Min(static log => log.Log.SavedAtMs)
        );
    }

    private sealed record FilledLog(int[] Replicas, long StartOffset, long EndOffset, long Bytes, int Aborted);
}
