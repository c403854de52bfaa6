using Moldau.Broker.Recovery.Sources;
using Moldau.Broker.Tiering;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Tiering;

namespace Moldau.Broker.Recovery.Remote;

/// <summary>
/// Repairs the remote segments in which reads of this node have met damage, one at a time (docs/design/damage.md#repair). Its loop is not
/// that of the replicas, which must not wait for the store. Thread-safe.
/// </summary>
internal sealed class TierRepair(DamageTable table, RepairSources sources, IScheduler scheduler, MemoryBudget memory)
    : RepairLoop("tier-repair", sources, scheduler, memory),
        IRemoteRepair
{
    // Further segments are examined when a read meets them after one of these has ended.
    private const int SegmentsMax = 1000;

    // How soon damage ends that retention or another node has removed.
    private const long ReviewMs = 1_000;

    private readonly Lock gate = new();
    private readonly List<RemoteSegmentRepair> repairs = [];
    private readonly HashSet<RemoteSegmentRepair> rechecked = [];

    /// <inheritdoc/>
    public bool Suspect(TieredPartition partition, RemoteSegment segment, TierException cause, long from, long to) =>
        RepairOf(partition, segment, cause)?.Damage.IsLost(from, to) == true;

    /// <inheritdoc/>
    public async Task<bool> TryRepairAsync(
        TieredPartition partition,
        RemoteSegment segment,
        TierException cause,
        CancellationToken cancellation
    )
    {
        RemoteSegmentRepair? repair = RepairOf(partition, segment, cause);
        while (repair is { DueMs: long.MinValue })
            await Scheduler.Delay(TimeSpan.FromMilliseconds(ReviewMs), cancellation);
        return repair is { DueMs: long.MaxValue };
    }

    /// <summary>Examines all damaged segments again, since an object may have been put back. They are listed as repairing until then.</summary>
    public void Recheck()
    {
        RemoteSegmentRepair[] damaged = Array.FindAll(Snapshot(), static each => each.Damage.Open.Count > 0);
        lock (gate)
            rechecked.UnionWith(damaged);
        foreach (TopicPartition partition in damaged.Select(static each => each.Partition.Hosted.Name).Distinct())
            Publish(partition, []);
        Wake();
    }

    /// <inheritdoc/>
    /// <remarks>A partition without damage does not wait for the downloads of others.</remarks>
    public override Task AcceptAsync(TopicPartition partition, AcceptedGap gap) =>
        Array.Exists(Snapshot(), each => each.Partition.Hosted.Name == partition) ? base.AcceptAsync(partition, gap) : Task.CompletedTask;

    protected override async Task<NextTurn> TurnAsync(CancellationToken stopped)
    {
        Review();
        await AcceptAllAsync(GiveUpAsync);
        if (NextDue() is not { } repair)
            return Review() ? NextTurn.WithinMs(ReviewMs) : NextTurn.WhenWoken;
        await AttemptAsync(repair, []);
        return NextTurn.Now;
    }

    private RemoteSegmentRepair? RepairOf(TieredPartition partition, RemoteSegment segment, TierException cause)
    {
        RemoteSegmentRepair? repair;
        lock (gate)
        {
            repair = repairs.Find(each => each.Segment.Id == segment.Id);
            if (repair is not null || IsStopped || repairs.Count == SegmentsMax)
                return repair;
            var damage = new RemoteDamage(partition, segment, changes => Publish(partition.Hosted.Name, changes));
            repairs.Add(repair = new RemoteSegmentRepair(partition, segment, cause, damage, table));
        }

        Wake();
        return repair;
    }

    // Returns whether any repair is left.
    private bool Review()
    {
        RemoteSegmentRepair[] over = Array.FindAll(Snapshot(), static each => each.Review());
        lock (gate)
        {
            repairs.RemoveAll(each => Array.IndexOf(over, each) >= 0);
            rechecked.ExceptWith(over);
            return repairs.Count > 0;
        }
    }

    private RemoteSegmentRepair? NextDue()
    {
        lock (gate)
            return repairs.Where(each => each.DueMs <= NowMs || rechecked.Contains(each)).MinBy(static each => each.DueMs);
    }

    private async Task AttemptAsync(RemoteSegmentRepair repair, IReadOnlyList<AcceptedGap> accepted)
    {
        await repair.AttemptAsync(Sources, accepted, Stopping);
        lock (gate)
            rechecked.Remove(repair);
        Publish(repair.Partition.Hosted.Name, []);
    }

    private async Task GiveUpAsync(TopicPartition partition, AcceptedGap gap)
    {
        foreach (RemoteSegmentRepair repair in Snapshot().Where(each => each.Partition.Hosted.Name == partition))
        {
            if (repair.Accept(gap) is [_, ..] accepted)
                await AttemptAsync(repair, accepted);
        }
    }

    private RemoteSegmentRepair[] Snapshot()
    {
        lock (gate)
            return [.. repairs];
    }

    // Under the lock, so that an older list cannot replace a newer one.
    private void Publish(TopicPartition partition, IReadOnlyList<DamageStatus> changes)
    {
        lock (gate)
        {
            IEnumerable<DamageStatus> open =
                from repair in repairs
                where repair.Partition.Hosted.Name == partition
                from entry in repair.Damage.Open
                orderby entry.Range.From
                select rechecked.Contains(repair) ? entry with { State = DamageState.Repairing } : entry;
            table.Update(partition, [.. open], changes, isInTier: true);
        }
    }
}
