using Moldau.Client.Clusters;
using Moldau.Client.Groups.Standby;
using Moldau.Client.Waiting;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Client.Groups.Heartbeats;

/// <summary>
/// Represents the membership in a group that consists of heartbeats only (KIP-848, KIP-932): the first one joins, every response can
/// contain another assignment, and the last one leaves. Sends them in the background and keeps the results until the caller polls.
/// Thread-safe, except for <see cref="Join"/> and <see cref="LeaveAsync"/>, which belong to the caller.
/// </summary>
internal sealed class HeartbeatMembership(Cluster cluster, MemberSettings settings, IMemberHeartbeat heartbeat, Signal work)
{
    private static readonly IReadOnlySet<TopicIdPartition> Nothing = new HashSet<TopicIdPartition>();
    private readonly PollClock polls = new(cluster.Scheduler.Time);
    private readonly Lock gate = new();
    private MemberLife? life;
    private StandbyHeartbeats? standby;
    private Subscription subscription = Subscription.None;
    private IReadOnlySet<TopicIdPartition> owned = Nothing;
    private IReadOnlySet<TopicIdPartition>? received;
    private IReadOnlySet<TopicIdPartition>? assignment;
    private MembershipLoss loss;
    private string? lossReason;
    private int lostEpoch;
    private KafkaException? failure;
    private KafkaException? fenced;
    private volatile bool needsCaller;

    /// <summary>Gets the member id, which stays the same when the consumer joins again.</summary>
    public string Id { get; } = NewId(cluster.Scheduler);

    /// <summary>Gets the lease, which accepted heartbeats renew.</summary>
    public Lease Lease { get; } = new(cluster);

    /// <summary>Gets whether an event requires a poll. Called for every record.</summary>
    public bool NeedsCaller => needsCaller;

    /// <summary>Notes that the caller requests a record, which counts as a poll. Called for every record.</summary>
    public void MarkActive() => polls.MarkActive();

    /// <summary>Notes a poll.</summary>
    /// <exception cref="KafkaException">FENCED_INSTANCE_ID: another consumer has replaced the member.</exception>
    public void MarkPolled()
    {
        needsCaller = false;
        polls.MarkPolled();
        lock (gate)
            ThrowIfFenced();
    }

    /// <summary>Returns the member in its current epoch.</summary>
    /// <exception cref="KafkaException">The consumer is not a member of the group.</exception>
    public Generation Current()
    {
        lock (gate)
        {
            ThrowIfFenced();
            if (life is { Epoch: > 0 })
                return new Generation(life.Epoch, Id, "");
            throw lossReason is { } lost
                ? new KafkaException(
                    ErrorCode.UnknownMemberId,
                    $"group '{settings.Group}': the consumer has lost its partitions, whose records will be read again: {lost}"
                )
                : new KafkaException(
                    ErrorCode.RebalanceInProgress,
                    $"group '{settings.Group}': the consumer has not joined yet; poll first"
                );
        }
    }

    /// <summary>Changes the subscription. The coordinator learns of it at once.</summary>
    public void Subscribe(Subscription wanted)
    {
        lock (gate)
        {
            subscription = wanted;
            life?.Wake.Set();
        }

        Wake();
    }

    /// <summary>
    /// Joins the group, unless the consumer is a member, or has lost partitions that it has not given up yet (<see cref="TakeLoss"/>).
    /// </summary>
    public void Join()
    {
        MemberLife started;
        lock (gate)
        {
            if (life is not null || loss != MembershipLoss.None)
                return;
            owned = Nothing;
            life = started = new MemberLife(cluster.Scheduler.Time);
        }

        (standby ??= new StandbyHeartbeats(cluster, settings.Group, Lease, BeatAsync)).Start();
        _ = cluster.Scheduler.Start("member heartbeats", () => RunAsync(started));
    }

    /// <summary>Returns how the partitions were lost since the last call.</summary>
    public MembershipLoss TakeLoss()
    {
        lock (gate)
        {
            MembershipLoss was = loss;
            loss = MembershipLoss.None;
            return was;
        }
    }

    /// <summary>Returns the partitions that the member shall have; null if that has not changed since the last call.</summary>
    /// <exception cref="KafkaException">The group has refused the member since the last call.</exception>
    public IReadOnlySet<TopicIdPartition>? TakeAssignment()
    {
        lock (gate)
        {
            if (failure is { } reason)
            {
                failure = null;
                throw new KafkaException(reason.Code, reason.Message, reason);
            }

            IReadOnlySet<TopicIdPartition>? latest = assignment;
            assignment = null;
            return latest;
        }
    }

    /// <summary>
    /// Notes the partitions that the member has now. The coordinator learns of it at once, because other members wait for those that were
    /// revoked.
    /// </summary>
    public void Acknowledge(IReadOnlySet<TopicIdPartition> partitions)
    {
        lock (gate)
        {
            if (life is null)
                return;
            owned = partitions;
            life.Wake.Set();
        }
    }

    /// <summary>
    /// Waits for the epoch after the given one, for which the next heartbeat is sent at once: a response that the coordinator has sent can
    /// be under way, or lost.
    /// </summary>
    /// <returns>Whether the consumer is a member in another epoch.</returns>
    public async Task<bool> WaitForEpochAsync(int former, CancellationToken cancellation)
    {
        // The first response may belong to a heartbeat that was sent before the coordinator has changed the epoch.
        for (int answers = 0; ; answers++)
        {
            Task answered;
            lock (gate)
            {
                // Since a loss, the partitions may belong to others.
                if (life is not { Epoch: > 0 } || former <= lostEpoch)
                    return false;
                if (life.Epoch != former)
                    return true;
                if (answers == 2)
                    return false;
                life.Wake.Set();
                answered = life.Answered;
            }

            await answered.OrCancelled(cancellation);
        }
    }

    /// <summary>Notes that the coordinator has refused a request of the member because it is not in the group any more.</summary>
    public void HandleRefusal(Generation refusedIn, KafkaException refusal)
    {
        lock (gate)
        {
            if (life?.Epoch != refusedIn.Id)
                return;
            if (refusal.Code == ErrorCode.FencedInstanceId)
                Fence(refusal);
            else
                LosePartitions(MembershipLoss.Dropped, refusal.Message);
        }

        Wake();
    }

    /// <summary>Leaves the group.</summary>
    public async Task LeaveAsync(CancellationToken cancellation)
    {
        bool isMember;
        lock (gate)
        {
            isMember = life is not null;
            End();
            subscription = Subscription.None;
            loss = MembershipLoss.None;
            lossReason = null;
            failure = null;
            fenced = null;
        }

        standby?.Stop();
        if (isMember)
            await heartbeat.LeaveAsync(Id, cancellation);
    }

    private async Task RunAsync(MemberLife started)
    {
        var pauses = new HeartbeatPauses(cluster, settings.Group);
        using Signal wake = started.Wake;
        try
        {
            while (true)
            {
                TimeSpan left = settings.PollIntervalMax - polls.SincePoll();
                if (left < TimeSpan.Zero)
                {
                    await LeaveIdleAsync(started);
                    return;
                }

                if (await BeatAsync(started, pauses) is not { } pause)
                    return;
                await wake.WaitAsync(pause < left ? pause : left + TimeSpan.FromMilliseconds(1));
            }
        }
        catch (OperationCanceledException)
        {
            // The consumer has left the group.
        }
    }

    // Returns the time until the next heartbeat; null if the consumer is not a member any more.
    private async Task<TimeSpan?> BeatAsync(MemberLife started, HeartbeatPauses pauses)
    {
        MemberReport report;
        lock (gate)
        {
            if (life != started)
                return null;
            report = new MemberReport(Id, started.Epoch, subscription, owned);
        }

        MemberReport? last = started.Reported;
        started.Reported = null;

        long sentAt = cluster.Scheduler.Time.GetTimestamp();
        HeartbeatAnswer answer;
        try
        {
            answer = await heartbeat.SendAsync(report, last, started.Stop.Token);
        }
        catch (KafkaException e)
        {
            return HandleFailure(started, e) ? pauses.AfterFailure(e) : null;
        }

        if (Accept(started, answer, sentAt))
            started.Reported = report;
        return pauses.AfterAnswer(answer.Interval < LengthOf(answer) / 2 ? answer.Interval : LengthOf(answer) / 2);
    }

    // Sends a complete heartbeat beside the regular ones, which wait for the thread pool.
    private async Task BeatAsync(Cluster other, CancellationToken cancellation)
    {
        MemberLife started;
        MemberReport report;
        lock (gate)
        {
            if (life is not { Epoch: > 0 } || polls.SincePoll() > settings.PollIntervalMax)
                return;
            (started, report) = (life, new MemberReport(Id, life.Epoch, subscription, owned));
        }

        long sentAt = cluster.Scheduler.Time.GetTimestamp();
        Accept(started, await heartbeat.Through(other).SendAsync(report, last: null, cancellation), sentAt);
    }

    // Returns false for a response that a later one has overtaken. The next heartbeat then asks for the whole assignment.
    private bool Accept(MemberLife of, HeartbeatAnswer answer, long sentAt)
    {
        lock (gate)
        {
            if (life != of || sentAt < of.SentAt)
                return false;
            of.Answer(answer.Epoch, sentAt);
            Lease.Renew(sentAt, LengthOf(answer));
            lossReason = null;
            if (answer.Assignment is not { } latest || received?.SetEquals(latest) == true)
                return true;
            assignment = received = latest;
        }

        Wake();
        return true;
    }

    private TimeSpan LengthOf(HeartbeatAnswer answer) => Lease.LengthOf(answer.Session, settings.PollIntervalMax, answer.Interval);

    // Returns whether the member sends further heartbeats.
    private bool HandleFailure(MemberLife of, KafkaException reason)
    {
        HeartbeatFailure kind = HeartbeatErrors.Read(reason, isJoining: of.Epoch == 0);
        bool isRefused =
            kind == HeartbeatFailure.Refused || (kind == HeartbeatFailure.Unreleased && of.Age > Limits.UnreleasedInstanceTime);
        if (!isRefused && kind is HeartbeatFailure.Temporary or HeartbeatFailure.Unreleased)
            return true;
        bool wasMember;
        lock (gate)
        {
            if (life != of)
                return false;
            wasMember = of.Epoch > 0;
            if (kind == HeartbeatFailure.Fenced)
                Fence(reason);
            else if (kind == HeartbeatFailure.Lost)
                LosePartitions(MembershipLoss.Dropped, reason.Message);
            else
                failure = kind == HeartbeatFailure.Unreleased ? InUse(reason) : reason;
            if (isRefused)
                EndRefused(wasMember, reason);
        }

        if (isRefused && wasMember)
            _ = cluster.Scheduler.Start("leave group", () => heartbeat.LeaveAsync(Id, CancellationToken.None));
        Wake();
        return kind == HeartbeatFailure.Reported;
    }

    // The caller holds the lock.
    private void EndRefused(bool wasMember, KafkaException reason)
    {
        if (wasMember)
            LosePartitions(MembershipLoss.Dropped, reason.Message);
        else
            End();
    }

    private async Task LeaveIdleAsync(MemberLife of)
    {
        lock (gate)
        {
            if (life != of)
                return;
            cluster.Logger.LeftForSlowness(settings.Group, settings.PollIntervalMax);
            LosePartitions(
                MembershipLoss.Idle,
                $"it was not polled within {settings.PollIntervalMax} (ConsumerOptions.PollIntervalMax, max.poll.interval.ms)"
            );
        }

        Wake();
        await heartbeat.LeaveAsync(Id, CancellationToken.None);
    }

    // The caller holds the lock.
    private void LosePartitions(MembershipLoss how, string reason)
    {
        if (how == MembershipLoss.Dropped)
            cluster.Logger.MembershipLost(settings.Group, reason);
        loss = how;
        lossReason = reason;
        lostEpoch = life?.Epoch ?? 0;
        End();
    }

    private KafkaException InUse(KafkaException cause) =>
        new(
            cause.Code,
            $"{cause.Message}: give each consumer a GroupInstanceId of its own (group.instance.id); '{settings.InstanceId}' belongs to another member",
            cause
        );

    // The caller holds the lock. The consumer does not join again: its successor has the partitions.
    private void Fence(KafkaException cause)
    {
        cluster.Logger.InstanceFenced(settings.Group, settings.InstanceId);
        fenced = new KafkaException(
            cause.Code,
            $"{cause.Message}: another consumer has joined with the GroupInstanceId '{settings.InstanceId}' (group.instance.id)",
            cause
        );
        End();
    }

    // The caller holds the lock.
    private void End()
    {
        if (life is { Epoch: > 0 })
            Lease.End();
        life?.End();
        life = null;
        received = null;
        assignment = null;
    }

    private void ThrowIfFenced()
    {
        if (fenced is { } reason)
            throw new KafkaException(reason.Code, reason.Message, reason);
    }

    private void Wake()
    {
        needsCaller = true;
        work.Set();
    }

    // Unlike in the classic protocol, the client chooses the id, so that it can leave even if it never got a response (KIP-1082).
    private static string NewId(IScheduler scheduler)
    {
        Span<byte> random = stackalloc byte[Uuid.Size];
        Uuid id;
        do scheduler.FillRandom(random);
        while (!Uuid.TryFromRandom(random, out id));
        return $"{id}";
    }
}
