using Moldau.Broker.Partitions;
using Moldau.Metadata;
using Moldau.Protocol;
using Moldau.Protocol.Transport;
using Moldau.Storage;
using Moldau.Storage.Repairs;

namespace Moldau.Broker.Recovery.Replicas;

/// <summary>
/// Repairs the damaged replicas of this node, one at a time (docs/adr/0027). The first turn begins with the damage that was found when
/// the logs were opened. Thread-safe.
/// </summary>
internal sealed class ReplicaRepair(LogStore store, PartitionTable partitions, RepairServices services)
    : BackgroundLoop(services.Scheduler, "replica-repair", store.Memory)
{
    // For a damaged log whose partition the metadata has not brought yet.
    private const long UnhostedRetryMs = 1_000;

    private readonly Lock gate = new();
    private readonly Queue<Acceptance> acceptances = new();
    private readonly List<PartitionRepair> repairs = [];

    private long NowMs => services.Scheduler.Time.MonotonicMs;

    /// <summary>
    /// Asks all sources once more for the damaged records of a replica, and gives up those within a gap that none has. Returns the ranges
    /// that are damaged afterwards. Cancelled if the node stops.
    /// </summary>
    public Task<IReadOnlyList<DamageStatus>> AcceptAsync(TopicPartition partition, AcceptedGap gap)
    {
        var acceptance = new Acceptance(partition, gap, new(TaskCreationOptions.RunContinuationsAsynchronously));
        lock (gate)
        {
            if (IsStopped)
                return Task.FromCanceled<IReadOnlyList<DamageStatus>>(new CancellationToken(canceled: true));
            acceptances.Enqueue(acceptance);
        }

        Wake();
        return acceptance.Done.Task;
    }

    /// <summary>Begins nothing more. Completes when the loop has ended, which waits for a read from another broker.</summary>
    public override async Task StopAsync()
    {
        await base.StopAsync();
        lock (gate)
        {
            while (acceptances.TryDequeue(out Acceptance? left))
                left.Done.TrySetCanceled(Stopping);
        }
    }

    protected override async Task<NextTurn> TurnAsync(CancellationToken stopped)
    {
        Review();
        await AcceptAllAsync();
        foreach (PartitionRepair repair in repairs.Where(each => each.DueMs <= NowMs))
            await repair.AttemptAsync(null, stopped);
        return Review() is var dueMs and < long.MaxValue ? NextTurn.WithinMs(dueMs - NowMs) : NextTurn.WhenWoken;
    }

    // Begins and ends repairs. Returns when the next attempt is due.
    private long Review()
    {
        foreach (PartitionRepair repair in repairs.ToArray())
        {
            repair.Notice();
            if (!repair.Partition.IsGone && repair.Partition.Log.NeedsRepair())
                continue;
            repair.End();
            repairs.Remove(repair);
        }

        long dueMs = long.MaxValue;
        foreach (PartitionLog log in store.LogsWhere(static log => log.NeedsRepair() && log.Partition.Topic != TopicNames.ClusterMetadata))
        {
            if (partitions.Of(log.Partition) is not { IsGone: false } partition || partition.Log != log)
                dueMs = NowMs + UnhostedRetryMs;
            else if (!repairs.Exists(each => each.Partition == partition))
            {
                repairs.Add(new PartitionRepair(partition, services));
                repairs[^1].Notice();
            }
        }

        return repairs.Select(static repair => repair.DueMs).Append(dueMs).Min();
    }

    private async Task AcceptAllAsync()
    {
        while (NextAcceptance() is { } next)
        {
            PartitionRepair? repair = repairs.Find(each => each.Partition.Name == next.Partition);
            if (repair is not null)
                await repair.AttemptAsync(next.Gap, Stopping);
            next.Done.SetResult(repair?.Open ?? []);
            lock (gate)
                acceptances.Dequeue();
        }
    }

    private Acceptance? NextAcceptance()
    {
        lock (gate)
            return acceptances.TryPeek(out Acceptance? next) ? next : null;
    }

    private sealed record Acceptance(TopicPartition Partition, AcceptedGap Gap, TaskCompletionSource<IReadOnlyList<DamageStatus>> Done);
}
