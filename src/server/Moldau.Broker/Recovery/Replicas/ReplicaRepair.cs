using Moldau.Broker.Partitions;
using Moldau.Metadata;
using Moldau.Runtime;
using Moldau.Storage;
using Moldau.Storage.Repairs;

namespace Moldau.Broker.Recovery.Replicas;

/// <summary>
/// Repairs the damaged replicas of this node, one at a time (docs/design/damage.md#repair). The first turn begins with the damage that was
/// found when the logs were opened. Thread-safe.
/// </summary>
internal sealed class ReplicaRepair(LogStore store, PartitionTable partitions, RepairServices services)
    : RepairLoop("replica-repair", services.Sources, services.Scheduler, store.Memory)
{
    // For a damaged log whose partition the metadata has not brought yet.
    private const long UnhostedRetryMs = 1_000;

    private readonly List<PartitionRepair> repairs = [];

    protected override async Task<NextTurn> TurnAsync(CancellationToken stopped)
    {
        Review();
        await AcceptAllAsync(
            (name, gap) => repairs.Find(each => each.Partition.Name == name)?.AttemptAsync(gap, stopped) ?? Task.CompletedTask
        );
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
}
