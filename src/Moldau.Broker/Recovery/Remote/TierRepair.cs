using Moldau.Broker.Recovery.Replicas;
using Moldau.Broker.Recovery.Sources;
using Moldau.Broker.Tiering;
using Moldau.Protocol;
using Moldau.Protocol.Transport;
using Moldau.Tiering;

namespace Moldau.Broker.Recovery.Remote;

/// <summary>
/// Repairs the remote segments in which reads of this node have met damage, one at a time (docs/adr/0027). Its loop starts with the first
/// of them, and is not that of the replicas, which must not wait for the store. Thread-safe.
/// </summary>
internal sealed class TierRepair(DamageTable table, RepairSources sources, IScheduler scheduler) : IRemoteRepair
{
    // Further segments are examined when a read meets them after one of these has ended.
    private const int SegmentsMax = 1000;

    // How soon damage ends that retention or another node has removed.
    private const long ReviewMs = 1_000;

    private readonly Lock gate = new();
    private readonly Signal signal = new(scheduler.Time);
    private readonly CancellationTokenSource stopped = new();
    private readonly List<RemoteSegmentRepair> repairs = [];
    private readonly HashSet<RemoteSegmentRepair> rechecked = [];
    private readonly Queue<Acceptance> acceptances = new();
    private Task? loop;
    private bool isStopping;

    private long NowMs => scheduler.Time.MonotonicMs;

    /// <inheritdoc/>
    public bool Suspect(TieredPartition partition, RemoteSegment segment, TierException cause, long from, long to)
    {
        lock (gate)
        {
            if (repairs.Find(each => each.Segment.Id == segment.Id) is { } known)
                return known.Damage.IsLost(from, to);
            if (isStopping || repairs.Count == SegmentsMax)
                return false;
            var damage = new RemoteDamage(partition, segment, changes => Publish(partition.Hosted.Name, changes));
            repairs.Add(new RemoteSegmentRepair(partition, segment, cause, damage, table));
            loop ??= partition.Services.Memory.StartLoop(scheduler, "tier-repair", RunAsync);
        }

        signal.Set();
        return false;
    }

    /// <summary>Examines all damaged segments again, since an object may have been put back. They are listed as repairing until then.</summary>
    public void Recheck()
    {
        RemoteSegmentRepair[] damaged = Array.FindAll(Snapshot(), static each => each.Damage.Open.Count > 0);
        lock (gate)
            rechecked.UnionWith(damaged);
        foreach (TopicPartition partition in damaged.Select(static each => each.Partition.Hosted.Name).Distinct())
            Publish(partition, []);
        signal.Set();
    }

    /// <summary>
    /// Asks all sources once more for the lost records of a partition within a gap, and gives up those that none has. Cancelled if the node
    /// stops.
    /// </summary>
    public Task AcceptAsync(TopicPartition partition, AcceptedGap gap)
    {
        var acceptance = new Acceptance(partition, gap, new(TaskCreationOptions.RunContinuationsAsynchronously));
        lock (gate)
        {
            if (isStopping || !repairs.Exists(each => each.Partition.Hosted.Name == partition))
                return Task.CompletedTask;
            acceptances.Enqueue(acceptance);
        }

        signal.Set();
        return acceptance.Done.Task;
    }

    /// <summary>Begins nothing more. Completes when the loop has ended.</summary>
    public async Task StopAsync()
    {
        lock (gate)
            isStopping = true;
        stopped.Cancel();
        signal.Set();
        await sources.CloseAsync();
        await (loop ?? Task.CompletedTask);
        while (acceptances.TryDequeue(out Acceptance? left))
            left.Done.TrySetCanceled(stopped.Token);
        signal.Dispose();
    }

    private async Task RunAsync()
    {
        try
        {
            while (!stopped.IsCancellationRequested)
            {
                await signal.WaitUntilAsync(Review() ? NowMs + ReviewMs : long.MaxValue, NowMs);
                Review();
                await AcceptAllAsync();
                if (NextDue() is not { } repair)
                    continue;
                await AttemptAsync(repair, []);
                signal.Set();
            }
        }
        catch (OperationCanceledException) when (stopped.IsCancellationRequested)
        {
            // After the next start, a read finds the damage again.
        }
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
        await repair.AttemptAsync(partition => [new OwnDiskSource(partition), .. sources.Of(partition.Hosted)], accepted, stopped.Token);
        lock (gate)
            rechecked.Remove(repair);
        Publish(repair.Partition.Hosted.Name, []);
    }

    private async Task AcceptAllAsync()
    {
        while (NextAcceptance() is { } next)
        {
            foreach (RemoteSegmentRepair repair in Snapshot().Where(each => each.Partition.Hosted.Name == next.Partition))
            {
                if (repair.Accept(next.Gap) is [_, ..] accepted)
                    await AttemptAsync(repair, accepted);
            }

            next.Done.SetResult();
            lock (gate)
                acceptances.Dequeue();
        }
    }

    private Acceptance? NextAcceptance()
    {
        lock (gate)
            return acceptances.TryPeek(out Acceptance? next) ? next : null;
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

    private sealed record Acceptance(TopicPartition Partition, AcceptedGap Gap, TaskCompletionSource Done);
}
