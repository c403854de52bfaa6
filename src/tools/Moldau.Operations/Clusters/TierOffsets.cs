using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Protocol;

namespace Moldau.Operations.Clusters;

/// <summary>Looks up the offsets of tiered partitions, which are an addition to what a command or page shows.</summary>
internal static class TierOffsets
{
    /// <summary>Returns the offsets that are known within a time. Brokers before Apache Kafka 3.9 do not tell all of them.</summary>
    public static async Task<Dictionary<TopicPartition, long>> ListAsync(
        IClusterAccess cluster,
        IEnumerable<TopicPartition> partitions,
        OffsetSpec spec,
        TimeSpan time
    )
    {
        try
        {
            return (await cluster.Admin.Partitions.ListOffsetsWithinAsync(partitions, spec, time, cluster.Cancellation))
                .Where(static each => each is { Error: ErrorCode.None, Offset: >= 0 })
                .ToDictionary(static each => each.Partition, static each => each.Offset);
        }
        catch (KafkaException)
        {
            return [];
        }
    }

    /// <summary>Returns the first local offsets of those partitions whose earlier records are only in the object store.</summary>
    public static async Task<Dictionary<TopicPartition, long>> FindColdAsync(
        IClusterAccess cluster,
        IReadOnlyCollection<TopicPartition> partitions,
        TimeSpan time
    )
    {
        Dictionary<TopicPartition, long> local = await ListAsync(cluster, partitions, OffsetSpec.EarliestLocal, time);
        // Afterwards, so that retention between the two look-ups does not make a partition look tiered.
        Dictionary<TopicPartition, long> starts = await ListAsync(
            cluster,
            local.Keys.Where(id => local[id] > 0),
            OffsetSpec.Earliest,
            time
        );
        return local.Where(each => each.Value > starts.GetValueOrDefault(each.Key, each.Value)).ToDictionary();
    }
}
