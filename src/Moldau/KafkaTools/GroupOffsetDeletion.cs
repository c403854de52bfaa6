using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Protocol;

namespace Moldau.KafkaTools;

/// <summary>Implements <c>kafka-consumer-groups --delete-offsets</c>.</summary>
internal static class GroupOffsetDeletion
{
    public static async Task RunAsync(ToolCluster cluster, string group, string[] topics)
    {
        Dictionary<TopicPartition, JavaException?> results = [];
        HashSet<TopicPartition> partitions = [];
        foreach (string topic in topics)
        {
            try
            {
                partitions.UnionWith(await GroupPartitions.ResolveAsync(cluster, topic));
            }
            catch (JavaException e) when (!e.IsAboutArguments)
            {
                results[new(topic, -1)] = e;
            }
        }

        if (await DeleteAsync(cluster, group, partitions, results) is { } error)
            ConsumerGroupsTool.PrintError(error);
        else
            Console.WriteLine($"Request succeeded for deleting offsets from group {group}.");
        var table = new ToolTable<TopicPartition>([
            .. results.Keys.OrderBy(static each => $"{each.Topic}{each.Partition}", StringComparer.Ordinal),
        ]);
        table.Growing("TOPIC", 15, static each => each.Topic);
        table.Fixed("PARTITION", 10, static each => each.Partition < 0 ? null : each.Partition);
        table.Fixed("STATUS", 15, each => results[each] is { } failure ? $"Error: {failure.Text}" : "Successful");
        Console.WriteLine();
        table.Print();
    }

    /// <summary>Deletes the offsets and adds the result of each partition. Returns the summary of the errors, if any.</summary>
    private static async Task<string?> DeleteAsync(
        ToolCluster cluster,
        string group,
        HashSet<TopicPartition> partitions,
        Dictionary<TopicPartition, JavaException?> results
    )
    {
        try
        {
            IReadOnlyList<CommittedOffset> deleted = await cluster.Admin.Groups.DeleteOffsetsAsync(group, partitions);
            foreach (CommittedOffset each in deleted)
                results[each.Partition] = each.Error == ErrorCode.None ? null : JavaException.Of(each.Error);
            return deleted.All(static each => each.Error == ErrorCode.None)
                ? null
                : "Encountered some partition-level error, see the follow-up details.";
        }
        catch (KafkaException e)
        {
            var failure = JavaException.Of(e);
            foreach (TopicPartition partition in partitions)
                results[partition] = failure;
            return failure.Message;
        }
    }
}
