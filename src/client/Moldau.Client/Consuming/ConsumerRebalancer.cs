using Moldau.Client.Clusters;
using Moldau.Client.Groups;
using Moldau.Client.Groups.Heartbeats;
using Moldau.Client.Telemetry;
using Moldau.Client.Telemetry.Pushing;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Client.Consuming;

/// <summary>
/// Rebalances with the consumer protocol (KIP-848): the coordinator computes the assignment and tells each member of its own. The member
/// gives up what it shall not have, takes the rest and acknowledges that; until then nobody else gets the partitions.
/// </summary>
internal sealed class ConsumerRebalancer(
    Cluster cluster,
    ConsumerOptions options,
    ConsumerAssignment assigned,
    ConsumerMembership membership,
    AssignmentChanges changes,
    int owner,
    Signal work,
    ConsumerMeter meter
) : IRebalancer
{
    private readonly TopicNames names = new(cluster, work);
    private Subscription subscription = Subscription.None;
    private IReadOnlySet<TopicIdPartition>? target;
    private IReadOnlySet<TopicIdPartition>? applying;
    private IReadOnlySet<TopicIdPartition>? applied;
    private long beganAt;

    // The coordinator waits for the acknowledgement of every assignment, also if the member has these partitions: it may have been assigned
    // others in between, of which the caller never heard.
    private bool isUnacknowledged;

    /// <inheritdoc/>
    public bool NeedsCaller => names.HasNews;

    /// <inheritdoc/>
    public void Subscribe(Subscription subscription)
    {
        this.subscription = subscription;
        if (subscription.IsEmpty)
            Reset();
        else
            membership.Subscribe(subscription);
    }

    /// <inheritdoc/>
    public void Reset()
    {
        target = null;
        applying = null;
        applied = null;
        isUnacknowledged = false;
    }

    /// <inheritdoc/>
    public async Task<bool> AdvanceAsync(CancellationToken cancellation)
    {
        Acknowledge();
        if (membership.TakeAssignment() is { } latest)
            (target, isUnacknowledged) = (latest, true);
        membership.Join();
        // The common case: all partitions of the last assignment were applied.
        if (target is null || (!isUnacknowledged && !names.HasNews && applied?.SetEquals(target) == true))
            return true;
        IReadOnlyDictionary<Uuid, string> known = names.Find(target.Select(static partition => partition.TopicId));
        // The partitions of an unknown topic follow when its name is found.
        HashSet<TopicIdPartition> next = [.. target.Where(partition => known.ContainsKey(partition.TopicId))];
        if (!isUnacknowledged && applied?.SetEquals(next) == true)
            return true;
        isUnacknowledged = false;
        Apply(next, known);
        if (!await changes.ApplyAsync(cancellation))
            return false;
        Acknowledge();
        // The listener may have unsubscribed.
        return !subscription.IsEmpty;
    }

    private void Apply(HashSet<TopicIdPartition> next, IReadOnlyDictionary<Uuid, string> known)
    {
        // By name: a topic that was deleted and created again keeps its place in the consumer, which reads it from the beginning.
        HashSet<TopicPartition> named = [.. next.Select(partition => new TopicPartition(known[partition.TopicId], partition.Partition))];
        changes.Revoke(assigned.Names.FindAll(partition => !named.Contains(partition)));
        List<TopicPartition> added = [.. named.Where(partition => !assigned.Has(partition))];
        if (added.Count > 0 || applied is null)
            changes.Assign(added);
        applying = next;
        beganAt = cluster.Scheduler.Time.GetTimestamp();
        ClientGauges.Rebalanced(options.GroupId);
        cluster.Logger.AssignmentChanged(options.GroupId!, named.Count);
    }

    // All changes were applied.
    private void Acknowledge()
    {
        if (applying is null)
            return;
        applied = applying;
        applying = null;
        meter.Rebalances.Add(cluster.Scheduler.Time.GetElapsedTime(beganAt));
        membership.Acknowledge(applied);
        // The topics that match a regular expression are known by their assignment only.
        if (subscription.Pattern is not null)
            cluster.Release(owner, assigned.Names.Select(static partition => partition.Topic).Concat(subscription.Topics).ToHashSet());
    }
}
