using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Formats;
using Moldau.Protocol;

namespace Moldau.Operations.Clusters;

/// <summary>Builds the tables about a topic.</summary>
internal static class TopicTables
{
    /// <summary>Returns the table of the partitions of a topic.</summary>
    /// <param name="session">The cluster.</param>
    /// <param name="topic">The topic.</param>
    /// <param name="silent">The leaders that have not answered. They are not asked, and further ones are added.</param>
    /// <param name="warn">Is told why offsets are missing.</param>
    public static async Task<Listing> PartitionsAsync(IClusterAccess session, TopicMetadata topic, HashSet<int> silent, Action<string> warn)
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
        Dictionary<int, long> begins = await OffsetsAsync(session, topic, OffsetSpec.Earliest, silent),
            ends = await OffsetsAsync(session, topic, OffsetSpec.Latest, silent);
        foreach (var led in topic.Partitions.Where(each => !ends.ContainsKey(each.Number)).GroupBy(static each => each.LeaderId))
        {
            string partitions = Phrases.Partitions(led.Select(each => new TopicPartition(topic.Name, each.Number)));
            if (silent.Contains(led.Key))
                warn(
                    $"the offsets of {partitions} are unknown: their leader, broker {led.Key}, does not answer. See 'moldau cluster status'"
                );
        }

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

    private static async Task<Dictionary<int, long>> OffsetsAsync(
        IClusterAccess session,
        TopicMetadata topic,
        OffsetSpec spec,
        HashSet<int> silent
    )
    {
        ILookup<int, PartitionMetadata> byLeader = topic
            .Partitions.Where(each => each.LeaderId >= 0 && !silent.Contains(each.LeaderId))
            .ToLookup(static each => each.LeaderId);
        Dictionary<int, ListedOffset> listed = (
            await session.Admin.Partitions.ListOffsetsAsync(
                byLeader.SelectMany(static led => led, (_, each) => new TopicPartition(topic.Name, each.Number)),
                spec,
                cancellation: session.Cancellation
            )
        ).ToDictionary(static each => each.Partition.Partition);
        silent.UnionWith(
            from led in byLeader
            where led.All(each => listed[each.Number].Error is ErrorCode.NetworkException or ErrorCode.RequestTimedOut)
            select led.Key
        );
        return listed
            .Where(static each => each.Value.Error == ErrorCode.None)
            .ToDictionary(static each => each.Key, static each => each.Value.Offset);
    }
}
