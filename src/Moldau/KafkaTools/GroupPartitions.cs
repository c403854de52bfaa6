using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Protocol;

namespace Moldau.KafkaTools;

/// <summary>Looks up partitions and their offsets for <c>kafka-consumer-groups</c>.</summary>
internal static class GroupPartitions
{
    /// <summary>Returns the partitions of <c>topic</c> or <c>topic:0,1</c>. Only the first form is checked against the cluster.</summary>
    public static async Task<IEnumerable<TopicPartition>> ResolveAsync(ToolCluster cluster, string argument)
    {
        if (argument.Split(':', 2) is [var name, var numbers])
            return
            [
                .. JavaText
                    .TrimSplit(numbers.Split(','))
                    .Select(number => new TopicPartition(name, ToolLine.ParseNumber<int>(number, $"--topic {argument}"))),
            ];
        TopicMetadata topic = (await cluster.Admin.Topics.DescribeAsync([argument]))[0];
        JavaException.ThrowIfFailed(topic.Error);
        return topic.Partitions.Select(each => new TopicPartition(argument, each.Number));
    }

    /// <summary>Returns for each existing partition of some topics whether it has a leader.</summary>
    public static async Task<Dictionary<TopicPartition, bool>> LeadersAsync(ToolCluster cluster, IEnumerable<string> topics) =>
        (
            from topic in await cluster.Admin.Topics.DescribeAsync([.. topics.Distinct()])
            from each in topic.Partitions
            select (new TopicPartition(topic.Name, each.Number), each.LeaderId >= 0)
        ).ToDictionary();

    public static async Task<Dictionary<TopicPartition, CommittedOffset>> CommittedAsync(ToolCluster cluster, string group) =>
        (await cluster.Admin.Groups.OffsetsAsync(group)).Where(static each => each.Offset >= 0).ToDictionary(static each => each.Partition);

    public static async Task<Dictionary<TopicPartition, long>> OffsetsAsync(
        ToolCluster cluster,
        IEnumerable<TopicPartition> partitions,
        OffsetSpec spec
    )
    {
        IReadOnlyList<ListedOffset> found = await cluster.Admin.Partitions.ListOffsetsAsync(partitions.Distinct(), spec);
        foreach (ListedOffset each in found)
            each.ThrowIfFailed();
        return found.ToDictionary(static each => each.Partition, static each => each.Offset);
    }
}
