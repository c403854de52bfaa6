using System.Collections.Immutable;
using Moldau.Metadata.Demoting;
using Moldau.Metadata.Image;
using Moldau.Protocol;

namespace Moldau.Metadata.Control;

/// <summary>
/// Represents the session of a broker with the active controller. Not replicated: a new controller starts with new sessions.
/// </summary>
internal sealed class BrokerHeartbeatState
{
    /// <summary>
    /// Gets or sets the time of the last heartbeat, or of the activation of this controller. Null for a fenced broker before its first
    /// heartbeat.
    /// </summary>
    internal long? LastContactMs { get; set; }

    /// <summary>
    /// Gets or sets the time since which the broker seems to be gone: its connection was closed, or it was the previous active controller.
    /// Null after a heartbeat.
    /// </summary>
    internal long? GoneSinceMs { get; set; }

    /// <summary>
    /// Gets or sets whether this controller has received a heartbeat. Without one, the session began with the activation of the controller.
    /// </summary>
    internal bool HasSentHeartbeat { get; set; }

    /// <summary>
    /// Gets or sets whether the broker has probably ended: another run of it waits to be registered, and no heartbeat has come since.
    /// </summary>
    internal bool IsReturning { get; set; }

    /// <summary>Gets or sets the time before which the session does not expire, because another run of the broker is starting.</summary>
    internal long AwaitedUntilMs { get; set; } = long.MinValue;

    /// <summary>Gets or sets whether the broker's host has refused a connection since <see cref="GoneSinceMs"/>.</summary>
    internal bool IsRefused { get; set; }

    /// <summary>Gets or sets the check of the <see cref="FailureDetector"/> from which silence counts; null if it does not yet.</summary>
    internal long? HeardAtCheck { get; set; }

    /// <summary>Gets or sets the check until which the <see cref="FailureDetector"/> allows the broker longer pauses.</summary>
    internal long PatientUntilCheck { get; set; } = long.MinValue;

    /// <summary>Gets or sets the time between the last two heartbeats; 0 if there were fewer.</summary>
    internal long IntervalMs { get; set; }

    /// <summary>
    /// Gets or sets the time between the two heartbeats before the last one. A broker reports changes at once, so that a single interval
    /// can be shorter than its <c>broker.heartbeat.interval.ms</c>.
    /// </summary>
    internal long PreviousIntervalMs { get; set; }

    /// <summary>Gets or sets the time at which the broker's last known interruption began; null if there was none.</summary>
    internal long? CutOffSinceMs { get; set; }

    /// <summary>Gets or sets the time of the first heartbeat after <see cref="CutOffSinceMs"/>; null before it.</summary>
    internal long? ReconnectedMs { get; set; }

    /// <summary>Gets or sets the offset up to which the broker has read the metadata log; -1 if unknown.</summary>
    internal long MetadataOffset { get; set; } = -1;

    /// <summary>
    /// Gets or sets the offset that every active broker must have read before this one may shut down; -1 if it is not shutting down.
    /// </summary>
    internal long ControlledShutdownOffset { get; set; } = -1;

    internal bool ShuttingDown => ControlledShutdownOffset >= 0;

    /// <summary>Gets or sets whether the last heartbeat was answered with the permission to stop.</summary>
    internal bool MayHaveStopped { get; set; }

    /// <summary>Gets or sets the delays that the last heartbeat has reported.</summary>
    internal IReadOnlyList<RecentDelay> Delays { get; set; } = [];

    /// <summary>Gets or sets the stalls that the last heartbeat has reported.</summary>
    internal ImmutableArray<DirectoryStall> Stalls { get; set; } = [];

    /// <summary>Gets or sets whether the followers have all that the broker has acknowledged; null if it need not be asked.</summary>
    internal bool? IsReadyToHandOver { get; set; }

    /// <summary>Gets or sets the last period in which elections were due that replace the broker as a leader; null if there was none.</summary>
    internal (long SinceMs, long UntilMs)? HandOverWanted { get; set; }
}

/// <summary>
/// Tracks the sessions of brokers while this controller is active. The next expiry is a lower bound, because a heartbeat only postpones it:
/// it is determined again when it is reached, and a heartbeat costs the same in a cluster of any size.
/// </summary>
/// <remarks>
/// The connection of a process that has ended is closed at once. A broker that only lost its connection opens another one for its next
/// heartbeat, so that one which does not come back in time is fenced before its session timeout. Fencing a broker that is alive is
/// harmless: its next heartbeat unfences it.
/// </remarks>
/// <param name="sessionTimeoutMs"><c>broker.session.timeout.ms</c></param>
/// <param name="localBroker">The incarnation id of the broker in this process; null if there is none.</param>
internal sealed class BrokerHeartbeats(long sessionTimeoutMs, Uuid? localBroker = null)
{
    /// <summary>
    /// Time after an interruption within which a broker delivers the requests that it has held back. They travel on another connection
    /// than heartbeats, which waits for TCP's next retransmission until Kafka's <c>controller.socket.timeout.ms</c> replaces it.
    /// </summary>
    private const long BacklogMs = 30_000;

    // Never enumerated where the order matters.
    private readonly Dictionary<int, (long Epoch, BrokerHeartbeatState State)> brokers = [];

    /// <summary>Gets a time before which no session expires; <see cref="long.MaxValue"/> if none can.</summary>
    internal long NextExpiryMs { get; private set; } = long.MaxValue;

    /// <summary>
    /// Starts new sessions when the controller becomes active. Every broker that is not fenced gets a full session timeout, except the one
    /// on the node of the previous active controller, which has probably failed.
    /// </summary>
    internal void Activate(ClusterImage cluster, long nowMs, int previousController)
    {
        brokers.Clear();
        foreach (BrokerRegistration broker in cluster.Brokers.Values)
        {
            brokers[broker.Id] = (
                broker.Epoch,
                new BrokerHeartbeatState
                {
                    LastContactMs = broker.Fenced ? null : nowMs,
                    GoneSinceMs = broker.Id == previousController ? nowMs : null,

                    // Both were out of reach before this controller could notice. If they were stopped, they return with a new epoch.
                    CutOffSinceMs = broker.Fenced || broker.Id == previousController ? nowMs : null,
                }
            );
        }

        NextExpiryMs = FindNextExpiry(cluster);
    }

    internal void Clear() => brokers.Clear();

    /// <summary>Called when the cluster has returned to an earlier state, in which more brokers may be unfenced.</summary>
    internal void Reverted(ClusterImage cluster) => NextExpiryMs = FindNextExpiry(cluster);

    /// <summary>Renews the session of a broker that has sent a heartbeat. A new registration gets a new session.</summary>
    internal BrokerHeartbeatState Renew(ClusterImage cluster, BrokerRegistration broker, long nowMs)
    {
        if (!brokers.TryGetValue(broker.Id, out var known) || known.Epoch != broker.Epoch)
            brokers[broker.Id] = known = (broker.Epoch, new BrokerHeartbeatState());
        if (UnheardSinceMs(known.State, nowMs) is { } since)
            (known.State.CutOffSinceMs, known.State.ReconnectedMs) = (since, nowMs);
        if (known.State is { HasSentHeartbeat: true, LastContactMs: { } last })
            (known.State.PreviousIntervalMs, known.State.IntervalMs) = (known.State.IntervalMs, nowMs - last);
        known.State.LastContactMs = nowMs;
        known.State.GoneSinceMs = null;
        known.State.HasSentHeartbeat = true;
        known.State.IsReturning = false;

        // A fenced broker counts too, because this heartbeat may unfence it.
        if (!IsAloneInThisProcess(cluster, broker))
            NextExpiryMs = Math.Min(NextExpiryMs, ExpiryMs(known.State));
        return known.State;
    }

    /// <summary>Called when the connection on which a broker has sent its heartbeats was closed.</summary>
    internal void Disconnected(int broker, long nowMs)
    {
        if (!brokers.TryGetValue(broker, out var known) || known.State.GoneSinceMs is not null)
            return;
        known.State.GoneSinceMs = nowMs;
        NextExpiryMs = Math.Min(NextExpiryMs, ExpiryMs(known.State));
    }

    internal void Remove(int broker) => brokers.Remove(broker);

    /// <summary>
    /// Returns whether the session of a broker is valid: its last heartbeat is within the session timeout, and it is not gone.
    /// </summary>
    internal bool HasValidSession(BrokerRegistration broker, long nowMs) => Find(broker) is { } session && nowMs < ExpiryMs(session);

    /// <summary>
    /// Returns whether a broker still runs, as far as this can be known: its session is valid, it was not told that it may stop, and its
    /// connection is open. If not, another process may take its id, so that a broker that was killed and started again serves sooner.
    /// Should the first one come back, its epoch is outdated.
    /// </summary>
    internal bool IsHeard(BrokerRegistration broker, long nowMs) =>
        Find(broker) is { MayHaveStopped: false, GoneSinceMs: null } session && nowMs <= session.LastContactMs + sessionTimeoutMs;

    /// <summary>Returns whether a broker is not fenced and sends heartbeats to this controller.</summary>
    internal bool IsThere(BrokerRegistration broker, long nowMs) => !broker.Fenced && HasSentHeartbeat(broker) && IsHeard(broker, nowMs);

    /// <summary>Returns whether this controller has received a heartbeat of the broker in its current epoch.</summary>
    internal bool HasSentHeartbeat(BrokerRegistration broker) => Find(broker) is { HasSentHeartbeat: true };

    /// <summary>
    /// Returns the time at which a broker was cut off from the controller in its current epoch, if that lasts or has ended so recently that
    /// requests from that time may still arrive; null otherwise.
    /// </summary>
    internal long? CutOffSinceMs(BrokerRegistration broker, long nowMs)
    {
        if (Find(broker) is not { } session)
            return null;
        return UnheardSinceMs(session, nowMs) ?? (nowMs - session.ReconnectedMs <= BacklogMs ? session.CutOffSinceMs : null);
    }

    /// <summary>Called when another run of a broker has to wait for its registration.</summary>
    internal void Returns(BrokerRegistration broker)
    {
        if (Find(broker) is { } session)
            session.IsReturning = true;
    }

    /// <summary>
    /// Called when another run of a broker waits for other replicas before it registers. It keeps its places in the ISRs for a session, but
    /// no other broker loses one to it.
    /// </summary>
    internal void Await(BrokerRegistration broker, long nowMs)
    {
        if (!broker.Fenced && Find(broker) is { } session)
            session.AwaitedUntilMs = nowMs + sessionTimeoutMs;
    }

    /// <summary>
    /// Returns whether a broker that is not fenced yet may have failed: it sends no heartbeats to this controller, and no other run of it
    /// waits to be registered.
    /// </summary>
    internal bool MayBeGone(BrokerRegistration broker, long nowMs) =>
        !broker.Fenced && Find(broker) is { IsReturning: false } && !IsThere(broker, nowMs);

    /// <summary>
    /// Returns the first broker, by id, that is not fenced and whose session has expired; null if there is none. Brokers that are about to
    /// return come last, so that the last replica in an ISR is one that is there.
    /// </summary>
    internal BrokerRegistration? FindStale(ClusterImage cluster, long nowMs)
    {
        if (nowMs < NextExpiryMs)
            return null;
        BrokerRegistration? returning = null;
        foreach (BrokerRegistration broker in cluster.Brokers.Values)
        {
            if (!MayExpire(cluster, broker) || HasValidSession(broker, nowMs))
                continue;
            if (Find(broker) is not { IsReturning: true })
                return broker;
            returning ??= broker;
        }

        if (returning is not null)
            return returning;
        NextExpiryMs = FindNextExpiry(cluster);
        return null;
    }

    /// <summary>
    /// Returns the lowest offset of the metadata log that an active broker has read; the largest number if there is no active broker.
    /// </summary>
    internal long LowestActiveOffset(ClusterImage cluster)
    {
        long lowest = long.MaxValue;
        foreach ((int id, (_, BrokerHeartbeatState state)) in brokers)
        {
            if (cluster.Broker(id) is { Fenced: false } && !state.ShuttingDown && state.MetadataOffset < lowest)
                lowest = state.MetadataOffset;
        }

        return lowest;
    }

    /// <summary>Returns whether a broker runs in the process of this controller.</summary>
    internal bool IsLocal(BrokerRegistration broker) => broker.IncarnationId == localBroker;

    /// <summary>
    /// Returns whether replicas may be placed on a broker: it is not shutting down. A fenced broker that was shut down may come back.
    /// </summary>
    internal bool IsUsable(BrokerRegistration broker) =>
        broker.Fenced || !(broker.InControlledShutdown || Find(broker) is { ShuttingDown: true });

    /// <summary>Returns the session of a broker in its current epoch; null if it has none.</summary>
    internal BrokerHeartbeatState? Find(BrokerRegistration broker) =>
        brokers.TryGetValue(broker.Id, out var known) && known.Epoch == broker.Epoch ? known.State : null;

    private long FindNextExpiry(ClusterImage cluster)
    {
        long next = long.MaxValue;
        foreach (BrokerRegistration broker in cluster.Brokers.Values)
        {
            if (MayExpire(cluster, broker))
                next = Math.Min(next, Find(broker) is { } session ? ExpiryMs(session) : long.MinValue);
        }

        return next;
    }

    // A session is valid up to and including the last millisecond of its timeout.
    private long ExpiryMs(BrokerHeartbeatState session)
    {
        if (session.LastContactMs is not { } last)
            return long.MinValue;
        long expiry = last + sessionTimeoutMs + 1;

        // A broker that is about to return outlasts those that failed at the same time, whose last heartbeat may be newer. Otherwise the
        // last replica in an ISR could be one that never returns.
        if (session.IsReturning)
            expiry += ReturnMs(session);
        else if (session.GoneSinceMs is { } gone)
            expiry = Math.Min(expiry, gone + ReturnMs(session) + 1);
        return Math.Max(expiry, session.AwaitedUntilMs);
    }

    /// <summary>
    /// Returns the time within which a broker sends a heartbeat if it has only lost its connection: a third of the session timeout, as
    /// Kafka's defaults for the interval allow, or longer if its heartbeats come less often.
    /// </summary>
    private long ReturnMs(BrokerHeartbeatState session)
    {
        long interval = Math.Max(session.IntervalMs, session.PreviousIntervalMs);
        return Math.Clamp(interval + interval / 2, sessionTimeoutMs / 3, sessionTimeoutMs);
    }

    // Less than a session, because TCP's back-off can delay a request for twice as long as the interruption lasts.
    private long? UnheardSinceMs(BrokerHeartbeatState session, long nowMs)
    {
        if (session is { CutOffSinceMs: { } since, ReconnectedMs: null })
            return since;
        return nowMs - session.LastContactMs > Math.Max(sessionTimeoutMs * 3 / 4, ReturnMs(session)) ? session.LastContactMs : null;
    }

    private bool MayExpire(ClusterImage cluster, BrokerRegistration broker) => !broker.Fenced && !IsAloneInThisProcess(cluster, broker);

    // The broker in this process is alive as long as the controller is. Without others that could take over, it would only fence itself,
    // after a pause of the process or of the disk that its heartbeats wait for.
    private bool IsAloneInThisProcess(ClusterImage cluster, BrokerRegistration broker) => IsLocal(broker) && cluster.Brokers.Count == 1;
}
