using Moldau.Client.Clusters;
using Moldau.Client.Groups;
using Moldau.Client.Telemetry;
using Moldau.Client.Telemetry.Pushing;
using Moldau.Protocol;

namespace Moldau.Client.Consuming;

/// <summary>Rebalances with the classic protocol: all members join again, and one of them computes the assignment.</summary>
internal sealed class ClassicRebalancer(
    Cluster cluster,
    ConsumerOptions options,
    ConsumerAssignment assigned,
    ClassicMembership membership,
    AssignmentChanges changes,
    ConsumerMeter meter
) : IRebalancer
{
    private IReadOnlySet<string> topics = Subscription.None.Topics;
    private IReadOnlyDictionary<string, int>? assignedCounts;
    private long beganAt;

    /// <inheritdoc/>
    public bool NeedsCaller => false;

    /// <inheritdoc/>
    public void Subscribe(Subscription subscription)
    {
        topics = subscription.Topics;
        if (topics.Count == 0)
            assignedCounts = null;
        else
            membership.Rejoin("the subscription has changed");
    }

    /// <inheritdoc/>
    public void Reset() => assignedCounts = null;

    /// <inheritdoc/>
    public async Task<bool> AdvanceAsync(CancellationToken cancellation)
    {
        if (await membership.TakeResultAsync() is { } result)
        {
            ApplyResult(result);
            if (!await changes.ApplyAsync(cancellation))
                return false;
        }

        // The listener may have unsubscribed.
        if (topics.Count == 0)
            return false;
        if (assignedCounts is not null && !SameCounts(assignedCounts, membership.PartitionCounts(assignedCounts.Keys)))
            membership.Rejoin("the number of partitions of a topic has changed");
        if (!membership.NeedsJoin)
            return true;
        await BeginAsync(cancellation);
        return false;
    }

    private async Task BeginAsync(CancellationToken cancellation)
    {
        assignedCounts = null;
        beganAt = cluster.Scheduler.Time.GetTimestamp();
        // With an eager assignor, all members give up all partitions before they join. With cooperative assignors, a member gives up the
        // partitions of topics that it has unsubscribed from, because the next assignment can give them to other members (KIP-429).
        changes.Revoke(membership.IsCooperative ? assigned.Names.FindAll(partition => !topics.Contains(partition.Topic)) : assigned.Names);
        // The listener may have unsubscribed.
        if (await changes.ApplyAsync(cancellation) && topics.Count > 0)
            membership.Begin(new JoinOffer(topics, assigned.Names, CollectUserData()));
    }

    private Dictionary<string, byte[]> CollectUserData()
    {
        Dictionary<string, byte[]> data = new(StringComparer.Ordinal);
        // A copy, because the join reads it in the background.
        foreach (IStatefulAssignor assignor in options.Assignors.OfType<IStatefulAssignor>())
            data.TryAdd(assignor.Name, assignor.GetUserData().ToArray());
        return data;
    }

    private void ApplyResult(JoinResult result)
    {
        assignedCounts = result.PartitionCounts;
        ClientGauges.Rebalanced(options.GroupId);
        meter.Rebalances.Add(cluster.Scheduler.Time.GetElapsedTime(beganAt));
        cluster.Logger.GroupJoined(options.GroupId!, result.Generation.Id, result.Assignment.Partitions.Count);
        HashSet<TopicPartition> assignedNow = [.. result.Assignment.Partitions];
        List<TopicPartition> gone = assigned.Names.FindAll(partition => !assignedNow.Contains(partition));
        changes.Revoke(gone);
        changes.Assign([.. result.Assignment.Partitions.Where(partition => !assigned.Has(partition))]);
        // The leader assigns revoked partitions in another rebalance (KIP-429).
        if (gone.Count > 0)
            membership.Rejoin("partitions were revoked");
        // Last, so that the changes are applied also if it throws.
        if (options.Assignors.FirstOrDefault(each => each.Name == result.Generation.Protocol) is IStatefulAssignor stateful)
            stateful.OnAssigned(result.Assignment);
    }

    private static bool SameCounts(IReadOnlyDictionary<string, int> left, Dictionary<string, int> right) =>
        left.All(each => right[each.Key] == each.Value);
}
