using Moldau.Coordinators.Groups.Assignment;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;

namespace Moldau.Coordinators.Groups.Consumer;

/// <summary>
/// Computes the target assignment of a group, on another thread than the shard: 1,000 members with 10,000 partitions take a while. Has a copy
/// of everything that it needs.
/// </summary>
internal sealed class TargetAssignment(ConsumerGroup group, IPartitionAssignor assignor, IClusterView cluster)
{
    private readonly (ConsumerMember Member, IReadOnlyDictionary<Uuid, int[]> Target, TopicSubscription Subscription)[] members =
    [
        .. group.Members().Select(member => (member, group.TargetOf(member.Id), group.SubscriptionOf(member))),
    ];

    /// <summary>Gets the group epoch for which the assignment is.</summary>
    public int Epoch { get; } = group.Epoch;

    /// <summary>Returns the partitions of each member.</summary>
    public IReadOnlyList<ComputedTarget> Compute()
    {
        // Most members subscribe to the same topics.
        var known = new Dictionary<(string, MatchedTopics?), IReadOnlySet<Uuid>>();
        var assigned = new List<AssignedMember>(members.Length);
        foreach (var (member, target, subscription) in members)
        {
            var key = subscription.Key;
            if (!known.TryGetValue(key, out IReadOnlySet<Uuid>? ids))
                known.Add(key, ids = subscription.Topics.Select(name => cluster.Find(name)?.Id).OfType<Uuid>().ToHashSet());
            assigned.Add(new AssignedMember(member.Id, member.InstanceId, member.Metadata.RackId, ids, target));
        }

        IReadOnlyDictionary<string, IReadOnlyDictionary<Uuid, int[]>> targets = assignor.Assign(assigned, cluster);
        return [.. assigned.Select(member => new ComputedTarget(member.Id, member.InstanceId, member.Topics.Count, targets[member.Id]))];
    }

    /// <summary>Returns whether two members' partitions are the same.</summary>
    public static bool AreSame(IReadOnlyDictionary<Uuid, int[]> one, IReadOnlyDictionary<Uuid, int[]> other) =>
        one.Count == other.Count
        && one.All(topic => other.TryGetValue(topic.Key, out int[]? partitions) && topic.Value.AsSpan().SequenceEqual(partitions));
}

/// <summary>Represents the computed partitions of a member, by topic, and the number of topics that it subscribes to.</summary>
internal readonly record struct ComputedTarget(
    string MemberId,
    string? InstanceId,
    int Topics,
    IReadOnlyDictionary<Uuid, int[]> Partitions
);
