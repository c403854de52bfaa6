using Moldau.Protocol;

namespace Moldau.Client.Groups;

/// <summary>
/// Assigns the partitions of all topics, in order, to the members in turn. Members that are not subscribed to a topic are skipped.
/// </summary>
public sealed class RoundRobinAssignor : IPartitionAssignor
{
    /// <inheritdoc/>
    public string Name => "roundrobin";

    /// <inheritdoc/>
    public bool IsCooperative => false;

    /// <inheritdoc/>
    public IReadOnlyDictionary<string, List<TopicPartition>> Assign(
        IReadOnlyDictionary<string, int> partitions,
        IReadOnlyList<GroupMember> members
    )
    {
        List<GroupMember> sorted = GroupMember.Sorted(members);
        var topics = new TopicSubscribers(sorted);
        Dictionary<string, List<TopicPartition>> shares = sorted.ToDictionary(
            static member => member.Id,
            static _ => new List<TopicPartition>()
        );
        int turn = 0;
        foreach ((string topic, int count) in partitions.OrderBy(static each => each.Key, StringComparer.Ordinal))
        {
            List<int> subscribers = topics.Of(topic);
            if (subscribers.Count == 0)
                continue;
            // The first subscriber whose turn has not passed. BinarySearch returns the complement of that index if the member in turn is
            // not subscribed.
            int next = subscribers.BinarySearch(turn);
            if (next < 0)
                next = ~next;
            for (int partition = 0; partition < count; partition++, next++)
            {
                if (next == subscribers.Count)
                    next = 0;
                shares[sorted[subscribers[next]].Id].Add(new TopicPartition(topic, partition));
                turn = subscribers[next] + 1;
            }
        }

        return shares;
    }
}
