using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Groups;
using Moldau.Client.Telemetry.Pushing;
using Moldau.Client.Waiting;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Client.Consuming;

/// <summary>
/// Represents a consumer's subscription as a member of its group: applies what the group assigns, commits automatically, and leaves. Used
/// by the consumer's caller only.
/// </summary>
internal sealed class GroupSubscription : IDisposable
{
    private readonly Cluster cluster;
    private readonly ConsumerOptions options;
    private readonly int owner;
    private readonly ConsumerAssignment assigned;
    private readonly IGroupMembership membership;
    private readonly IRebalancer rebalancer;
    private readonly AssignmentChanges changes;
    private readonly OffsetCommitter commits;
    private readonly SlowConsumerDetector slowConsumer;
    private readonly LogThrottle expiries;
    private volatile Subscription subscription = Subscription.None;

    public GroupSubscription(
        Cluster cluster,
        ConsumerOptions options,
        ConsumerAssignment assigned,
        int owner,
        Signal work,
        CallGuard calls,
        ConsumerMeter meter
    )
    {
        this.cluster = cluster;
        this.options = options;
        this.owner = owner;
        this.assigned = assigned;
        expiries = new LogThrottle(cluster.Scheduler.Time);
        Start = new GroupStart(cluster, options);
        membership =
            options.GroupProtocol == GroupProtocol.Consumer
                ? new ConsumerMembership(cluster, options, owner, work)
                : new ClassicMembership(cluster, options, owner, work);
        slowConsumer = new SlowConsumerDetector(options);
        commits = new OffsetCommitter(cluster, options, assigned, membership, Start, slowConsumer, work, meter);
        changes = new AssignmentChanges(assigned, commits, calls, AddInterest);
        rebalancer = membership is ConsumerMembership member
            ? new ConsumerRebalancer(cluster, options, assigned, member, changes, owner, work, meter)
            : new ClassicRebalancer(cluster, options, assigned, (ClassicMembership)membership, changes, meter);
        Lease = membership.Lease;
        Lease.Changed += work.Set;
        Lease.Changed += LogExpiry;
    }

    public OffsetCommitter Commits => commits;

    public Lease Lease { get; }

    public GroupStart Start { get; }

    /// <summary>Gets what the consumer is subscribed to. Thread-safe.</summary>
    public Subscription Subscription => subscription;

    /// <summary>Gets whether records may be handed out. Partitions that the caller has assigned need no lease. Called for every record.</summary>
    public bool MayDispatch => Lease.IsValid || subscription.IsEmpty;

    /// <summary>Gets whether <see cref="AdvanceAsync"/> has work to do. Called for every record.</summary>
    public bool NeedsCaller => membership.NeedsCaller || rebalancer.NeedsCaller || commits.IsDue || changes.CanContinue;

    public void Subscribe(Subscription wanted, IRebalanceListener? listener)
    {
        changes.Listener = listener;
        // The time without a membership counts from here.
        if (subscription.IsEmpty)
            Lease.End();
        subscription = wanted;
        assigned.Fit(wanted);
        Start.Subscribe(isSubscribed: true);
        commits.IsMember = true;
        foreach (string topic in wanted.Topics)
            AddInterest(topic);
        rebalancer.Subscribe(wanted);
    }

    /// <summary>Joins the group again at the next poll.</summary>
    /// <exception cref="InvalidOperationException">The group has the consumer protocol.</exception>
    public void RequestRebalance(string reason)
    {
        if (membership is not ClassicMembership classic)
            throw new InvalidOperationException(
                "with GroupProtocol.Consumer the coordinator decides on rebalances: only a member of a classic group can request one"
            );
        classic.Rejoin(reason);
    }

    /// <summary>Gets whether <see cref="ConfirmAsync"/> is due before further records are returned.</summary>
    public bool IsUnconfirmed => !subscription.IsEmpty && membership.IsUnconfirmed;

    /// <summary>Checks that no other consumer has replaced a static member. Returns false if the member has lost its partitions.</summary>
    /// <exception cref="KafkaException">FENCED_INSTANCE_ID: another consumer has replaced the member.</exception>
    public Task<bool> ConfirmAsync(CancellationToken cancellation) => membership.ConfirmAsync(cancellation);

    /// <summary>Notes that the caller requests records, which counts as a poll.</summary>
    public void MarkActive() => membership.MarkActive();

    /// <summary>Notes that a poll returns records.</summary>
    public void MarkRead() => slowConsumer.RecordsReturned();

    /// <summary>Carries out the next steps of a rebalance, and automatic commits, as part of a poll.</summary>
    /// <exception cref="KafkaException">The group refuses the consumer, or has removed it repeatedly because its caller is too
    /// slow.</exception>
    public async Task AdvanceAsync(CancellationToken cancellation)
    {
        if (subscription.IsEmpty)
        {
            commits.BeginCommitIfDue();
            return;
        }

        membership.MarkPolled();
        Start.Observe(subscription);
        MembershipLoss loss = membership.TakeLoss();
        if (loss != MembershipLoss.None)
        {
            rebalancer.Reset();
            changes.LoseAll();
        }

        if (!await changes.ApplyAsync(cancellation))
            return;
        if (loss == MembershipLoss.Idle)
            slowConsumer.MemberLeft();
        // The listener may have unsubscribed.
        if (!subscription.IsEmpty && await rebalancer.AdvanceAsync(cancellation))
            commits.BeginCommitIfDue();
    }

    /// <summary>Commits the finished records and leaves the group. A cancellation skips the remaining steps.</summary>
    public async Task LeaveAsync(string reason, CancellationToken cancellation)
    {
        try
        {
            await commits.WaitForPendingAsync(cancellation);
            await changes.GiveUpAllAsync(isLost: membership.TakeLoss() != MembershipLoss.None, cancellation);
        }
        finally
        {
            subscription = Subscription.None;
            rebalancer.Subscribe(subscription);
            assigned.Fit(subscription);
            Start.Subscribe(isSubscribed: false);
            commits.IsMember = false;
            await membership.LeaveAsync(reason, cancellation);
        }
    }

    public void Dispose() => commits.Dispose();

    private void LogExpiry()
    {
        if (Lease.IsValid)
            expiries.Reset();
        else if (Lease.Age is { } age && assigned.Copy().Length > 0 && expiries.ShouldLog())
            cluster.Logger.LeaseExpired(options.GroupId!, (long)age.TotalSeconds);
    }

    // Topics that match a regular expression exist, or have been deleted since.
    private void AddInterest(string topic) =>
        cluster.AddInterest(topic, options.AllowTopicCreation && subscription.Topics.Contains(topic), owner);
}
