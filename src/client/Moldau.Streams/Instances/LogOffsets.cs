using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Protocol;

namespace Moldau.Streams.Instances;

/// <summary>Looks up offsets of partitions, all or none.</summary>
internal static class LogOffsets
{
    /// <exception cref="KafkaException">The offset of a partition is unknown.</exception>
    public static async Task<Dictionary<TopicPartition, long>> FindAsync(
        KafkaClient client,
        IReadOnlyCollection<TopicPartition> partitions,
        OffsetSpec spec,
        IsolationLevel isolation,
        CancellationToken cancellation
    )
    {
        if (partitions.Count == 0)
            return [];
        IReadOnlyList<ListedOffset> found = await client.Admin.Partitions.ListOffsetsAsync(partitions, spec, isolation, cancellation);
        foreach (ListedOffset offset in found.Where(static offset => offset.Error != ErrorCode.None))
            new ItemResult($"the offsets of {offset.Partition}", offset.Error, null).ThrowIfFailed();
        return found.ToDictionary(static offset => offset.Partition, static offset => offset.Offset);
    }
}
