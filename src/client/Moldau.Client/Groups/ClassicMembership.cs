using Moldau.Client.Clusters;
using Moldau.Client.Consuming;
using Moldau.Client.Groups.Standby;
using Moldau.Client.Waiting;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Client.Groups;

/// <summary>
/// Represents the membership of a consumer in a group of the classic protocol. Joins and sends heartbeats in the background, and keeps the
/// results until the caller polls. Thread-safe, except for <see cref="Begin"/>, <see cref="TakeResultAsync"/> and <see cref="LeaveAsync"/>,
/// which belong to the consumer's caller.
/// </summary>
internal sealed class ClassicMembership : IGroupMembership
{
    /// <summary>
    /// How long a refused commit waits for the end of the rebalance. The coordinator refuses commits only between the last JoinGroup and
    /// the leader's SyncGroup.
    /// </summary>
    private static readonly TimeSpan RenewalMax = TimeSpan.FromSeconds(5);

    private readonly Cluster cluster;
    private readonly ConsumerOptions options;
    private readonly Signal work;
    private readonly GroupJoin join;
    private readonly HeartbeatLoop heartbeats;
    private readonly ReplacementCheck replacement;
    private readonly GroupLeave leave;
    private readonly PollClock polls;
    private readonly StandbyHeartbeats standby;
    private readonly Lock gate = new();
    private CancellationTokenSource stopHeartbeats = new();
    private Rebalance? rebalance;
    private Generation current = Generation.None;
    private Generation? heartbeatGeneration;
    private string? rejoinReason = "the consumer has subscribed";
    private bool mustRejoin;
    private MembershipLoss loss;
    private string? lossReason;
    private KafkaException? fenced;
    private volatile bool needsCaller;

    public ClassicMembership(Cluster cluster, ConsumerOptions options, int owner, Signal work)
    {
        this.cluster = cluster;
        this.options = options;
        this.work = work;
        polls = new PollClock(cluster.Scheduler.Time);
        Lease = new Lease(cluster);
        standby = new StandbyHeartbeats(cluster, options.GroupId!, Lease, BeatAsync);
        var connection = new GroupConnection(cluster, options.GroupId!, owner);
        join = new GroupJoin(cluster, connection, options, options.GroupId!, KeepLease, BeginHeartbeats);
        heartbeats = new HeartbeatLoop(cluster, connection, options, options.GroupId!, polls.SincePoll, HandleAccepted, HandleHeartbeat);
        replacement = new ReplacementCheck(cluster, options, heartbeats);
        leave = new GroupLeave(connection, options);
        Commits = new OffsetCommits(cluster, connection, options);
    }

    /// <inheritdoc/>
    public OffsetCommits Commits { get; }

    /// <inheritdoc/>
    public Lease Lease { get; }

    /// <inheritdoc/>
    public Generation CommitGeneration()
    {
        lock (gate)
        {
            if (fenced is { } reason)
                throw new KafkaException(reason.Code, reason.Message, reason);
            if (current.Id >= 0)
                return current;
            if (lossReason is { } lost)
                throw new KafkaException(
                    ErrorCode.UnknownMemberId,
                    $"group '{options.GroupId}': the consumer has lost its partitions, whose records will be read again: {lost}"
                );
            throw new KafkaException(
                ErrorCode.RebalanceInProgress,
                $"group '{options.GroupId}': the consumer has not joined yet; poll first"
            );
        }
    }

    /// <summary>
    /// Gets whether the member keeps its partitions during a rebalance, which requires that all assignors are cooperative.
    /// </summary>
    public bool IsCooperative => options.Assignors.All(static assignor => assignor.IsCooperative);

    /// <summary>
    /// Gets whether the consumer has to join the group, for the first time or again. After a loss, it has to give up its partitions first
    /// (<see cref="TakeLoss"/>).
    /// </summary>
    public bool NeedsJoin
    {
        get
        {
            lock (gate)
                return rebalance is null && loss == MembershipLoss.None && (mustRejoin || rejoinReason is not null);
        }
    }

    /// <inheritdoc/>
    public bool NeedsCaller => needsCaller;

    /// <inheritdoc/>
    public bool IsUnconfirmed => replacement.IsDue;

    /// <inheritdoc/>
    public async Task<bool> ConfirmAsync(CancellationToken cancellation)
    {
        Generation? member;
        CancellationToken stopped;
        lock (gate)
            (member, stopped) = (heartbeatGeneration, stopHeartbeats.Token);
        await replacement.RunAsync(member, stopped, cancellation);
        lock (gate)
            return fenced is { } reason ? throw new KafkaException(reason.Code, reason.Message, reason) : loss == MembershipLoss.None;
    }

    /// <inheritdoc/>
    public void MarkActive() => polls.MarkActive();

    /// <inheritdoc/>
    public void MarkPolled()
    {
        needsCaller = false;
        polls.MarkPolled();
        lock (gate)
        {
            if (fenced is { } reason)
                throw new KafkaException(reason.Code, reason.Message, reason);
        }
    }

    /// <inheritdoc/>
    public MembershipLoss TakeLoss()
    {
        lock (gate)
        {
            MembershipLoss was = loss;
            loss = MembershipLoss.None;
            return was;
        }
    }

    /// <summary>Requests a rebalance.</summary>
    public void Rejoin(string reason)
    {
        lock (gate)
            rejoinReason ??= reason;
        Wake();
    }

    /// <summary>
    /// Starts to join the group in the background, which wakes the consumer at the end. Does nothing if the partitions were lost since
    /// <see cref="NeedsJoin"/>: the consumer would claim them in the new generation, and could commit their offsets although they belong to
    /// other members.
    /// </summary>
    public void Begin(JoinOffer offer)
    {
        var started = new Rebalance();
        string reason;
        Generation was;
        lock (gate)
        {
            if (loss != MembershipLoss.None)
                return;
            StopHeartbeats();
            reason = rejoinReason ?? "the group rebalances";
            rejoinReason = null;
            mustRejoin = false;
            was = current;
            rebalance = started;
        }

        standby.Start();
        started.Running = cluster.Scheduler.Start("group join", () => JoinAsync(started, was, offer, reason));
    }

    /// <summary>Returns the result of a rebalance that has ended; null if there is none.</summary>
    /// <exception cref="KafkaException">The group refuses the member.</exception>
    public async Task<JoinResult?> TakeResultAsync()
    {
        Task<JoinResult?> ended;
        lock (gate)
        {
            if (rebalance is not { Ended: { } task })
                return null;
            ended = task;
            rebalance = null;
            if (!ended.IsCompletedSuccessfully)
                rejoinReason ??= "the last attempt has failed";
        }

        return await ended;
    }

    /// <summary>Returns the current partition counts, which the leader compares with those of its last assignment.</summary>
    public Dictionary<string, int> PartitionCounts(IEnumerable<string> topics) => join.PartitionCounts(topics);

    /// <inheritdoc/>
    /// <remarks>A cooperative member keeps its partitions during a rebalance and can commit their offsets afterwards.</remarks>
    public async Task<bool> RenewAsync(Generation refusedIn, KafkaException refusal, bool mayWait, CancellationToken cancellation)
    {
        Task? running;
        lock (gate)
        {
            if (current != refusedIn)
                return mayWait && IsCooperative && current.Id >= 0;
            running = rebalance?.Running;
            if (running is null)
                HandleRefusal(refusal);
        }

        if (running is null)
            Wake();
        if (running is null || !IsCooperative || !mayWait)
            return false;
        using var over = new CancellationTokenSource(RenewalMax, cluster.Scheduler.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(over.Token, cancellation);
        try
        {
            await running.OrCancelled(either.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return false;
        }

        lock (gate)
            return current != refusedIn && current.Id >= 0;
    }

    /// <inheritdoc/>
    public async Task LeaveAsync(string reason, CancellationToken cancellation)
    {
        Rebalance? open;
        Generation was;
        lock (gate)
        {
            StopHeartbeats();
            Lease.End();
            open = rebalance;
            rebalance = null;
            was = current;
            current = Generation.None;
            loss = MembershipLoss.None;
            lossReason = null;
            fenced = null;
            rejoinReason = "the consumer has subscribed";
        }

        standby.Stop();
        string memberId = was.MemberId;
        if (open is not null)
        {
            if (options.GroupInstanceId is null)
                memberId = await join.MemberIdAsync(cancellation);
            open.Stop.Cancel();
            await open.Running;
        }

        join.ReleaseTopics();
        await leave.RunAsync(memberId, reason, cancellation);
    }

    private async Task JoinAsync(Rebalance started, Generation was, JoinOffer offer, string reason)
    {
        Task<JoinResult?> run = join.RunAsync(was, offer, reason, started.Stop.Token);
        // The next poll throws the exception. It can be of any type, because assignors are the caller's code.
        await ((Task)run).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        lock (gate)
        {
            if (rebalance != started)
                return;
            started.Ended = run;
            if (run.Exception?.InnerException is KafkaException { Code: ErrorCode.FencedInstanceId } fenced)
                Fence(fenced);
            else if (run.IsCompletedSuccessfully)
                Complete(run.Result);
        }

        Wake();
    }

    // The caller holds the lock.
    private void Complete(JoinResult? result)
    {
        if (result is not null && result.Generation == heartbeatGeneration)
        {
            current = result.Generation;
            lossReason = null;
            RenewLease(result.SyncedAt);
            return;
        }

        // Without a result, the coordinator has removed the member. Otherwise a heartbeat has reported since then that the result is
        // outdated.
        rebalance = null;
        if (result is null)
            LosePartitions(ErrorCode.UnknownMemberId, "it has not joined the rebalance in time");
    }

    // The caller holds the lock.
    private void HandleRefusal(KafkaException refusal)
    {
        if (refusal.Code == ErrorCode.RebalanceInProgress)
            mustRejoin = true;
        else if (refusal.Code == ErrorCode.FencedInstanceId)
            Fence(refusal);
        else
            LosePartitions(refusal.Code, refusal.Message);
    }

    // Heartbeats begin with the response to JoinGroup and do not depend on polls.
    private void BeginHeartbeats(Generation generation)
    {
        CancellationToken token;
        lock (gate)
        {
            // The consumer has left the group since it sent JoinGroup.
            if (rebalance is null)
                return;
            StopHeartbeats();
            mustRejoin = false;
            heartbeatGeneration = generation;
            token = stopHeartbeats.Token;
        }

        _ = cluster.Scheduler.Start("heartbeats", () => heartbeats.RunAsync(generation, token));
    }

    // A rebalance can take longer than a session. A member that keeps partitions meanwhile renews its lease with heartbeats of its last
    // generation, whose other results the join reports. They end if the consumer joins under another id: the coordinator would wait for
    // the former member.
    private void KeepLease(string memberId)
    {
        Generation kept;
        CancellationToken token;
        lock (gate)
        {
            StopHeartbeats();
            if (!IsCooperative || rebalance is null || current.Id < 0 || current.MemberId != memberId)
                return;
            (kept, token) = (current, stopHeartbeats.Token);
        }

        _ = cluster.Scheduler.Start("heartbeats", () => heartbeats.RunAsync(kept, token));
    }

    // The regular heartbeats get the same answers, and act on them.
    private Task BeatAsync(Cluster other, CancellationToken cancellation)
    {
        Generation member;
        lock (gate)
            member = heartbeatGeneration ?? current;
        if (member.Id < 0 || polls.SincePoll() > options.PollIntervalMax)
            return Task.CompletedTask;
        var connection = new GroupConnection(other, options.GroupId!, owner: 0);
        var once = new HeartbeatLoop(
            other,
            connection,
            options,
            options.GroupId!,
            polls.SincePoll,
            HandleAccepted,
            static (_, _, _) => { }
        );
        return once.SendAsync(member, cancellation);
    }

    private void HandleAccepted(Generation of, long sentAt)
    {
        lock (gate)
        {
            if (of == heartbeatGeneration || of == current)
                RenewLease(sentAt);
        }
    }

    // The caller holds the lock.
    private void RenewLease(long sentAt)
    {
        if (fenced is null)
            Lease.Renew(sentAt, Lease.LengthOf(options.SessionTimeout, options.PollIntervalMax, options.HeartbeatInterval));
    }

    // The caller holds the lock.
    private void StopHeartbeats()
    {
        heartbeatGeneration = null;
        stopHeartbeats.Cancel();
        stopHeartbeats = new CancellationTokenSource();
    }

    private void Wake()
    {
        needsCaller = true;
        work.Set();
    }

    private void HandleHeartbeat(Generation of, HeartbeatResult result, KafkaException? cause)
    {
        lock (gate)
        {
            if (of != heartbeatGeneration)
                return;
            switch (result)
            {
                case HeartbeatResult.Rebalance:
                    mustRejoin = true;
                    break;
                case HeartbeatResult.Lost:
                    LosePartitions(cause!.Code, cause.Message);
                    break;
                case HeartbeatResult.Idle:
                    cluster.Logger.LeftForSlowness(options.GroupId!, options.PollIntervalMax);
                    _ = cluster.Scheduler.Start("leave group", () =>
                        leave.RunAsync(of.MemberId, "the consumer was not polled within max.poll.interval.ms", CancellationToken.None)
                    );
                    LosePartitions(ErrorCode.UnknownMemberId, null);
                    break;
                case HeartbeatResult.Fenced when rebalance is { Ended: null } && GroupJoin.IsNew(of.MemberId, current):
                    // The join gets the same answer, and decides.
                    StopHeartbeats();
                    mustRejoin = true;
                    break;
                default:
                    Fence(cause!);
                    break;
            }
        }

        Wake();
    }

    // The caller holds the lock. The reason is null if the consumer has left the group because it was not polled.
    private void LosePartitions(ErrorCode code, string? reason)
    {
        if (loss == MembershipLoss.None)
        {
            if (reason is not null)
                cluster.Logger.MembershipLost(options.GroupId!, reason);
            loss = reason is null ? MembershipLoss.Idle : MembershipLoss.Dropped;
        }

        rejoinReason ??= reason is null ? "the consumer was not polled in time" : "the coordinator has removed the member";
        // After ILLEGAL_GENERATION the member id is still valid. Joining with a new id would leave the old member in the group until its
        // session expires.
        lossReason = reason
            ?? $"it was not polled within {options.PollIntervalMax} (ConsumerOptions.PollIntervalMax, max.poll.interval.ms)";
        current = code == ErrorCode.IllegalGeneration ? Generation.None with { MemberId = current.MemberId } : Generation.None;
        if (rebalance is { Ended: not null })
            rebalance = null;
        Lease.End();
        StopHeartbeats();
    }

    // The caller holds the lock. The consumer does not join again, because two consumers with one instance id would replace each other
    // endlessly.
    private void Fence(KafkaException cause)
    {
        if (fenced is not null)
            return;
        Lease.End();
        cluster.Logger.InstanceFenced(options.GroupId!, options.GroupInstanceId);
        fenced = new KafkaException(
            cause.Code,
            $"{cause.Message}: another consumer has joined with the GroupInstanceId '{options.GroupInstanceId}' (group.instance.id)",
            cause
        );
    }

    private sealed class Rebalance
    {
        public CancellationTokenSource Stop { get; } = new();

        public Task Running { get; set; } = Task.CompletedTask;

        /// <summary>Gets or sets the completed task with the result; null while the rebalance is in progress.</summary>
        public Task<JoinResult?>? Ended { get; set; }
    }
}
