using Moldau.Protocol;

namespace Moldau.Client.Groups;

/// <summary>
/// Assigns each subscriber of a topic a range of consecutive partitions. If the partitions do not divide evenly, the first subscribers get
/// one more.
/// </summary>
public sealed class RangeAssignor : IPartitionAssignor
{
    /// <inheritdoc/>
    public string Name => "range";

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
        foreach ((string topic, int count) in partitions.OrderBy(static each => each.Key, StringComparer.Ordinal))
        {
            List<int> subscribers = topics.Of(topic);
            int next = 0;
            for (int i = 0; i < subscribers.Count; i++)
            {
                int end = next + (count / subscribers.Count) + (i < count % subscribers.Count ? 1 : 0);
                for (; next < end; next++)
                    shares[sorted[subscribers[i]].Id].Add(new TopicPartition(topic, next));
            }
        }

        return shares;
    }
}
