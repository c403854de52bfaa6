using System.Collections.Concurrent;
using System.Collections.Immutable;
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
    /// <summary>Gets whether the topic was tiered.</summary>
    public bool WasTiered => bool.TryParse(Topic.Config(TopicKeys.RemoteStorageEnable.Name), out bool isTiered) && isTiered;

    /// <summary>Gets whether it is tiered after the restore.</summary>
    public bool IsTiered => WasTiered || Logs.Any(static log => !log.Remote.IsEmpty);
}

/// <summary>Reads the catalogs of a backup, decides what is downloaded, and checks that the store has the rest.</summary>
/// <param name="state">The backup.</param>
/// <param name="reader">Reads it.</param>
/// <param name="objects">Reads its segments.</param>
/// <param name="damaged">Called for a partition that lacks objects. It throws unless the rest is to be restored.</param>
internal sealed class RestorePlanner(
    BackupState state,
    BackupReader reader,
    SegmentObjects objects,
    Action<RemotePartition, string> damaged
)
{
    /// <summary>Returns the sources of topics.</summary>
    /// <param name="topics">The topics.</param>
    /// <param name="image">The metadata with the defaults of the cluster.</param>
    /// <param name="downloadBytes">How many bytes of segments are downloaded although they could stay in the store.</param>
    /// <param name="cancellation">Ends the reads.</param>
    public async Task<List<TopicSource>> PlanAsync(
        SavedTopic[] topics,
        MetadataImage image,
        long downloadBytes,
        CancellationToken cancellation
    )
    {
        ConcurrentDictionary<RemotePartition, (SavedLog Log, ImmutableArray<SavedSegment> Catalog)> logs = new();
        await BackupReader.ForEachAsync(
            topics.SelectMany(PartitionsOf),
            BackupReader.RequestsAtOnce,
            async partition => logs[partition] = await ReadAsync(partition, cancellation),
            cancellation
        );
        long OwnBytes(SavedTopic topic) =>
            PartitionsOf(topic)
                .SelectMany(each => logs[each].Catalog)
                .Where(static each => !each.IsTiered)
                .Sum(static each => (long)each.Segment.SizeBytes);
        HashSet<Uuid> downloaded = [.. topics.Where(topic => NeedsDisk(topic, image)).Select(static topic => topic.Id)];
        foreach (SavedTopic topic in topics.Where(topic => !NeedsDisk(topic, image)).OrderBy(OwnBytes))
        {
            if (OwnBytes(topic) <= downloadBytes && downloaded.Add(topic.Id))
                downloadBytes -= OwnBytes(topic);
        }

        var sources = new TopicSource[topics.Length];
        await BackupReader.ForEachAsync(
            topics.Index(),
            BackupReader.RequestsAtOnce,
            async each =>
            {
                LogSource[] all =
                [
                    .. PartitionsOf(each.Item)
                        .Select(one => LogSource.Of(logs[one].Log, logs[one].Catalog, downloaded.Contains(one.TopicId))),
                ];
                sources[each.Index] = new TopicSource(each.Item, await CheckAsync(all, TopicFolderOf(all[0].Log.Partition), cancellation));
            },
            cancellation
        );
        return [.. sources];
    }

    /// <summary>Returns the source of one partition, of which only the segments of the tier stay in the store.</summary>
    public async Task<LogSource> PlanAsync(RemotePartition partition, CancellationToken cancellation)
    {
        (SavedLog log, ImmutableArray<SavedSegment> catalog) = await ReadAsync(partition, cancellation);
        return (await CheckAsync([LogSource.Of(log, catalog, downloads: true)], SegmentKey.FolderOf(partition), cancellation))[0];
    }

    private static IEnumerable<RemotePartition> PartitionsOf(SavedTopic topic) =>
        Enumerable.Range(0, topic.Partitions).Select(number => new RemotePartition(topic.Id, topic.Name, number));

    private static string TopicFolderOf(RemotePartition partition) => SegmentKey.FolderOf(partition).Split('/')[0] + "/";

    // Coordinators and the cleaner read only from the disk.
    private static bool NeedsDisk(SavedTopic topic, MetadataImage image) =>
        TopicNames.IsInternal(topic.Name)
        || (
            topic.Config(TopicKeys.CleanupPolicy.Name)
            ?? image.Configs.Of(ConfigResource.ClusterDefault).GetValueOrDefault(TopicKeys.CleanupPolicy.BrokerKeys[0])
        )?.Contains("compact", StringComparison.Ordinal) == true;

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
            damaged(partition, failure.Message);
            return (log, []);
        }
    }

    private async Task<ImmutableArray<LogSource>> CheckAsync(LogSource[] logs, string folder, CancellationToken cancellation)
    {
        if (Array.TrueForAll(logs, static log => log.Remote.IsEmpty))
            return [.. logs];
        HashSet<Uuid> listed = [];
        foreach (string key in await reader.ListAsync(folder, cancellation))
        {
            if (key.EndsWith(SegmentKey.ManifestSuffix, StringComparison.Ordinal) && SegmentKey.TryParse(key, out SegmentKey parsed))
                listed.Add(parsed.Id);
        }

        for (int i = 0; i < logs.Length; i++)
        {
            (logs[i], SavedSegment? lost) = await logs[i].WithoutMissingAsync(objects, listed, cancellation);
            if (lost is not null)
                damaged(logs[i].Log.Partition, $"the segment {SegmentKey.Of(lost.Segment).Path} is missing");
        }

        return [.. logs];
    }
}
