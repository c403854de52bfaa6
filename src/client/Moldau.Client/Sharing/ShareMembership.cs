using Moldau.Client.Clusters;
using Moldau.Client.Groups;
using Moldau.Client.Groups.Heartbeats;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Client.Sharing;

/// <summary>
/// Represents the membership of a consumer in its share group, which assigns partitions to it. Used by the consumer's caller only.
/// </summary>
internal sealed class ShareMembership
{
    private static readonly IReadOnlyDictionary<TopicIdPartition, TopicPartition> Nothing =
        new Dictionary<TopicIdPartition, TopicPartition>();

    private readonly HeartbeatMembership member;
    private readonly TopicNames names;
    private IReadOnlySet<TopicIdPartition> target = new HashSet<TopicIdPartition>();

    public ShareMembership(Cluster cluster, ShareConsumerOptions options, int owner, Signal work)
    {
        names = new TopicNames(cluster, work);
        member = new HeartbeatMembership(
            cluster,
            new MemberSettings(options.GroupId, null, options.PollIntervalMax),
            new ShareHeartbeat(cluster, new GroupConnection(cluster, options.GroupId, owner), options),
            work
        );
    }

    /// <summary>Gets the id under which the leaders know the consumer.</summary>
    public string MemberId => member.Id;

    /// <inheritdoc cref="HeartbeatMembership.Lease"/>
    public Lease Lease => member.Lease;

    /// <summary>Gets the partitions from which the consumer acquires records.</summary>
    public IReadOnlyDictionary<TopicIdPartition, TopicPartition> Assigned { get; private set; } = Nothing;

    /// <inheritdoc cref="HeartbeatMembership.MarkActive"/>
    public void MarkActive() => member.MarkActive();

    /// <inheritdoc cref="HeartbeatMembership.Subscribe"/>
    public void Subscribe(Subscription subscription) => member.Subscribe(subscription);

    /// <summary>Joins the group if necessary, and follows its assignment, as part of a poll.</summary>
    /// <exception cref="KafkaException">The group refuses the consumer.</exception>
    public void Advance()
    {
        member.MarkPolled();
        // A member that was removed still has its records: only their leaders lock them.
        if (member.TakeLoss() != MembershipLoss.None)
            target = new HashSet<TopicIdPartition>();
        target = member.TakeAssignment() ?? target;
        member.Join();
        IReadOnlyDictionary<Uuid, string> known = names.Find(target.Select(static partition => partition.TopicId));
        Assigned = target
            .Where(partition => known.ContainsKey(partition.TopicId))
            .ToDictionary(static partition => partition, partition => new TopicPartition(known[partition.TopicId], partition.Partition));
    }

    /// <summary>Leaves the group.</summary>
    public Task LeaveAsync(CancellationToken cancellation)
    {
        target = new HashSet<TopicIdPartition>();
        Assigned = Nothing;
        return member.LeaveAsync(cancellation);
    }
}
