using Moldau.Metadata.Demoting;
using Moldau.Metadata.Image;

namespace Moldau.Metadata.Control;

/// <summary>Finds a log directory that has stalled while the volumes of most brokers work (docs/design/replication.md#stalls).</summary>
/// <remarks>
/// The absence of a report proves nothing: a broker without writes does not notice a stall, and heartbeats wait for commits. So the
/// controller appends a record as a probe. A broker has passed if it has stored the probe, and none of its flushes waits.
/// </remarks>
internal sealed class StallJudge(ControllerState state, BrokerHeartbeats heartbeats)
{
    /// <summary>How long a stall has to outlast those of the others. Volumes that have stopped together do not resume together.</summary>
    private const long AloneMs = 300;

    private long? probeOffset;
    private long? aloneSinceMs;

    /// <summary>Gets whether a stall is being examined, so that each heartbeat may decide it.</summary>
    internal bool IsExamining => probeOffset is not null;

    private IEnumerable<(BrokerRegistration Broker, BrokerHeartbeatState Session)> Sessions =>
        from broker in state.Cluster.Brokers.Values
        let session = heartbeats.Find(broker)
        where broker.IsActive && session is not null
        select (broker, session);

    internal void Reset() => (probeOffset, aloneSinceMs) = (null, null);

    /// <summary>Returns the stalls of a broker that may lead to a demotion. A separate metadata directory has no replicas.</summary>
    internal IEnumerable<DirectoryStall> SuspectsOf(BrokerRegistration broker, BrokerHeartbeatState session) =>
        session.Stalls.Where(each =>
            each.IsSuspect && broker.Directories.Contains(each.Directory) && !state.Demotions.Covers(broker.Id, each.Directory)
        );

    /// <summary>Called before each check. Returns whether the next record has to be the probe.</summary>
    internal bool Prepare(long nowMs)
    {
        if (!Sessions.Any(each => SuspectsOf(each.Broker, each.Session).Any()))
        {
            Reset();
            return false;
        }

        bool needsProbe = probeOffset is null;
        probeOffset ??= state.LastOffset + 1;
        bool isAlone = state.CommittedOffset >= probeOffset && HoldsForMost(static session => session.Stalls.IsEmpty);
        aloneSinceMs = isAlone ? aloneSinceMs ?? nowMs : null;
        return needsProbe;
    }

    /// <summary>Returns the directories that have stalled alone.</summary>
    internal IEnumerable<(BrokerRegistration Broker, DirectoryStall Stall)> FindStalled() =>
        from each in Sessions
        where each.Session.LastContactMs - aloneSinceMs >= AloneMs
        from stall in SuspectsOf(each.Broker, each.Session)
        where stall.IsOverdue && HoldsForMost(session => session.Stalls.IsEmpty && session.MetadataOffset >= probeOffset)
        select (each.Broker, stall);

    private bool HoldsForMost(Func<BrokerHeartbeatState, bool> condition) =>
        2 * Sessions.Count(each => condition(each.Session)) > Sessions.Count();
}
