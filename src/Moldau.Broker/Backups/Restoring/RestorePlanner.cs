using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Globalization;
using Moldau.Broker.Tiering.Objects;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Tiering;
using Moldau.Tiering.Backups;
using Moldau.Tiering.Objects;

namespace Moldau.Broker.Backups.Restoring;

/// <summary>Represents a topic as it is restored.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Logs">Its partitions in order.</param>
internal sealed record TopicSource(SavedTopic Topic, ImmutableArray<LogSource> Logs)
{
    /// <summary>Gets whether all its records have to be on the disk, because coordinators or the cleaner read them.</summary>
    public bool NeedsDisk { get; init; }

    /// <summary>Gets the time after which its records are deleted; -1 if they are not.</summary>
    public long RetentionMs { get; init; } = -1;

    /// <summary>Gets whether the topic was tiered.</summary>
    public bool WasTiered => Topic.IsTiered;

    /// <summary>Gets whether it is tiered after the restore.</summary>
    public bool IsTiered => WasTiered || Logs.Any(static log => !log.Remote.IsEmpty);
}

/// <summary>Reads the catalogs of a backup, decides what is downloaded, and checks that the store has the rest.</summary>
/// <param name="state">The backup.</param>
/// <param name="reader">Reads it.</param>
/// <param name="objects">Reads its segments.</param>
/// <param name="damaged">Called for each object that is missing or damaged. It throws unless the rest is to be restored.</param>
internal sealed class RestorePlanner(BackupState state, BackupReader reader, SegmentObjects objects, Action<RestoreDamage> damaged)
{
    private readonly SegmentCheck check = new(objects);

    /// <summary>Gets the time, by which retention is judged.</summary>
    public required long NowMs { get; init; }

    /// <summary>Gets whether the state is that of a restore point.</summary>
    public bool IsOfPoint { get; init; }

    /// <summary>Gets the metadata with the defaults of the cluster.</summary>
    public MetadataImage Image { get; init; } = MetadataImage.Empty;

    /// <summary>Gets what is told the progress.</summary>
    public Action<RestoreProgress>? Progress { get; init; }

    /// <summary>Returns the sources of topics.</summary>
    /// <param name="topics">The topics.</param>
    /// <param name="downloadBytes">How many bytes of segments are downloaded although they could stay in the store.</param>
    /// <param name="cancellation">Ends the reads.</param>
    public async Task<List<TopicSource>> PlanAsync(SavedTopic[] topics, long downloadBytes, CancellationToken cancellation)
    {
        ConcurrentDictionary<RemotePartition, (SavedLog Log, ImmutableArray<SavedSegment> Catalog)> logs = new();
        var read = new StepCounter(RestoreStep.Planning, topics.Sum(static topic => topic.Partitions), Progress);
        await BackupReader.ForEachAsync(
            topics.SelectMany(PartitionsOf),
            BackupReader.RequestsAtOnce,
            async partition =>
            {
                logs[partition] = await ReadAsync(partition, cancellation);
                read.Add(1);
            },
            cancellation
        );
        HashSet<Uuid> downloaded = ChooseDownloads(topics, downloadBytes, topic =>
            PartitionsOf(topic).SelectMany(each => logs[each].Catalog)
        );
        LogSource SourceOf(RemotePartition each) => LogSource.Of(logs[each].Log, logs[each].Catalog, downloaded.Contains(each.TopicId));
        TopicSource[] sources = Array.ConvertAll(topics, topic => new TopicSource(topic, [.. PartitionsOf(topic).Select(SourceOf)])
        {
            NeedsDisk = NeedsDisk(topic),
            RetentionMs = Deletes(topic) ? Number(topic, TopicKeys.RetentionMs) : -1,
        });
        var counter = new StepCounter(
            RestoreStep.Checking,
            sources.SelectMany(static each => each.Logs).Sum(static log => log.Remote.Length),
            Progress
        );
        await BackupReader.ForEachAsync(
            Enumerable.Range(0, sources.Length),
            BackupReader.RequestsAtOnce,
            async index => sources[index] = sources[index] with { Logs = await CheckAsync(sources[index].Logs, counter, cancellation) },
            cancellation
        );
        return [.. sources];
    }

    /// <summary>Returns the source of one partition, of which only the segments of the tier stay in the store.</summary>
    public async Task<LogSource> PlanAsync(RemotePartition partition, CancellationToken cancellation)
    {
        (SavedLog log, ImmutableArray<SavedSegment> catalog) = await ReadAsync(partition, cancellation);
        return (
            await CheckAsync([LogSource.Of(log, catalog, downloads: true)], new StepCounter(RestoreStep.Checking, 0, null), cancellation)
        )[0];
    }

    private static IEnumerable<RemotePartition> PartitionsOf(SavedTopic topic) =>
        Enumerable.Range(0, topic.Partitions).Select(number => new RemotePartition(topic.Id, topic.Name, number));

    private SavedTopic? TopicOf(RemotePartition partition) => state.Metadata?.Topics.FirstOrDefault(topic => topic.Id == partition.TopicId);

    private string? Setting(SavedTopic topic, ConfigKey key) =>
        topic.Config(key.Name) ?? Image.Configs.Of(ConfigResource.ClusterDefault).GetValueOrDefault(key.BrokerKeys[0]);

    private long Number(SavedTopic topic, ConfigKey<long> key) =>
        long.TryParse(Setting(topic, key), CultureInfo.InvariantCulture, out long number) ? number : key.Default;

    private bool NeedsDisk(SavedTopic topic) =>
        TopicNames.IsInternal(topic.Name) || Setting(topic, TopicKeys.CleanupPolicy)?.Contains("compact", StringComparison.Ordinal) == true;

    private bool Deletes(SavedTopic topic) =>
        Setting(topic, TopicKeys.CleanupPolicy)?.Contains("delete", StringComparison.Ordinal) != false;

    private HashSet<Uuid> ChooseDownloads(SavedTopic[] topics, long downloadBytes, Func<SavedTopic, IEnumerable<SavedSegment>> segmentsOf)
    {
        long OwnBytes(SavedTopic topic) =>
            segmentsOf(topic).Where(static each => !each.IsTiered).Sum(static each => (long)each.Segment.SizeBytes);
        HashSet<Uuid> downloaded = [.. topics.Where(NeedsDisk).Select(static topic => topic.Id)];
        foreach (SavedTopic topic in topics.Where(topic => !NeedsDisk(topic)).OrderBy(OwnBytes))
        {
            if (OwnBytes(topic) <= downloadBytes && downloaded.Add(topic.Id))
                downloadBytes -= OwnBytes(topic);
        }

        return downloaded;
    }

    private async Task<(SavedLog, ImmutableArray<SavedSegment>)> ReadAsync(RemotePartition partition, CancellationToken cancellation)
    {
        if (state.Find(partition.TopicId, partition.Partition) is not { } found || found.Log.Partition != partition)
            return (LogSource.Empty(partition).Log, []);
        SavedLog log = found.Log with { SavedAtMs = state.SavedAtMs(found) };
        try
        {
            return (log, await reader.ReadCatalogAsync(log, cancellation));
        }
        catch (BackupException failure)
        {
            damaged(new RestoreDamage(partition, failure.Message));
            bool isTiered = TopicOf(partition)?.IsTiered == true;
            // The store may have copies that were compacted after the point, and lack its values without showing a gap.
            bool isDoubtful = IsOfPoint && TopicOf(partition) is { } topic && NeedsDisk(topic);
            List<RemoteSegment> stored = isDoubtful ? [] : await reader.FindSegmentsAsync(partition, static _ => true, cancellation);
            return (log, CatalogRebuild.Run(log, stored, isTiered));
        }
    }

    // The logs are those of one topic, and share a listing.
    private async Task<ImmutableArray<LogSource>> CheckAsync(
        ImmutableArray<LogSource> logs,
        StepCounter counter,
        CancellationToken cancellation
    )
    {
        if (logs.All(static log => log.Remote.IsEmpty))
            return logs;
        string folder = SegmentKey.FolderOf(logs[0].Log.Partition);
        Dictionary<string, long> sizes = await reader.ListSizesAsync(logs.Length == 1 ? folder : folder.Split('/')[0] + "/", cancellation);
        LogSource[] judged = [.. logs];
        await BackupReader.ForEachAsync(
            logs.Index(),
            BackupReader.RequestsAtOnce,
            async each =>
            {
                RemoteSegment[] segments = [.. each.Item.Remote.Select(static saved => saved.Segment)];
                judged[each.Index] = Judge(each.Item, await check.RunAsync(segments, sizes, counter, cancellation), sizes);
            },
            cancellation
        );
        return [.. judged];
    }

    // The log begins after the oldest segments if nothing is left of them. Other damaged ones stay, with all intact ones around them.
    private LogSource Judge(LogSource source, SegmentFault?[] faults, Dictionary<string, long> sizes)
    {
        int dropped = 0;
        foreach ((int index, SavedSegment saved) in source.Remote.Index())
        {
            if (faults[index] is not { } fault)
                continue;
            bool isOldest = index == dropped && fault.LacksManifest,
                isExpired = isOldest && MayHaveExpired(source, index),
                isDropped = isExpired || (isOldest && !sizes.ContainsKey(SegmentKey.Of(saved.Segment).Path + SegmentKey.LogSuffix));
            dropped += isDropped ? 1 : 0;
            long from = Math.Max(source.Log.StartOffset, saved.StartOffset);
            if (!isExpired)
                damaged(new RestoreDamage(source.Log.Partition, fault.Reason, from, saved.EndOffset) { StaysInTier = !isDropped });
        }

        return source.WithoutOldest(dropped);
    }

    // Without restore points, the tier deletes segments before the backup learns of it. The log may have grown since, but hardly by half of
    // retention.bytes.
    private bool MayHaveExpired(LogSource source, int index)
    {
        if (!source.Remote[index].IsTiered || TopicOf(source.Log.Partition) is not { } topic)
            return false;
        (long retentionMs, long retentionBytes) = (Number(topic, TopicKeys.RetentionMs), Number(topic, TopicKeys.RetentionBytes));
        long savedBytes =
            source.Remote.Skip(index).Sum(static each => (long)each.Segment.SizeBytes)
            + source.Parts.Sum(static each => (long)each.SizeBytes);
        return !topic.IsTiered
            || (retentionMs >= 0 && source.Remote[index].Segment.MaxTimestampMs < NowMs - retentionMs)
            || (retentionBytes >= 0 && savedBytes >= retentionBytes / 2);
    }
}
