using Moldau.Metadata.Configuration;

namespace Moldau.Broker.Controllers;

/// <summary>
/// Represents the session of this broker at the controller, which its heartbeats prolong. It is no lease: the broker may be replaced while
/// it lasts, see <see cref="LeadershipCheck"/>. Thread-safe.
/// </summary>
/// <param name="time">The clock.</param>
/// <param name="values">Has <c>broker.session.timeout.ms</c>.</param>
internal sealed class BrokerSession(TimeProvider time, ConfigValues values)
{
    /// <summary>The gap between frequent heartbeats after which clients may have been sent to other brokers.</summary>
    private static readonly TimeSpan ShortInterruption = TimeSpan.FromSeconds(2);

    // Half, because a node that is cut off can take itself for the active controller for a while.
    private readonly TimeSpan certain = TimeSpan.FromMilliseconds(values.Get(NodeKeys.BrokerSessionTimeoutMs) / 2),
        session = TimeSpan.FromMilliseconds(values.Get(NodeKeys.BrokerSessionTimeoutMs));
    private long prolonged = long.MinValue,
        oldUntil = long.MinValue;
    private volatile bool isWatched;

    /// <summary>
    /// Gets whether a controller that waits for the end of sessions may have fenced this broker: it has not heard from the controller for
    /// some time.
    /// </summary>
    public bool MayHaveEnded =>
        Volatile.Read(ref prolonged) is var since && (since == long.MinValue || time.GetElapsedTime(since) > certain);

    /// <summary>Gets whether the session has ended. If there is a controller, other brokers lead the partitions of this one.</summary>
    public bool HasEnded => Volatile.Read(ref prolonged) is var since and not long.MinValue && time.GetElapsedTime(since) > session;

    /// <summary>Gets whether heartbeats have failed for so long that clients may soon be sent to other brokers.</summary>
    public bool IsInterrupted => UntilInterrupted < TimeSpan.Zero;

    /// <summary>Gets the time until <see cref="IsInterrupted"/>, if no further heartbeat is accepted.</summary>
    public TimeSpan UntilInterrupted =>
        Volatile.Read(ref prolonged) is var since and not long.MinValue ? Interruption - time.GetElapsedTime(since) : Interruption;

    /// <summary>
    /// Gets whether requests may arrive that clients have sent while this node was cut off, and have given up since. The network repeats
    /// what it could not deliver, in intervals that grow with the interruption.
    /// </summary>
    public bool MayGetOldRequests => IsInterrupted || time.GetTimestamp() < Volatile.Read(ref oldUntil);

    /// <summary>Occurs when another broker seems to have crashed, whose successors the controller waits to hear.</summary>
    public event Action? PeerLost;

    /// <summary>Raises <see cref="PeerLost"/>.</summary>
    public void ReportLostPeer() => PeerLost?.Invoke();

    private TimeSpan Interruption => isWatched ? ShortInterruption : certain;

    /// <summary>Called when the controller has accepted a heartbeat.</summary>
    /// <param name="sentAt">The timestamp at which it was sent.</param>
    /// <param name="mayBeFencedEarly">Whether the next ones are frequent, and the controller does not wait long for them.</param>
    public void Prolong(long sentAt, bool mayBeFencedEarly = false)
    {
        long before = Volatile.Read(ref prolonged);
        if (before != long.MinValue && time.GetElapsedTime(before, sentAt) > Interruption)
            Volatile.Write(ref oldUntil, sentAt + (sentAt - before));
        Volatile.Write(ref prolonged, sentAt);
        isWatched = mayBeFencedEarly;
    }
}
