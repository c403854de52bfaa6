using Moldau.Client.Clusters;
using Moldau.Runtime;

namespace Moldau.Client.Groups;

/// <summary>
/// Represents the time in which the group cannot have given the partitions of a member to another one: a session timeout from the sending
/// of the last accepted heartbeat, on the monotonic clock (docs/design/consumers.md#lease). A lease that has expired is valid again after
/// the next accepted heartbeat, which proves that the membership was never interrupted. Thread-safe.
/// </summary>
internal sealed class Lease
{
    private readonly TimeProvider time;
    private readonly bool hasSystemClock;
    private readonly ITimer timer;
    private readonly Lock gate = new();
    private long untilMs;
    private long? renewedAt;
    private bool isAnnounced;

    public Lease(Cluster cluster)
    {
        (time, hasSystemClock) = (cluster.Scheduler.Time, cluster.HasSystemClock);
        untilMs = NowMs;
        timer = time.CreateTimer(static self => ((Lease)self!).Announce(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Occurs on a timer when <see cref="IsValid"/> may have changed.</summary>
    public event Action? Changed;

    /// <summary>
    /// Gets whether records may be dispatched. Called for every record. It asks the clock, because a process that was frozen continues
    /// before its timers have fired.
    /// </summary>
    public bool IsValid => NowMs < Volatile.Read(ref untilMs);

    /// <summary>Gets the time since the last accepted heartbeat was sent; null if the consumer is not a member.</summary>
    public TimeSpan? Age
    {
        get
        {
            lock (gate)
                return renewedAt is { } since ? time.GetElapsedTime(since) : null;
        }
    }

    /// <summary>Gets whether the consumer is a member, and a third of its lease is over.</summary>
    public bool NeedsRenewal => Age is { } age && 2 * age >= -InvalidFor;

    /// <summary>Gets the time since the lease has expired or ended; negative while it is valid.</summary>
    public TimeSpan InvalidFor => TimeSpan.FromMilliseconds(NowMs - Volatile.Read(ref untilMs));

#pragma warning disable RS0030 // The system's coarse clock is a read of memory, where the precise one would cost a tenth of a record.
    private long NowMs => hasSystemClock ? Environment.TickCount64 : time.MonotonicMs;
#pragma warning restore RS0030

    /// <summary>
    /// Returns how long an accepted heartbeat is valid. A rebalance removes a member that does not take part within its poll interval,
    /// which can be shorter than the session.
    /// </summary>
    public static TimeSpan LengthOf(TimeSpan session, TimeSpan pollIntervalMax, TimeSpan heartbeatInterval) =>
        TimeSpan.FromTicks(Math.Min(session.Ticks, Math.Max(pollIntervalMax.Ticks, 3 * heartbeatInterval.Ticks)));

    /// <summary>Notes that the coordinator has accepted a request of the member.</summary>
    /// <param name="sentAt">When the request was sent, as a timestamp of the clock. Its response may have waited for any time.</param>
    /// <param name="length">The <see cref="LengthOf"/> the lease.</param>
    public void Renew(long sentAt, TimeSpan length)
    {
        lock (gate)
        {
            if (sentAt < renewedAt)
                return;
            bool isNews = !isAnnounced || !IsValid;
            renewedAt = sentAt;
            // In this order, a freeze between the two readings shortens the lease.
            long nowMs = NowMs;
            Volatile.Write(ref untilMs, nowMs + (long)(length - time.GetElapsedTime(sentAt)).TotalMilliseconds);
            isAnnounced = !isNews;
            timer.Change(isNews ? TimeSpan.Zero : Remaining(), Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>Notes that the consumer is not a member. It has to give up its partitions before it joins again.</summary>
    public void End()
    {
        lock (gate)
        {
            Volatile.Write(ref untilMs, NowMs);
            (renewedAt, isAnnounced) = (null, false);
            timer.Change(TimeSpan.Zero, Timeout.InfiniteTimeSpan);
        }
    }

    private TimeSpan Remaining() => TimeSpan.FromMilliseconds(Math.Max(0, untilMs - NowMs) + 1);

    private void Announce()
    {
        lock (gate)
        {
            isAnnounced = IsValid;
            if (isAnnounced)
                timer.Change(Remaining(), Timeout.InfiniteTimeSpan);
        }

        Changed?.Invoke();
    }
}
