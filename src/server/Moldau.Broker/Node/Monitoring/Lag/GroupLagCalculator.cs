using Moldau.Broker.Coordination.Groups;
using Moldau.Broker.Partitions;
using Moldau.Broker.Publishing;
using Moldau.Client.Admin;
using Moldau.Coordinators.Groups;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Storage;

namespace Moldau.Broker.Node.Monitoring.Lag;

/// <summary>
/// Computes the lag of the groups that this node coordinates. Each group has one coordinator, so that no node exports the lag of another's
/// groups. Ends and times come from the log on this node if it is in sync and its disk answers, and otherwise from the leader. Thread-safe.
/// </summary>
internal sealed class GroupLagCalculator(
    GroupCoordinator groups,
    PartitionTable partitions,
    MetadataCache metadata,
    LeaderLookups leaders,
    int nodeId,
    IScheduler scheduler
)
{
    /// <summary>
    /// Age at which the lag of groups is no longer exported. OpenTelemetry gets what was computed at its last export, by default a minute
    /// ago.
    /// </summary>
    private static readonly TimeSpan GroupLagAge = TimeSpan.FromMinutes(2);

    private readonly Lock gate = new();
    private readonly DirectoryReads reads = new(scheduler);
    private readonly TierLookups tier = new(scheduler);
    private volatile Result latest = new([], 0);
    private Task running = Task.CompletedTask;
    private long begunAt;

    /// <summary>
    /// Gets the last result. Scrapes call <see cref="RefreshAsync"/> before. For collectors in the process, such as OpenTelemetry, an old
    /// one is computed again, which they get the next time. Empty if it is older than their interval, because a coordinator hangs:
    /// consumers would seem to stand still.
    /// </summary>
    public IReadOnlyList<GroupLag> Latest
    {
        get
        {
            if (scheduler.Time.GetElapsedTime(Volatile.Read(ref begunAt)) > Limits.RefreshTime)
                _ = RefreshAsync();
            return latest is var last && scheduler.Time.GetElapsedTime(last.ReadAt) < GroupLagAge ? last.Groups : [];
        }
    }

    /// <summary>Computes the current lag. Callers at the same time share the result.</summary>
    public Task RefreshAsync()
    {
        lock (gate)
            return running.IsCompleted ? running = ReadAsync() : running;
    }

    /// <summary>Drops a result that is too old to be exported.</summary>
    public void Sweep()
    {
        if (latest is { Groups.Count: > 0 } last && scheduler.Time.GetElapsedTime(last.ReadAt) >= GroupLagAge)
            Interlocked.CompareExchange(ref latest, last with { Groups = [] }, last);
    }

    private async Task ReadAsync()
    {
        Volatile.Write(ref begunAt, scheduler.Time.GetTimestamp());
        IReadOnlyList<List<GroupProgress>> shards = await groups.Shards.ExecuteOnAllAsync<List<GroupProgress>>(
            static (shard, now, token) => shard.Progress(now, token),
            static _ => []
        );
        MetadataImage image = metadata.Image;
        (GroupProgress Group, Place[] Places)[] wanted =
        [
            .. shards.SelectMany(static shard => shard).Select(group => (group, PlacesOf(group, image))),
        ];
        IEnumerable<Place> places = wanted.SelectMany(static each => each.Places);
        Dictionary<Place, Following> found = await FindHereAsync(places);
        await leaders.FindAsync([.. places.Where(place => !found.ContainsKey(place) && place.Registration.Leader != nodeId)], found);
        long nowMs = scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds();
        latest = new Result([.. wanted.Select(each => LagOf(each.Group, each.Places, found, nowMs))], scheduler.Time.GetTimestamp());
    }

    // Offsets of deleted topics stay until they expire.
    private static Place[] PlacesOf(GroupProgress group, MetadataImage image) =>
        [
            .. (
                from offset in @group
                    .Offsets.Where(static each => each.Offset >= 0)
                    .Concat(@group.Assigned.Select(static each => (Partition: each, TopicId: Uuid.Zero, Offset: Place.Uncommitted)))
                let topic = image.Topics.Find(offset.Partition.Topic)
                where topic is not null && (offset.TopicId == Uuid.Zero || offset.TopicId == topic.Id)
                let registration = topic.Partition(offset.Partition.Partition)
                where registration is not null
                select new Place(@group.GroupId, topic.Id, offset.Partition, registration, offset.Offset)
            ).DistinctBy(static place => place.Partition),
        ];

    private async Task<Dictionary<Place, Following>> FindHereAsync(IEnumerable<Place> places)
    {
        ILookup<bool, (Place Place, HostedPartition Hosted)> byColdness = places
            .Select(place => (Place: place, Hosted: HostedHere(place)!))
            .Where(static each => each.Hosted is not null)
            .ToLookup(static each =>
                each.Place.IsCommitted && each.Hosted.Log.IsOnlyInTier(Math.Max(each.Place.Offset, each.Hosted.LogStartOffset))
            );
        IReadOnlyList<KeyValuePair<Place, Following>[]> found = await reads.RunAsync(
            byColdness[false]
                .GroupBy(static each => each.Hosted.Log.Directory.Path)
                .Select(static directory => (directory.Key, ReaderOf([.. directory])))
        );
        var all = new Dictionary<Place, Following>(found.SelectMany(static directory => directory));
        await tier.FindAsync([.. byColdness[true]], all);
        return all;
    }

    private static Func<KeyValuePair<Place, Following>[]> ReaderOf((Place Place, HostedPartition Hosted)[] places) =>
        () => [.. places.Select(static each => KeyValuePair.Create(each.Place, Find(each.Place, each.Hosted)))];

    private HostedPartition? HostedHere(Place place) =>
        place.Registration.Isr.Contains(nodeId)
        && partitions.TryGet(place.TopicId, place.Partition.Partition, out HostedPartition? hosted)
        && !hosted.Log.Directory.IsOffline
            ? hosted
            : null;

    private static Following Find(Place place, HostedPartition hosted)
    {
        long end = hosted.HighWatermark;
        if (!place.IsCommitted)
            return new Following(end, null, hosted.LogStartOffset);
        // A follower learns the high watermark late, but has all committed records.
        if (place.Offset >= end)
            return new Following(Math.Max(end, hosted.LogEndOffset), LagRule.NoRecord);
        long? next = hosted.Log.TimestampAt((Offset)place.Offset, (Offset)end, out ErrorCode error);
        return new Following(end, error == ErrorCode.None ? next ?? LagRule.NoRecord : null);
    }

    private static GroupLag LagOf(GroupProgress group, Place[] places, Dictionary<Place, Following> found, long nowMs)
    {
        List<PartitionLag> committed = [];
        List<LagSum?> parts = [];
        foreach (Place place in places)
        {
            if (!found.TryGetValue(place, out Following following))
                parts.Add(LagSum.Of(null));
            else if (place.IsCommitted)
                committed.Add(LagOf(place, following, nowMs));
            else
                parts.Add(LagSum.WithoutCommit(following.Start, following.End));
        }

        parts.AddRange(committed.Select(static each => (LagSum?)LagSum.Of(each.Records)));
        return new GroupLag(group.GroupId, group.Type, group.State, committed, places.Any(found.ContainsKey) ? LagSum.Add(parts) : null);
    }

    private static PartitionLag LagOf(Place place, Following following, long nowMs)
    {
        (long? records, double? seconds) = LagRule.Apply(place.Offset, following.End, following.NextRecordMs, nowMs);
        return new PartitionLag(place.Partition, place.Offset, records, seconds);
    }

    private sealed record Result(IReadOnlyList<GroupLag> Groups, long ReadAt);
}
