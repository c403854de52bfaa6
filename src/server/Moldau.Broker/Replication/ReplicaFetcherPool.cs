using System.Collections.Concurrent;
using Moldau.Broker.Partitions;
using Moldau.Broker.Publishing;
using Moldau.Metadata.Demoting;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Storage;

namespace Moldau.Broker.Replication;

/// <summary>
/// Keeps the partitions that this node follows with the fetchers of their leaders: one or more for each leader
/// (<c>num.replica.fetchers</c>). Called by the metadata publisher, except <see cref="LogFlushed"/>, which any thread may call, and
/// <see cref="StopAsync"/>.
/// </summary>
internal sealed class ReplicaFetcherPool(
    PartitionTable partitions,
    int nodeId,
    Uuid incarnation,
    Func<int> fetchersPerLeader,
    Func<BrokerId, int, ReplicaFetcher> create
) : IMetadataObserver
{
    // The publisher may still run while the node stops.
    private readonly Lock gate = new();
    private readonly Dictionary<(BrokerId Leader, int Number), ReplicaFetcher> fetchers = [];
    private readonly Dictionary<ReplicaKey, FollowedPartition> followed = [];
    private readonly ConcurrentDictionary<PartitionLog, FollowedPartition> byLog = [];
    private readonly HashSet<ReplicaFetcher> grown = [];
    private readonly List<Task> stopping = [];
    private volatile MetadataImage metadata = MetadataImage.Empty;
    private DemotionSet demotions = DemotionSet.Empty;
    private int spread = fetchersPerLeader();
    private bool hasStarted,
        isStopped;

    /// <summary>Gets the metadata that the fetchers use to find their leaders.</summary>
    public MetadataImage Image => metadata;

    /// <summary>Gets the partitions that this node follows. Any thread may read them.</summary>
    public IEnumerable<FollowedPartition> Followed => byLog.Values;

    /// <summary>Gets the fetchers that have partitions. Any thread may read them.</summary>
    public IEnumerable<ReplicaFetcher> Fetchers => Followed.Select(static each => each.Fetcher).DistinctBy(static each => each.ClientId);

    public void MetadataChanged(MetadataDelta delta, MetadataImage image)
    {
        metadata = image;
        lock (gate)
        {
            if (!isStopped)
                Follow(delta, image);
        }
    }

    public void PartitionsOpened(IReadOnlyList<PartitionChange> opened)
    {
        lock (gate)
        {
            if (isStopped)
                return;
            foreach (PartitionChange change in opened)
                Update(new ReplicaKey(change.TopicId, change.Partition));
            Expedite();
        }
    }

    /// <summary>Tells the fetcher of a log that it was flushed.</summary>
    public void LogFlushed(PartitionLog log)
    {
        if (byLog.TryGetValue(log, out FollowedPartition? partition))
            partition.Fetcher.Flushed(partition);
    }

    /// <summary>
    /// Called when writes to a log directory hang, and when they no longer do. The loops that have partitions there may be caught by the
    /// disk: others take over their partitions, except those in the directory.
    /// </summary>
    public void DirectoryBlocked(LogDirectory directory)
    {
        lock (gate)
        {
            if (isStopped || !hasStarted)
                return;
            if (directory.IsBlocked)
                ReplaceFetchersOf(directory);
            foreach (HostedPartition partition in partitions.All)
                Update(new ReplicaKey(partition.TopicId, partition.Name.Partition));
            Expedite();
        }
    }

    /// <summary>Stops all fetchers.</summary>
    public async Task StopAsync()
    {
        lock (gate)
        {
            isStopped = true;
            foreach (ReplicaFetcher fetcher in fetchers.Values)
                stopping.Add(fetcher.StopAsync());
            fetchers.Clear();
        }

        await Task.WhenAll(stopping);
    }

    private void Follow(MetadataDelta delta, MetadataImage image)
    {
        if (hasStarted)
        {
            LocalReplicaChanges changes = delta.Topics().LocalChanges(nodeId);
            foreach (PartitionChange change in changes.Deletes.Concat(changes.Leaders).Concat(changes.Followers))
                Update(new ReplicaKey(change.TopicId, change.Partition));
        }
        else if (image.Cluster.Broker(nodeId)?.IncarnationId == incarnation)
        {
            // The partitions are opened when the node finds its own registration.
            hasStarted = true;
            foreach (HostedPartition partition in partitions.All)
                Update(new ReplicaKey(partition.TopicId, partition.Name.Partition));
        }

        IsolateDemoted(image);
        if (fetchersPerLeader() != spread)
            SpreadAgain();
        Expedite();
        StopIdleFetchers();
    }

    // A partition leaves its old fetcher before it enters another.
    private void Update(ReplicaKey key)
    {
        FollowerPosition? position = partitions.TryGet(key.TopicId, key.Partition, out HostedPartition? hosted)
            ? hosted.Follower.FollowerPosition
            : null;
        if (followed.TryGetValue(key, out FollowedPartition? current))
        {
            if (position is { } same && current.Partition == hosted && current.Epoch == same.LeaderEpoch)
                return;
            Remove(current);
        }

        if (hosted is null || position is not { } next)
            return;
        var partition = new FollowedPartition(hosted, next.Leader, next.LeaderEpoch)
        {
            Fetcher = FetcherOf(next.Leader, NumberOf(hosted)),
            CanAskLeader = metadata.Cluster.Broker(next.Leader) is { ComparesHistories: true },
        };
        partition.MustAskLeader = partition.CanAskLeader && next.LeaderEpoch > 0 && (!hosted.IsHistoryUnknown || partition.HasOnlyStart);
        followed.Add(key, partition);
        byLog[hosted.Log] = partition;
        partition.Fetcher.Add(partition);
        grown.Add(partition.Fetcher);
    }

    private int NumberOf(HostedPartition hosted) =>
        FetcherNumbers.Of(hosted.Name, spread) + (demotions.Covers(nodeId, hosted.Log.Directory.Id) ? spread : 0);

    // Once for all partitions of a change.
    private void Expedite()
    {
        foreach (ReplicaFetcher fetcher in grown)
            fetcher.Expedite();
        grown.Clear();
    }

    private void Remove(FollowedPartition partition)
    {
        followed.Remove(partition.Key);
        byLog.TryRemove(partition.Partition.Log, out _);
        partition.Fetcher.Remove(partition);
    }

    // The number of fetchers can be changed while the node runs.
    private void SpreadAgain()
    {
        spread = fetchersPerLeader();
        foreach (FollowedPartition partition in followed.Values.ToArray())
        {
            if (fetchers.GetValueOrDefault((partition.Leader, NumberOf(partition.Partition))) == partition.Fetcher)
                continue;
            Remove(partition);
            Update(partition.Key);
        }
    }

    // A demoted directory gets fetchers of its own. A loop that waits for its volume would hold up the replicas that are still in sync.
    private void IsolateDemoted(MetadataImage image)
    {
        DemotionSet before = demotions;
        demotions = demotions.Update(image);
        if (demotions == before)
            return;
        ReplicaKey[] keys = [.. followed.Keys];
        foreach (LogDirectory directory in followed.Values.Select(static each => each.Partition.Log.Directory).Distinct().ToArray())
        {
            if (demotions.Covers(nodeId, directory.Id) != before.Covers(nodeId, directory.Id))
                ReplaceFetchersOf(directory);
        }

        Array.ForEach(keys, Update);
    }

    private void ReplaceFetchersOf(LogDirectory directory)
    {
        HashSet<ReplicaFetcher> caught =
        [
            .. from each in followed.Values where each.Partition.Log.Directory == directory select each.Fetcher,
        ];
        foreach (FollowedPartition partition in followed.Values.Where(each => caught.Contains(each.Fetcher)).ToArray())
            Remove(partition);
        StopIdleFetchers();
    }

    private ReplicaFetcher FetcherOf(BrokerId leader, int number)
    {
        if (fetchers.TryGetValue((leader, number), out ReplicaFetcher? fetcher))
            return fetcher;
        fetchers.Add((leader, number), fetcher = create(leader, number));
        fetcher.Wake();
        return fetcher;
    }

    private void StopIdleFetchers()
    {
        stopping.RemoveAll(static task => task.IsCompletedSuccessfully);
        foreach (((BrokerId, int) key, ReplicaFetcher fetcher) in fetchers)
        {
            if (fetcher.Count > 0)
                continue;
            fetchers.Remove(key);
            stopping.Add(fetcher.StopAsync());
        }
    }
}
