using Moldau.Protocol;

namespace Moldau.Coordinators.Groups.Assignment;

/// <summary>Represents an assignment in the making, in which partitions may have several owners.</summary>
internal sealed class SharedAssignment(AssignedMember[] members)
{
    private readonly Dictionary<Uuid, List<int>>[] assignments = [.. members.Select(_ => new Dictionary<Uuid, List<int>>())];
    private readonly int[] loads = new int[members.Length];

    /// <summary>Distributes the partitions of topics that have the same subscribers.</summary>
    public void Distribute(IReadOnlyList<DraftTopic> topics)
    {
        (Uuid Topic, int Partition)[] partitions =
        [
            .. topics.SelectMany(topic => Enumerable.Range(0, topic.Owners.Length).Select(partition => (topic.Id, partition))),
        ];
        if (partitions.Length == 0)
            return;
        List<int> subscribers = topics[0].Subscribers;
        int ownersOfEach = (subscribers.Count + partitions.Length - 1) / partitions.Length;
        List<int>[] owners = FindOwners(topics, subscribers);
        int[] room = Quotas(owners, subscribers, ownersOfEach * partitions.Length);
        foreach (List<int> holders in owners)
        {
            List<int> kept = [];
            foreach (int member in holders.Where(member => room[member] > 0).Take(ownersOfEach))
            {
                kept.Add(member);
                room[member]--;
            }

            holders.Clear();
            holders.AddRange(kept);
        }

        Fill(owners, ownersOfEach, new Queue<int>(subscribers.Where(member => room[member] > 0)), room);
        foreach (((Uuid topic, int partition), List<int> holders) in partitions.Zip(owners))
        {
            foreach (int member in holders)
                Add(member, topic, partition);
        }
    }

    public IReadOnlyDictionary<string, IReadOnlyDictionary<Uuid, int[]>> ToAssignment() =>
        members
            .Zip(assignments)
            .ToDictionary(
                pair => pair.First.Id,
                pair => (IReadOnlyDictionary<Uuid, int[]>)pair.Second.ToDictionary(topic => topic.Key, topic => topic.Value.ToArray())
            );

    /// <summary>Returns the members that have each partition at present, topic by topic.</summary>
    private List<int>[] FindOwners(IReadOnlyList<DraftTopic> topics, List<int> subscribers)
    {
        List<int>[] owners = [.. Enumerable.Range(0, topics.Sum(topic => topic.Owners.Length)).Select(_ => new List<int>())];
        int start = 0;
        foreach (DraftTopic topic in topics)
        {
            foreach (int member in subscribers)
            {
                foreach (int partition in members[member].Current.GetValueOrDefault(topic.Id, []))
                {
                    if (partition < topic.Owners.Length)
                        owners[start + partition].Add(member);
                }
            }

            start += topic.Owners.Length;
        }

        return owners;
    }

    /// <summary>
    /// Returns how many partitions each member gets. If there is a remainder, members that have one more keep it; then those with the fewest
    /// partitions of other topics get one more.
    /// </summary>
    private int[] Quotas(List<int>[] owners, List<int> subscribers, int total)
    {
        int[] current = new int[members.Length];
        foreach (int member in owners.SelectMany(holders => holders))
            current[member]++;
        (int share, int remainder) = Math.DivRem(total, subscribers.Count);
        int[] quotas = new int[members.Length];
        foreach (int member in subscribers)
            quotas[member] = share;
        foreach (
            int member in subscribers.OrderByDescending(member => current[member] > share).ThenBy(member => loads[member]).Take(remainder)
        )
            quotas[member]++;
        return quotas;
    }

    /// <summary>
    /// Adds owners in turn. As in Kafka, a partition gets fewer owners if all members that have room have it already. It has at least one then.
    /// </summary>
    private static void Fill(List<int>[] owners, int ownersOfEach, Queue<int> takers, int[] room)
    {
        foreach (List<int> holders in owners)
        {
            for (int tries = takers.Count; tries > 0 && holders.Count < ownersOfEach; tries--)
            {
                int member = takers.Dequeue();
                if (!holders.Contains(member))
                {
                    holders.Add(member);
                    room[member]--;
                }

                if (room[member] > 0)
                    takers.Enqueue(member);
            }
        }
    }

    private void Add(int member, Uuid topic, int partition)
    {
        if (!assignments[member].TryGetValue(topic, out List<int>? partitions))
            assignments[member].Add(topic, partitions = []);
        partitions.Add(partition);
        loads[member]++;
    }
}
