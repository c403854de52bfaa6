using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations.Formats;
using Moldau.Protocol;

namespace Moldau.Operations.Clusters;

/// <summary>Builds the tables about a topic.</summary>
internal static class TopicTables
{
    /// <summary>Returns the table of the partitions of a topic.</summary>
    public static async Task<Listing> PartitionsAsync(IClusterAccess session, TopicMetadata topic)
    {
        var listing = new Listing(
            new("Partition", "partition", true),
            new("Leader", "leader", true),
            new("Epoch", "leaderEpoch", true),
            new("Replicas", "replicas"),
            new("In sync", "isr"),
            new("Begin", "beginOffset", true),
            new("End", "endOffset", true)
        );
        TopicPartition[] all =
        [
            .. topic
                .Partitions.Where(static partition => partition.LeaderId >= 0)
                .Select(partition => new TopicPartition(topic.Name, partition.Number)),
        ];
        Dictionary<int, long> begins = await OffsetsAsync(session, all, OffsetSpec.Earliest),
            ends = await OffsetsAsync(session, all, OffsetSpec.Latest);
        foreach (PartitionMetadata partition in topic.Partitions)
        {
            listing.Add(
                partition.Number,
                partition.LeaderId,
                partition.LeaderEpoch,
                JsonArrays.Of(partition.Replicas),
                JsonArrays.Of(partition.Isr),
                begins.TryGetValue(partition.Number, out long begin) ? begin : null,
                ends.TryGetValue(partition.Number, out long end) ? end : null
            );
        }

        return listing;
    }

    private static async Task<Dictionary<int, long>> OffsetsAsync(IClusterAccess session, TopicPartition[] partitions, OffsetSpec spec) =>
        (await session.Admin.Partitions.ListOffsetsAsync(partitions, spec, cancellation: session.Cancellation))
            .Where(static each => each.Error == ErrorCode.None)
            .ToDictionary(static each => each.Partition.Partition, static each => each.Offset);
}
