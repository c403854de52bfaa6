using System.Collections.Immutable;
using Moldau.Metadata.Features;
using Moldau.Metadata.Image;

namespace Moldau.Metadata.Control;

/// <summary>
/// Finds brokers that are fenced before their session ends, because they have crashed or are silent (docs/design/replication.md#failover).
/// It may be wrong, so it only names a broker that others can replace without loss.
/// </summary>
/// <remarks>
/// Silence is counted in checks, and not measured. A controller that does not run makes no checks. One whose records are not committed
/// counts none, because the responses to heartbeats wait for them, and brokers send one heartbeat at a time.
/// </remarks>
internal sealed class FailureDetector(
    ControllerOptions options,
    ControllerState state,
    MetadataQuorum quorum,
    BrokerHeartbeats heartbeats,
    ConfigControl configs
)
{
    private const long CheckIntervalMs = 250;

    /// <summary>The checks without a heartbeat after which a broker is silent: 3 s, or six heartbeats.</summary>
    private const int SilentChecks = 12;

    /// <summary>The same for the broker on the node of the previous controller, which the voters have missed for 2 s already.</summary>
    private const int PreviousControllerChecks = 5;

    /// <summary>The checks for which a broker gets twice the time after a pause that this would have covered: a minute.</summary>
    private const int PatientChecks = 240;

    /// <summary>How often a suspect is examined while it waits for the heartbeats of its successors.</summary>
    private const long SuspectIntervalMs = 50;

    private (ClusterImage? Cluster, ImmutableArray<int> Voters, bool IsOn) cached;
    private long checks,
        checkedOffset,
        nextCheckMs,
        nextSuspectMs;

    /// <summary>Gets when <see cref="FindFailed"/> is due.</summary>
    internal long NextDeadlineMs => IsOn ? Math.Min(nextCheckMs, nextSuspectMs) : long.MaxValue;

    // Any voter may take itself for the leader after it was replaced. If it confirms leaderships without asking the others, only the
    // session protects the brokers that believe it.
    private bool IsOn
    {
        get
        {
            ClusterImage cluster = state.Cluster;
            if (!ReferenceEquals(cluster, cached.Cluster) || quorum.NodeIds != cached.Voters)
                cached = (
                    cluster,
                    quorum.NodeIds,
                    options.FencesEarly && cluster.Brokers.Count > 1 && quorum.NodeIds.All(cluster.HasFastFailover)
                );
            return cached.IsOn;
        }
    }

    /// <summary>
    /// Called after the sessions have begun. Brokers may need seconds to find a new controller, so their silence counts from their first
    /// heartbeat. The voters are told of it at once.
    /// </summary>
    internal void Activate(long nowMs, int previousController)
    {
        (checkedOffset, nextCheckMs, nextSuspectMs) = (-1, nowMs + CheckIntervalMs, long.MaxValue);
        if (state.Cluster.Broker(previousController) is { } previous && heartbeats.Find(previous) is { } session)
            session.HeardAtCheck = checks - (SilentChecks - PreviousControllerChecks);
    }

    /// <summary>Called for each heartbeat.</summary>
    internal void Heard(BrokerHeartbeatState session)
    {
        if (checks - session.HeardAtCheck is >= SilentChecks and < 2 * SilentChecks)
            session.PatientUntilCheck = checks + PatientChecks;
        (session.HeardAtCheck, session.IsRefused) = (checks, false);
        // A suspect may have waited for this heartbeat.
        if (nextSuspectMs != long.MaxValue)
            nextSuspectMs = session.LastContactMs ?? nextSuspectMs;
    }

    /// <summary>Returns whether a broker seems to be gone, and would be fenced if its host refused a connection.</summary>
    internal bool MayHaveCrashed(BrokerRegistration broker) =>
        IsOn && IsWatched(broker) && heartbeats.Find(broker) is { GoneSinceMs: not null };

    /// <summary>Called when the host of a broker has refused a connection.</summary>
    internal void Refused(BrokerRegistration broker, long nowMs)
    {
        if (MayHaveCrashed(broker))
            (heartbeats.Find(broker)!.IsRefused, nextSuspectMs) = (true, nowMs);
    }

    /// <summary>Returns the first broker, by id, that is to be fenced now, and why; null if there is none.</summary>
    internal (BrokerRegistration Broker, PeriodicTask Reason)? FindFailed(long nowMs)
    {
        if (nowMs < NextDeadlineMs)
            return null;
        if (nowMs >= nextCheckMs)
            Check(nowMs);
        nextSuspectMs = long.MaxValue;
        foreach (BrokerRegistration broker in state.Cluster.Brokers.Values)
        {
            if (heartbeats.Find(broker) is not { } session || !(session.IsRefused || IsSilent(session)) || !IsWatched(broker))
                continue;
            nextSuspectMs = nowMs + SuspectIntervalMs;
            if (IsReplaceable(broker, session.IsRefused ? session.GoneSinceMs : null))
                return (broker, session.IsRefused ? PeriodicTask.FenceCrashedBroker : PeriodicTask.FenceSilentBroker);
        }

        return null;
    }

    private void Check(long nowMs)
    {
        nextCheckMs = nowMs + CheckIntervalMs;
        if (state.CommittedOffset >= checkedOffset)
            (checks, checkedOffset) = (checks + 1, state.LastOffset);
    }

    // The broker in this process runs as long as the controller does.
    private bool IsWatched(BrokerRegistration broker) =>
        !broker.Fenced && broker.IncarnationId != options.LocalBroker && broker.SupportedFeatures.ContainsKey(FeatureCatalog.FastFailover);

    private bool IsSilent(BrokerHeartbeatState session) =>
        checks - session.HeardAtCheck >= (session.HeardAtCheck < session.PatientUntilCheck ? 2 * SilentChecks : SilentChecks);

    // When several brokers fail together, the order in which they are fenced would decide which one has to return. They keep their
    // sessions, within which any of them can return to its ISRs (docs/design/crash-recovery.md).
    private bool IsReplaceable(BrokerRegistration suspect, long? goneSinceMs)
    {
        HashSet<int> alive = [.. state.Cluster.Brokers.Values.Where(each => IsAlive(each, goneSinceMs)).Select(static each => each.Id)];
        bool hasKafka = state.Cluster.Brokers.Values.Any(static each => !each.IsMoldau);
        return alive.Count > 0 && !state.Index.AnyInIsr(suspect.Id, id => IsNeeded(id, alive, hasKafka));
    }

    private bool IsAlive(BrokerRegistration broker, long? afterMs) =>
        broker.IsActive
        && heartbeats.Find(broker) is { HasSentHeartbeat: true, GoneSinceMs: null } session
        && checks - session.HeardAtCheck <= SilentChecks / 2
        && (afterMs is null || session.LastContactMs > afterMs);

    // The last member of an ISR leads again when it returns, unless an unclean election has discarded its records by then. A
    // transaction coordinator of Apache Kafka would meanwhile drop the markers for the partition without a leader.
    private bool IsNeeded(TopicIdPartition id, HashSet<int> alive, bool hasKafka)
    {
        TopicImage topic = state.Topics.Find(id.TopicId)!;
        PartitionRegistration partition = topic.Partition(id.Partition)!;
        return partition.Isr.Length > 1
            ? !partition.Isr.Any(alive.Contains)
            : hasKafka || (partition.Replicas.Length > 1 && configs.AllowsUncleanElection(topic.Name));
    }
}
