using Moldau.Metadata.Image;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Control;

/// <summary>Identifies the periodic task that a tick has run.</summary>
public enum PeriodicTask
{
    /// <summary>No task was due.</summary>
    None,

    /// <summary>Fenced a broker whose session has expired.</summary>
    FenceStaleBroker,

    /// <summary>Fenced a broker whose connection was closed, and whose host has refused another.</summary>
    FenceCrashedBroker,

    /// <summary>Fenced a broker that has stopped sending heartbeats, before its session has expired.</summary>
    FenceSilentBroker,

    /// <summary>Elected leaders outside the ISR for topics that allow unclean elections.</summary>
    ElectUncleanLeaders,

    /// <summary>Elected preferred leaders.</summary>
    RebalanceLeaders,

    /// <summary>Wrote a NoOpRecord (KIP-835).</summary>
    NoOp,

    /// <summary>Began or ended a demotion (<see cref="ControllerResult{T}.Demotion"/>).</summary>
    ChangeDemotions,

    /// <summary>Took leaderships or places in ISRs from demoted replicas.</summary>
    DemoteReplicas,

    /// <summary>Found this node demoted. The shell gives up the leadership of the quorum when all records are committed.</summary>
    Resign,
}

/// <summary>Runs the periodic tasks of an active controller. Each tick runs one task, so that the next task sees its effect.</summary>
internal sealed class PeriodicTaskRunner(
    ControllerOptions options,
    ControllerState state,
    MetadataQuorum quorum,
    BrokerHeartbeats heartbeats,
    FailureDetector failures,
    DemotionControl demotions,
    HandOverControl handOvers,
    PartitionControl partitions,
    ElectionControl elections
)
{
    private long nextUncleanMs,
        nextRebalanceMs,
        nextNoOpMs;

    // No-op records let other nodes measure their lag (KIP-835). A single node needs none, and its disk can stay idle.
    private bool WritesNoOps =>
        options.MaxIdleIntervalMs > 0
        && (quorum.NodeIds.Length > 1 || state.Cluster.Brokers.Count > (state.Cluster.Brokers.ContainsKey(options.NodeId) ? 1 : 0));

    internal void Start(long nowMs)
    {
        elections.Restart();
        demotions.Activate(nowMs);
        nextUncleanMs = After(nowMs, options.UncleanLeaderElectionIntervalMs);
        nextRebalanceMs = After(nowMs, options.LeaderImbalanceCheckIntervalMs);
        nextNoOpMs = nowMs + options.MaxIdleIntervalMs;
    }

    // The largest interval means never, and must not overflow into the past.
    private static long After(long nowMs, long intervalMs) => intervalMs > long.MaxValue - nowMs ? long.MaxValue : nowMs + intervalMs;

    internal long NextDeadlineMs
    {
        get
        {
            long next = Math.Min(nextUncleanMs, Math.Min(heartbeats.NextExpiryMs, failures.NextDeadlineMs));
            next = Math.Min(next, demotions.NextDeadlineMs);
            if (options.AutoLeaderRebalance)
                next = Math.Min(next, nextRebalanceMs);
            if (WritesNoOps)
                next = Math.Min(next, nextNoOpMs);
            return next;
        }
    }

    internal ControllerResult<PeriodicTask> Tick(long nowMs)
    {
        if (heartbeats.FindStale(state.Cluster, nowMs) is { } stale)
            return Fence(stale, PeriodicTask.FenceStaleBroker);
        if (failures.FindFailed(nowMs) is var (failed, reason))
            return Fence(failed, reason);
        if (demotions.Tick(nowMs) is { } step)
            return step;

        if (nowMs >= nextUncleanMs)
        {
            var records = new List<MetadataRecord>();
            nextUncleanMs = elections.ElectUncleanLeaders(records) ? nowMs : After(nowMs, options.UncleanLeaderElectionIntervalMs);
            if (records.Count > 0)
                return new ControllerResult<PeriodicTask>(records, PeriodicTask.ElectUncleanLeaders, false);
        }

        if (options.AutoLeaderRebalance && nowMs >= nextRebalanceMs && Rebalance(nowMs) is [_, ..] elected)
            return new ControllerResult<PeriodicTask>(elected, PeriodicTask.RebalanceLeaders, false);

        if (WritesNoOps && nowMs >= nextNoOpMs)
        {
            nextNoOpMs = nowMs + options.MaxIdleIntervalMs;
            return new ControllerResult<PeriodicTask>([new MetadataRecord(new NoOpRecord(), 0)], PeriodicTask.NoOp, false);
        }

        return ControllerResult<PeriodicTask>.Of(PeriodicTask.None);
    }

    private List<MetadataRecord> Rebalance(long nowMs)
    {
        var records = new List<MetadataRecord>();
        nextRebalanceMs = elections.Rebalance(records) ? nowMs : After(nowMs, options.LeaderImbalanceCheckIntervalMs);
        if (records.RemoveAll(record => handOvers.HoldsBack(record, nowMs)) > 0)
        {
            elections.Restart();
            nextRebalanceMs = nowMs + HandOverControl.RetryMs;
        }

        return records;
    }

    private ControllerResult<PeriodicTask> Fence(BrokerRegistration broker, PeriodicTask reason)
    {
        var records = new List<MetadataRecord>();
        partitions.AddFenced(broker, records);
        return new ControllerResult<PeriodicTask>(records, reason, false);
    }
}
