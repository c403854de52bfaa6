using System.Collections.Immutable;
using System.Globalization;
using Moldau.Broker.Tiering.Objects;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;
using Moldau.Tiering;
using Moldau.Tiering.Backups;
using Moldau.Tiering.Objects;

namespace Moldau.Broker.Backups.Restoring;

/// <summary>Reads the catalogs of saved logs, and checks that the store has the segments that are not downloaded.</summary>
/// <param name="state">The backup.</param>
/// <param name="reader">Reads it.</param>
/// <param name="objects">Reads its segments.</param>
/// <param name="damaged">Called for each object that is missing or damaged. It throws unless the rest is to be restored.</param>
internal sealed class LogPlanner(BackupState state, BackupReader reader, SegmentObjects objects, Action<RestoreDamage> damaged)
{
    private readonly SegmentCheck check = new(objects);

    /// <summary>Gets the time, by which retention is judged.</summary>
    public required long NowMs { get; init; }

    /// <summary>Gets whether the state is that of a restore point.</summary>
    public bool IsOfPoint { get; init; }

    /// <summary>Gets the metadata with the defaults of the cluster.</summary>
    public MetadataImage Image { get; init; } = MetadataImage.Empty;

    /// <summary>Returns the source of one partition, of which only the segments of the tier stay in the store.</summary>
    public async Task<LogSource> PlanAsync(RemotePartition partition, CancellationToken cancellation)
    {
        (SavedLog log, ImmutableArray<SavedSegment> catalog) = await ReadAsync(partition, cancellation);
        return (await CheckAsync([LogSource.Of(log, catalog, downloads: true)], null, cancellation))[0];
    }

    /// <summary>Returns whether all records of a topic have to be on the disk.</summary>
    public bool NeedsDisk(SavedTopic topic) =>
        TopicNames.IsInternal(topic.Name) || Setting(topic, TopicKeys.CleanupPolicy)?.Contains("compact", StringComparison.Ordinal) == true;

    /// <summary>Returns the time after which the records of a topic are deleted; -1 if they are not.</summary>
    public long RetentionMsOf(SavedTopic topic) =>
        Setting(topic, TopicKeys.CleanupPolicy)?.Contains("delete", StringComparison.Ordinal) != false
            ? Number(topic, TopicKeys.RetentionMs)
            : -1;

    /// <summary>Returns the description of a partition and its segments. A damaged catalog is rebuilt from a listing.</summary>
    public async Task<(SavedLog, ImmutableArray<SavedSegment>)> ReadAsync(RemotePartition partition, CancellationToken cancellation)
    {
        if (state.Find(partition) is not { } found || found.Log.Partition != partition)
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

    /// <summary>Checks the segments that stay in the store for the logs of one topic, which share a listing.</summary>
    public async Task<ImmutableArray<LogSource>> CheckAsync(
        ImmutableArray<LogSource> logs,
        Action<long>? count,
        CancellationToken cancellation
    )
    {
        if (logs.All(static log => log.Remote.IsEmpty))
            return logs;
        string folder = SegmentKey.FolderOf(logs[0].Log.Partition);
        var listed = await reader.ListObjectsAsync(logs.Length == 1 ? folder : folder.Split('/')[0] + "/", cancellation);
        // Without the archived objects, so that the check tries to read them.
        var sizes = listed.Where(static each => !each.IsArchived).ToDictionary(static each => each.Key, static each => each.SizeBytes);
        LogSource[] judged = [.. logs];
        await BackupReader.ForEachAsync(
            logs.Index(),
            async each =>
            {
                RemoteSegment[] segments = [.. each.Item.Remote.Select(static saved => saved.Segment)];
                judged[each.Index] = Judge(each.Item, await check.RunAsync(segments, sizes, count, cancellation), sizes);
            },
            cancellation
        );
        return [.. judged];
    }

    private SavedTopic? TopicOf(RemotePartition partition) => state.Metadata?.Topics.FirstOrDefault(topic => topic.Id == partition.TopicId);

    private string? Setting(SavedTopic topic, ConfigKey key) =>
        topic.Config(key.Name) ?? Image.Configs.Of(ConfigResource.ClusterDefault).GetValueOrDefault(key.BrokerKeys[0]);

    private long Number(SavedTopic topic, ConfigKey<long> key) =>
        long.TryParse(Setting(topic, key), CultureInfo.InvariantCulture, out long number) ? number : key.Default;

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
