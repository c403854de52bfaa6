using Moldau.Protocol;

namespace Moldau.Broker.Partitions;

/// <summary>
/// Keeps the counts of partitions that have left the node, so that the sums for their topic and for the node never fall: a collector would
/// take that for a restart and count everything again. Thread-safe.
/// </summary>
internal sealed class TrafficTotals
{
    private readonly Lock gate = new();
    private readonly Dictionary<Uuid, long[]> departed = [];
    private readonly long[] forgotten = new long[PartitionTraffic.Kinds];

    /// <summary>Removes a partition from a table, and keeps its counts.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="isLast">Whether no other partition of the topic is on the node. The topic then has no series any more.</param>
    /// <param name="remove">Removes the partition. No sum is read meanwhile.</param>
    public void Leave(HostedPartition partition, bool isLast, Action remove)
    {
        lock (gate)
        {
            remove();
            long[] sums = forgotten;
            if (!isLast && !departed.TryGetValue(partition.TopicId, out sums!))
                departed.Add(partition.TopicId, sums = new long[PartitionTraffic.Kinds]);
            partition.Traffic.AddTo(sums);
            if (isLast && departed.Remove(partition.TopicId, out long[]? earlier))
                Add(earlier, forgotten);
        }
    }

    /// <summary>Returns the sums of each topic on the node, in the order of the partitions, and those of the node.</summary>
    /// <param name="partitions">The partitions, ordered by topic.</param>
    public (IReadOnlyList<(string Topic, long[] Sums)> Topics, long[] Node) Sum(IEnumerable<HostedPartition> partitions)
    {
        List<(string, long[])> topics = [];
        lock (gate)
        {
            long[] node = [.. forgotten];
            foreach (var topic in partitions.GroupBy(static each => (Name: each.Name.Topic, Id: each.TopicId)))
            {
                long[] sums = departed.TryGetValue(topic.Key.Id, out long[]? earlier) ? [.. earlier] : new long[PartitionTraffic.Kinds];
                foreach (HostedPartition partition in topic)
                    partition.Traffic.AddTo(sums);
                topics.Add((topic.Key.Name, sums));
                Add(sums, node);
            }

            return (topics, node);
        }
    }

    private static void Add(long[] counts, long[] sums)
    {
        for (int i = 0; i < sums.Length; i++)
            sums[i] += counts[i];
    }
}
