using System.Collections.Concurrent;
using System.Collections.Immutable;
using Moldau.Broker.Backups;
using Moldau.Broker.Backups.Restoring;
using Moldau.Protocol;
using Moldau.Tiering;
using Moldau.Tiering.Backups;

namespace Moldau.Restore;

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

/// <summary>Decides which segments of a backup are downloaded, and which stay in the store.</summary>
/// <param name="planner">Reads and checks the saved logs.</param>
/// <param name="progress">Is told the progress.</param>
internal sealed class RestorePlanner(LogPlanner planner, Action<RestoreProgress>? progress)
{
    /// <summary>Returns the sources of topics.</summary>
    /// <param name="topics">The topics.</param>
    /// <param name="downloadBytes">How many bytes of segments are downloaded although they could stay in the store.</param>
    /// <param name="cancellation">Ends the reads.</param>
    public async Task<List<TopicSource>> PlanAsync(SavedTopic[] topics, long downloadBytes, CancellationToken cancellation)
    {
        ConcurrentDictionary<RemotePartition, (SavedLog Log, ImmutableArray<SavedSegment> Catalog)> logs = new();
        var read = new StepCounter(RestoreStep.Planning, topics.Sum(static topic => topic.Partitions), progress);
        await BackupReader.ForEachAsync(
            topics.SelectMany(PartitionsOf),
            async partition =>
            {
                logs[partition] = await planner.ReadAsync(partition, cancellation);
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
            NeedsDisk = planner.NeedsDisk(topic),
            RetentionMs = planner.RetentionMsOf(topic),
        });
        var counter = new StepCounter(
            RestoreStep.Checking,
            sources.SelectMany(static each => each.Logs).Sum(static log => log.Remote.Length),
            progress
        );
        await BackupReader.ForEachAsync(
            Enumerable.Range(0, sources.Length),
            async index =>
                sources[index] = sources[index] with { Logs = await planner.CheckAsync(sources[index].Logs, counter.Add, cancellation) },
            cancellation
        );
        return [.. sources];
    }

    /// <summary>Returns the partitions of a topic, in order.</summary>
    public static IEnumerable<RemotePartition> PartitionsOf(SavedTopic topic) =>
        Enumerable.Range(0, topic.Partitions).Select(number => new RemotePartition(topic.Id, topic.Name, number));

    private HashSet<Uuid> ChooseDownloads(SavedTopic[] topics, long downloadBytes, Func<SavedTopic, IEnumerable<SavedSegment>> segmentsOf)
    {
        long OwnBytes(SavedTopic topic) =>
            segmentsOf(topic).Where(static each => !each.IsTiered).Sum(static each => (long)each.Segment.SizeBytes);
        HashSet<Uuid> downloaded = [.. topics.Where(planner.NeedsDisk).Select(static topic => topic.Id)];
        foreach (SavedTopic topic in topics.Where(topic => !planner.NeedsDisk(topic)).OrderBy(OwnBytes))
        {
            if (OwnBytes(topic) <= downloadBytes && downloaded.Add(topic.Id))
                downloadBytes -= OwnBytes(topic);
        }

        return downloaded;
    }
}
