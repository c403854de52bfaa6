using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations;
using Moldau.Protocol;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Represents the partitions of a topic with the bounds of their logs.</summary>
internal sealed class TopicPartitionTable(TopicMetadata topic, Dictionary<int, long> begins, Dictionary<int, long> ends)
{
    /// <summary>Gets the number of offsets between the bounds of all partitions; null if those of one are unknown.</summary>
    public long? Records => topic.Partitions.Aggregate((long?)0, (sum, partition) => sum + RecordsOf(partition.Number));

    /// <summary>Looks up the bounds. Those of partitions that do not answer stay unknown.</summary>
    public static async Task<TopicPartitionTable> ReadAsync(IClusterAccess cluster, TopicMetadata topic)
    {
        TopicPartition[] led =
        [
            .. topic.Partitions.Where(static each => each.LeaderId >= 0).Select(each => new TopicPartition(topic.Name, each.Number)),
        ];
        Dictionary<int, long>[] bounds = await Task.WhenAll(ReadAsync(OffsetSpec.Earliest), ReadAsync(OffsetSpec.Latest));
        return new TopicPartitionTable(topic, bounds[0], bounds[1]);

        async Task<Dictionary<int, long>> ReadAsync(OffsetSpec spec) =>
            (await cluster.Admin.Partitions.ListOffsetsAsync(led, spec, cancellation: cluster.Cancellation))
                .Where(static each => each.Error == ErrorCode.None)
                .ToDictionary(static each => each.Partition.Partition, static each => each.Offset);
    }

    /// <summary>Writes the table.</summary>
    public void Write(Html html, TopicHealth health)
    {
        var table = new Table(
            new("Partition", "partition", true),
            new("Health", "health"),
            new("Leader", "leader", true),
            new("Epoch", "leaderEpoch", true),
            new("Replicas", "replicas"),
            new("In sync", "isr"),
            new("Start offset", "begin", true),
            new("End offset", "end", true),
            new("Records", "records", true)
        );
        foreach (PartitionMetadata partition in topic.Partitions)
        {
            table.Add(
                Cell.Id(partition.Number) with
                {
                    Link = $"records?topic={Uri.EscapeDataString(topic.Name)}&partition={partition.Number}",
                },
                health.CellOf(partition),
                Cell.Broker(partition.LeaderId),
                Cell.Id(partition.LeaderEpoch),
                Cell.Of(string.Join(", ", partition.Replicas)),
                Cell.Of(string.Join(", ", partition.Isr)),
                Cell.Id(Find(begins, partition.Number)),
                Cell.Id(Find(ends, partition.Number)),
                Cell.Count(RecordsOf(partition.Number))
            );
        }

        table.Write(html, "The topic has no partitions.");
    }

    private long? RecordsOf(int partition) => Find(ends, partition) - Find(begins, partition) is { } count ? Math.Max(0, count) : null;

    private static long? Find(Dictionary<int, long> offsets, int partition) =>
        offsets.TryGetValue(partition, out long offset) ? offset : null;
}
