using Moldau.Protocol;

namespace Moldau.Client.Groups;

/// <summary>
/// Assigns partitions evenly and moves as few as possible (KIP-54), in the cooperative protocol (KIP-429): the owner of a partition gives
/// it up in one rebalance, and the new owner gets it in the next one. The other members go on reading.
/// </summary>
public sealed class CooperativeStickyAssignor : IPartitionAssignor
{
    /// <inheritdoc/>
    public string Name => "cooperative-sticky";

    /// <inheritdoc/>
    public bool IsCooperative => true;

    /// <inheritdoc/>
    public IReadOnlyDictionary<string, List<TopicPartition>> Assign(
        IReadOnlyDictionary<string, int> partitions,
        IReadOnlyList<GroupMember> members
    )
    {
        List<GroupMember> sorted = GroupMember.Sorted(members);
        var subscribers = new TopicSubscribers(sorted);
        Dictionary<TopicPartition, int> owners = FindOwners(sorted, subscribers, partitions);
        var balance = new StickyBalance(sorted.Count, subscribers);
        foreach ((TopicPartition partition, int owner) in owners)
            balance.Give(partition, owner);
        foreach (TopicPartition partition in FindUnowned(partitions, subscribers, owners))
            balance.GiveToLeastLoaded(partition);
        balance.Balance();
        Dictionary<string, List<TopicPartition>> shares = [];
        for (int i = 0; i < sorted.Count; i++)
        {
            int member = i;
            List<TopicPartition> share = balance.ShareOf(member);
            share.RemoveAll(partition => owners.TryGetValue(partition, out int owner) && owner != member);
            share.Sort(GroupMember.Compare);
            shares.Add(sorted[member].Id, share);
        }

        return shares;
    }

    // If two members claim a partition, the later generation wins. In the same generation neither claim can be verified, so that the
    // partition has no owner.
    private static Dictionary<TopicPartition, int> FindOwners(
        List<GroupMember> members,
        TopicSubscribers subscribers,
        IReadOnlyDictionary<string, int> partitions
    )
    {
        const int none = -1;
        Dictionary<TopicPartition, (int Member, int Generation)> claims = [];
        for (int i = 0; i < members.Count; i++)
        {
            int generation = members[i].Generation;
            foreach (TopicPartition partition in members[i].Owned)
            {
                if (partition.Partition >= partitions.GetValueOrDefault(partition.Topic) || !subscribers.Contains(partition.Topic, i))
                    continue;
                bool isClaimed = claims.TryGetValue(partition, out (int Member, int Generation) other);
                if (!isClaimed || generation > other.Generation)
                    claims[partition] = (i, generation);
                else if (generation == other.Generation)
                    claims[partition] = (none, generation);
            }
        }

        return claims
            .Where(static claim => claim.Value.Member != none)
            .ToDictionary(static claim => claim.Key, static claim => claim.Value.Member);
    }

    // Topics with few subscribers come first: their partitions leave less choice.
    private static IEnumerable<TopicPartition> FindUnowned(
        IReadOnlyDictionary<string, int> partitions,
        TopicSubscribers subscribers,
        Dictionary<TopicPartition, int> owners
    ) =>
        from topic in partitions
            .Select(topic => (topic.Key, topic.Value, Subscribers: subscribers.Of(topic.Key).Count))
            .OrderBy(static topic => topic.Subscribers)
            .ThenBy(static topic => topic.Key, StringComparer.Ordinal)
        where topic.Subscribers > 0
        from number in Enumerable.Range(0, topic.Value)
        let partition = new TopicPartition(topic.Key, number)
        where !owners.ContainsKey(partition)
        select partition;
}
