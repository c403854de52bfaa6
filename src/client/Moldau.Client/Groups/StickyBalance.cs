using Moldau.Protocol;

namespace Moldau.Client.Groups;

/// <summary>
/// Represents the members' shares of partitions, which are balanced by moving single partitions to members that have at least two fewer.
/// </summary>
internal sealed class StickyBalance(int members, TopicSubscribers subscribers)
{
    private readonly List<TopicPartition>[] shares = [.. Enumerable.Range(0, members).Select(static _ => new List<TopicPartition>())];
    private readonly Dictionary<string, int> leastLoaded = new(StringComparer.Ordinal);

    public List<TopicPartition> ShareOf(int member) => shares[member];

    public void Give(TopicPartition partition, int member) => shares[member].Add(partition);

    public void GiveToLeastLoaded(TopicPartition partition) => Give(partition, LeastLoaded(partition.Topic));

    /// <summary>
    /// Moves partitions until no move makes two members more even. Each move reduces the sum of the squared loads, so the loop ends.
    /// </summary>
    public void Balance()
    {
        while (MoveOne()) { }
    }

    private bool MoveOne()
    {
        // The loads do not change before the move.
        leastLoaded.Clear();
        foreach (List<TopicPartition> share in shares.OrderByDescending(static share => share.Count))
        {
            // New partitions are at the end: a member keeps those that it had before.
            for (int i = share.Count - 1; i >= 0; i--)
            {
                string topic = share[i].Topic;
                if (!leastLoaded.TryGetValue(topic, out int target))
                    leastLoaded[topic] = target = LeastLoaded(topic);
                if (shares[target].Count + 1 >= share.Count)
                    continue;
                Give(share[i], target);
                share.RemoveAt(i);
                return true;
            }
        }

        return false;
    }

    private int LeastLoaded(string topic)
    {
        int least = -1;
        foreach (int member in subscribers.Of(topic))
        {
            if (least < 0 || shares[member].Count < shares[least].Count)
                least = member;
        }

        return least;
    }
}
