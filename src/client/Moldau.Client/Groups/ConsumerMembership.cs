using Moldau.Client.Clusters;
using Moldau.Client.Consuming;
using Moldau.Client.Groups.Heartbeats;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Client.Groups;

/// <summary>Represents the membership of a consumer in a group of the consumer protocol (KIP-848).</summary>
internal sealed class ConsumerMembership : IGroupMembership
{
    /// <summary>How long a refused commit waits for the epoch that the coordinator has started.</summary>
    private static readonly TimeSpan RenewalMax = TimeSpan.FromSeconds(5);

    private readonly Cluster cluster;
    private readonly HeartbeatMembership member;

    public ConsumerMembership(Cluster cluster, ConsumerOptions options, int owner, Signal work)
    {
        this.cluster = cluster;
        var connection = new GroupConnection(cluster, options.GroupId!, owner);
        member = new HeartbeatMembership(
            cluster,
            new MemberSettings(options.GroupId!, options.GroupInstanceId, options.PollIntervalMax),
            new ConsumerHeartbeat(cluster, connection, options),
            work
        );
        Commits = new OffsetCommits(cluster, connection, options);
    }

    /// <inheritdoc/>
    public OffsetCommits Commits { get; }

    /// <inheritdoc/>
    public Lease Lease => member.Lease;

    /// <inheritdoc/>
    public bool NeedsCaller => member.NeedsCaller;

    /// <inheritdoc/>
    /// <remarks>A static member cannot be replaced while its session lasts.</remarks>
    public bool IsUnconfirmed => false;

    /// <inheritdoc/>
    public Task<bool> ConfirmAsync(CancellationToken cancellation) => Task.FromResult(true);

    /// <inheritdoc/>
    public void MarkActive() => member.MarkActive();

    /// <inheritdoc/>
    public void MarkPolled() => member.MarkPolled();

    /// <inheritdoc/>
    public MembershipLoss TakeLoss() => member.TakeLoss();

    /// <inheritdoc cref="HeartbeatMembership.Subscribe"/>
    public void Subscribe(Subscription subscription) => member.Subscribe(subscription);

    /// <inheritdoc cref="HeartbeatMembership.Join"/>
    public void Join() => member.Join();

    /// <inheritdoc cref="HeartbeatMembership.TakeAssignment"/>
    public IReadOnlySet<TopicIdPartition>? TakeAssignment() => member.TakeAssignment();

    /// <inheritdoc cref="HeartbeatMembership.Acknowledge"/>
    public void Acknowledge(IReadOnlySet<TopicIdPartition> partitions) => member.Acknowledge(partitions);

    /// <inheritdoc/>
    public Generation CommitGeneration() => member.Current();

    /// <inheritdoc/>
    /// <remarks>
    /// The member keeps its partitions when the epoch changes: it gives one up only after the last commit for it has ended. So a commit
    /// that was refused for its epoch can be repeated, whether or not it runs in the background.
    /// </remarks>
    public async Task<bool> RenewAsync(Generation refusedIn, KafkaException refusal, bool mayWait, CancellationToken cancellation)
    {
        if (refusal.Code is not (ErrorCode.StaleMemberEpoch or ErrorCode.IllegalGeneration))
        {
            member.HandleRefusal(refusedIn, refusal);
            return false;
        }

        using var over = new CancellationTokenSource(RenewalMax, cluster.Scheduler.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(over.Token, cancellation);
        try
        {
            return await member.WaitForEpochAsync(refusedIn.Id, either.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return false;
        }
    }

    /// <inheritdoc/>
    public Task LeaveAsync(string reason, CancellationToken cancellation) => member.LeaveAsync(cancellation);
}
