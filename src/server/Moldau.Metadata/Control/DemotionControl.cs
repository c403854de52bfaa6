using System.Collections.Immutable;
using Moldau.Metadata.Demoting;
using Moldau.Metadata.Features;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Control;

/// <summary>
/// Carries out what the <see cref="SlownessJudge"/> and the <see cref="StallJudge"/> decide: records demotions, and takes leaderships and
/// places in ISRs from demoted replicas (docs/design/replication.md#demotion). They return as any replica does, when their leader asks for
/// it.
/// </summary>
internal sealed class DemotionControl(
    ControllerOptions options,
    ControllerState state,
    MetadataQuorum quorum,
    BrokerHeartbeats heartbeats,
    HandOverControl handOvers,
    ConfigControl configs,
    PartitionControl partitions
)
{
    private const long CheckIntervalMs = 500;

    /// <summary>How long a controlled shutdown waits for demoted replicas: half of the time that the broker waits for it.</summary>
    private const long ShutdownHoldMs = 2_500;

    /// <summary>The time after that in which nothing is demoted, so that the shutdown can end.</summary>
    private const long AfterShutdownMs = 10_000;

    /// <summary>The shortest time between two resignations of this node. It may be elected again, if no other voter can be.</summary>
    private const long ResignIntervalMs = 30_000;

    private readonly SlownessJudge judge = new(state, heartbeats);
    private readonly StallJudge stalls = new(state, heartbeats);
    private (ClusterImage? Cluster, ImmutableArray<int> Voters, bool IsOn) cached;
    private (TopicsImage? Topics, ConfigurationsImage? Configs) enforced;
    private DemotionSet recalled = DemotionSet.Empty;
    private long nextCheckMs,
        holdUntilMs = long.MinValue,
        nextResignMs = long.MinValue;

    /// <summary>Gets when <see cref="Tick"/> is due.</summary>
    internal long NextDeadlineMs => IsOn || !state.Demotions.All.IsEmpty ? nextCheckMs : long.MaxValue;

    // Any broker may become a leader, and any voter the controller. One without the feature would wait for a demoted replica.
    private bool IsOn
    {
        get
        {
            ClusterImage cluster = state.Cluster;
            if (!ReferenceEquals(cluster, cached.Cluster) || quorum.NodeIds != cached.Voters)
                cached = (
                    cluster,
                    quorum.NodeIds,
                    cluster.Brokers.Count >= DelayComparison.BrokersMin
                        && quorum.NodeIds.All(cluster.HasDemotion)
                        && cluster.Brokers.Values.All(static each =>
                            each.Fenced || each.SupportedFeatures.ContainsKey(FeatureCatalog.Demotion)
                        )
                );
            return cached.IsOn;
        }
    }

    internal void Activate(long nowMs)
    {
        judge.Activate();
        stalls.Reset();
        (enforced, nextCheckMs) = (default, nowMs + CheckIntervalMs);
    }

    /// <summary>Takes the measurements of a heartbeat. A stall does not wait for the next regular check.</summary>
    internal void Heard(BrokerRegistration broker, BrokerHeartbeatState session, BrokerHeartbeatRequest heartbeat, long nowMs)
    {
        (session.Delays, session.Stalls) = (RecentDelay.Of(heartbeat), DirectoryStall.Of(heartbeat));
        if (stalls.IsExamining || stalls.SuspectsOf(broker, session).Any())
            nextCheckMs = Math.Min(nextCheckMs, nowMs);
    }

    /// <summary>Takes the next step that is due; null if there is none. Its records must be replayed before the next call.</summary>
    internal ControllerResult<PeriodicTask>? Tick(long nowMs)
    {
        if (nowMs < NextDeadlineMs)
            return null;
        if (IsOn && stalls.Prepare(nowMs))
            return new ControllerResult<PeriodicTask>([new MetadataRecord(new NoOpRecord(), 0)], PeriodicTask.NoOp, false);
        judge.Prepare(nowMs);
        nextCheckMs = nowMs + CheckIntervalMs;
        ControllerResult<PeriodicTask>? result = End(nowMs) ?? Begin(nowMs) ?? Enforce(nowMs) ?? Resign(nowMs);
        if (result is not null)
            nextCheckMs = nowMs;
        return result;
    }

    /// <summary>
    /// Returns whether a broker that wants to shut down has to wait, because partitions would be short of replicas until demoted replicas are
    /// back in their ISRs. Their demotions end for that.
    /// </summary>
    internal bool HoldsShutdown(int broker, long nowMs)
    {
        if (nowMs >= holdUntilMs + AfterShutdownMs && !state.Demotions.All.IsEmpty && IsNeededBy(broker, state.Demotions))
            (recalled, holdUntilMs, nextCheckMs) = (state.Demotions, nowMs + ShutdownHoldMs, nowMs);
        return nowMs < holdUntilMs && IsNeededBy(broker, recalled);
    }

    private bool IsNeededBy(int leaving, DemotionSet demoted) => state.Index.AnyInIsr(leaving, id =>
        {
            TopicImage topic = state.Topics.Find(id.TopicId)!;
            PartitionRegistration partition = topic.Partition(id.Partition)!;
            return partition.Isr.Length <= Math.Max(configs.MinIsr(topic.Name), DemotionSet.IsrMin)
                && partition.Replicas.Any(replica =>
                    !partition.Isr.Contains(replica) && demoted.Covers(partition, replica) && state.Cluster.IsActive(replica)
                );
        });

    private ControllerResult<PeriodicTask>? End(long nowMs)
    {
        foreach (Demotion demotion in state.Demotions.All)
        {
            DemotionChange? change =
                !IsOn ? new DemotionChange(demotion, DemotionCause.TurnedOff, null)
                : nowMs < holdUntilMs ? new DemotionChange(demotion, DemotionCause.Needed, null)
                : judge.Review(demotion, nowMs);
            if (change is not null)
                return Record(change);
        }

        return null;
    }

    private ControllerResult<PeriodicTask>? Begin(long nowMs)
    {
        if (!IsOn || nowMs < holdUntilMs + AfterShutdownMs)
            return null;
        foreach ((BrokerRegistration broker, DirectoryStall stall) in stalls.FindStalled())
        {
            if (judge.ChangeFor(broker, stall, nowMs) is { } change)
                return Record(change);
        }

        return judge.FindSlow(nowMs) is { } slow ? Record(slow) : null;
    }

    private ControllerResult<PeriodicTask> Record(DemotionChange change)
    {
        ImmutableArray<Demotion> all = state.Demotions.All;
        MetadataRecord record = DemotionSet.RecordOf(change.Begins ? all.Add(change.Demotion) : all.Remove(change.Demotion));
        return new([record], PeriodicTask.ChangeDemotions, false) { Demotion = change };
    }

    // Repeated after each change, because demoted replicas also come with new partitions, and return to ISRs while they are needed.
    private ControllerResult<PeriodicTask>? Enforce(long nowMs)
    {
        if (
            state.Demotions.All.IsEmpty
            || (ReferenceEquals(enforced.Topics, state.Topics) && ReferenceEquals(enforced.Configs, state.Image.Configs))
        )
            return null;
        HashSet<int> there = [.. state.Cluster.Brokers.Values.Where(each => IsThere(each, nowMs)).Select(static each => each.Id)];
        IEnumerable<TopicIdPartition> affected = state
            .Demotions.All.Select(static each => each.Broker)
            .Distinct()
            .SelectMany(state.Index.InIsr);
        var records = new List<MetadataRecord>();
        bool isComplete = true;
        foreach (TopicIdPartition id in affected.Distinct())
        {
            PartitionRegistration partition = state.Topics.Partition(id.TopicId, id.Partition)!;
            // A member that has just failed or stalled is still in the ISR, and cannot take over.
            if (
                partition.HasLeader
                && partition.Isr.All(member =>
                    (there.Contains(member) && !IsStalled(member, partition.DirectoryOf(member)))
                    || state.Demotions.Covers(partition, member)
                )
            )
                partitions.AddDemoted(id, records);
            else
                isComplete = false;
        }

        if (records.RemoveAll(record => handOvers.HoldsBack(record, nowMs)) > 0)
            (isComplete, nextCheckMs) = (false, nowMs + HandOverControl.RetryMs);
        enforced = isComplete && records.Count == 0 ? (state.Topics, state.Image.Configs) : default;
        return records.Count == 0 ? null : new ControllerResult<PeriodicTask>(records, PeriodicTask.DemoteReplicas, false);
    }

    private bool IsThere(BrokerRegistration broker, long nowMs) => broker.IsActive && heartbeats.IsThere(broker, nowMs);

    private bool IsStalled(int broker, Uuid? directory) =>
        state.Cluster.Broker(broker) is { } known
        && heartbeats.Find(known)?.Stalls.Any(each => each.Directory == directory && each.IsSuspect) == true;

    private ControllerResult<PeriodicTask>? Resign(long nowMs)
    {
        if (nowMs < nextResignMs || options.LocalBroker is null || !state.Demotions.Covers(options.NodeId, options.MetadataDirectory))
            return null;
        if (quorum.NodeIds.Length == 1 || quorum.NodeIds.Any(id => state.Cluster.Broker(id) is { } voter && !IsThere(voter, nowMs)))
            return null;
        // The other voters commit without this one. A resignation has to be stored, and would stop the quorum until they miss their leader.
        if (IsStalled(options.NodeId, options.MetadataDirectory))
            return null;
        nextResignMs = nowMs + ResignIntervalMs;
        return ControllerResult<PeriodicTask>.Of(PeriodicTask.Resign);
    }
}
