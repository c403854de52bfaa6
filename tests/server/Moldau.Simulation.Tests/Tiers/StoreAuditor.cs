using Moldau.Broker.Node.Parts;
using Moldau.Broker.Partitions;
using Moldau.Broker.Tiering;
using Moldau.ObjectStores;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Nodes;
using Moldau.Storage.Tiers;
using Moldau.Tiering;
using Moldau.Tiering.Objects;

namespace Moldau.Simulation.Tests.Tiers;

/// <summary>
/// Checks the tier of a cluster at rest: everything is copied, the disks have little, and the store has the live segments only.
/// </summary>
internal sealed class StoreAuditor(MemoryObjectStore store, SimulatedCluster cluster, TierPlan plan, TierWatch watch)
{
    private static readonly string[] Suffixes = [SegmentKey.LogSuffix, SegmentKey.IndexesSuffix, SegmentKey.ManifestSuffix];

    private readonly HashSet<SegmentKey> deleted = [];
    private readonly HashSet<string> aborted = [];

    // A replaced leader may write a copy that its successor has deleted. Only the writer knows of it, while it has its replica
    // (docs/design/object-storage.md#tiered-storage).
    private readonly Dictionary<string, Func<bool>> isWriterGone = [];

    /// <summary>Notes a request that has taken effect. Called in the process that has sent it.</summary>
    public void Note(StoreRequest request)
    {
        if (!SegmentKey.TryParse(request.Key, out SegmentKey segment))
            return;
        if (request.Kind == StoreRequestKind.Delete)
            deleted.Add(segment);
        else if (request.Kind == StoreRequestKind.Abort && deleted.Contains(segment))
            aborted.Add(request.Key);
        else if (request.Kind is StoreRequestKind.Put or StoreRequestKind.Upload && deleted.Contains(segment))
        {
            SimulatedNode node = cluster.Brokers.Single(static each => each.Host.Process?.Context == SynchronizationContext.Current);
            TieredPartition? Find() =>
                node.IsServing ? node.Running?.Part<TieringPart>().Tier.Find(segment.Partition.TopicId, segment.Partition.Partition) : null;
            TieredPartition? writer = Find();
            isWriterGone[request.Key] = () => writer is null || Find() != writer;
        }
    }

    /// <summary>Returns what is not yet as it should be; null if nothing.</summary>
    /// <param name="partitions">All tiered partitions.</param>
    public string? FindTrouble(IEnumerable<Partition> partitions)
    {
        HashSet<string> listed = [StoreClaim.Key],
            unfinished = [];
        foreach (Partition partition in partitions)
        {
            if (watch.LeaderOf(partition) is not var (node, leader))
                return $"{partition} has no leader";
            if (node.Running!.Part<TieringPart>().Tier.Find(leader.TopicId, partition.Index)?.View is not { } view)
                return $"{node.Host.Name} does not know the remote segments of {partition}";
            long copied = view.CopiedEnd(leader.Log);
            string? trouble = view.Remote.Segments.Select(each => FindTrouble(each, view, leader, copied))
                .FirstOrDefault(static each => each is not null)
                ?? FindLocalTrouble(partition, leader, copied);
            if (trouble is not null)
                return trouble;
            listed.UnionWith(view.Remote.Segments.SelectMany(KeysOf));
            unfinished.UnionWith(
                view.Remote.Segments.Where(static each => each.State == RemoteSegmentState.CopyStarted).SelectMany(KeysOf)
            );
        }

        if (store.Keys.FirstOrDefault(key => !listed.Contains(key) && isWriterGone.GetValueOrDefault(key)?.Invoke() != true) is { } orphan)
            return $"the object store has the orphan {orphan}";
        return store.UnfinishedUploads.FirstOrDefault(key => !unfinished.Contains(key) && !aborted.Contains(key)) is { } upload
            ? $"the object store has an unfinished upload of {upload}"
            : null;
    }

    private static IEnumerable<string> KeysOf(RemoteSegment segment) => Suffixes.Select(suffix => SegmentKey.Of(segment).Path + suffix);

    // One that was begun by a clock that is ahead looks like the replacement of a damaged copy, which gets an hour.
    private static bool IsLate(RemoteSegment segment, TierView view) =>
        view.CopiesOf(segment.StartOffset, segment.EndOffset + 1)
            .All(each => segment.EventTimeMs - each.EventTimeMs > CopyReadBack.LeaderWaitMs / 2);

    private string? FindTrouble(RemoteSegment segment, TierView view, HostedPartition leader, long copied)
    {
        // A segment of a lost history stays until the start passes it, and an unfinished copy until finished ones have its records.
        bool mayStay = segment.State switch
        {
            RemoteSegmentState.CopyFinished => true,
            RemoteSegmentState.CopyStarted => segment.EndOffset >= copied || !view.Lineage.Matches(segment) || IsLate(segment, view),
            _ => false,
        };
        if (!mayStay || segment.EndOffset < leader.LogStartOffset)
            return $"{SegmentKey.Of(segment).Path} is {segment.State} and not deleted; the log begins at {leader.LogStartOffset}";
        return
            segment.State == RemoteSegmentState.CopyFinished && KeysOf(segment).FirstOrDefault(key => store.Find(key) is null) is { } lost
            ? $"the object store lacks {lost}"
            : null;
    }

    private string? FindLocalTrouble(Partition partition, HostedPartition leader, long copied)
    {
        if (leader.LastStableOffset < leader.LogEndOffset)
            return $"a transaction is open in {partition}";
        if (new LocalPart(leader.Log).SegmentsFrom(Math.Max(copied, leader.LogStartOffset)).Count > 1)
            return $"{partition} is copied only up to {copied} of {leader.LogEndOffset}";
        foreach ((SimulatedNode node, HostedPartition replica) in watch.ReplicasOf(partition))
        {
            if (replica.HighWatermark != leader.HighWatermark)
                return $"{node.Host.Name} has {partition} up to {replica.HighWatermark} of {leader.HighWatermark}";
            // Retention by size keeps the segment that takes the log over its limit.
            int bytes = new LocalPart(replica.Log)
                .SegmentsFrom(0)
                .Where(each => each.NextOffset <= copied)
                .Skip(1)
                .Sum(static each => each.SizeBytes);
            if (bytes > Math.Max(0, plan.LocalBytes))
                return $"{node.Host.Name} keeps {partition} from {replica.Log.LocalStartOffset} on its disk, and it is copied up to {copied}";
        }

        return null;
    }
}
