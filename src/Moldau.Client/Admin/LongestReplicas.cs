using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Admin;

/// <summary>
/// Finds the replicas with which an unclean election loses the least, as KIP-966 ranks them: by the epoch of the last record, then by the
/// log end offset. The controller does not know the logs.
/// </summary>
internal sealed class LongestReplicas(AdminRequests requests, TopicAdmin topics)
{
    /// <summary>
    /// Returns those of the partitions without a leader. A partition has none if one of its online replicas does not tell, as on Apache
    /// Kafka, or the user may not describe it.
    /// </summary>
    /// <param name="partitions">The partitions; null for all.</param>
    /// <param name="cancellation">Stops waiting.</param>
    public async Task<List<(TopicPartition Partition, int Broker)>> FindAsync(
        IReadOnlyCollection<TopicPartition>? partitions,
        CancellationToken cancellation
    )
    {
        HashSet<TopicPartition>? wanted = partitions?.ToHashSet();
        IEnumerable<IGrouping<int, TopicPartition>> hosted =
            from topic in await topics.ListAsync(cancellation)
            from each in topic.Partitions
            let name = new TopicPartition(topic.Name, each.Number)
            let online = each.Replicas.Except(each.Offline).ToList()
            where each.LeaderId < 0 && online.Count > 1 && wanted?.Contains(name) != false
            from broker in online
            group name by broker;
        Replica[][] answers = await Task.WhenAll(hosted.Select(each => AskAsync(each.Key, [.. each], cancellation)));
        return
        [
            .. from replicas in answers.SelectMany(static each => each).GroupBy(static each => each.Partition)
            where replicas.All(static each => each.End is not null)
            let longest = replicas.Max(static each => each.End)
            from replica in replicas
            where replica.End == longest
            select (replica.Partition, replica.Broker),
        ];
    }

    private async Task<Replica[]> AskAsync(int broker, TopicPartition[] partitions, CancellationToken cancellation)
    {
        Dictionary<TopicPartition, (int, long)?> ends = [];
        try
        {
            ListOffsetsResponse response = await OffsetLookup.AskLogEndsAsync(requests, broker, partitions, cancellation);
            foreach (ListOffsetsResponse.ListOffsetsTopicResponse topic in response.Topics)
            foreach (ListOffsetsResponse.ListOffsetsPartitionResponse each in topic.Partitions)
            {
                if (OwnTags.ListOffsets.LastEpoch.Int32In(each.UnknownTags) is { } epoch)
                    ends[new TopicPartition(topic.Name, each.PartitionIndex)] = (epoch, each.Offset);
            }
        }
        catch (KafkaException)
        {
            // It may have gone down. The election must not depend on it.
        }

        return [.. partitions.Select(partition => new Replica(partition, broker, ends.GetValueOrDefault(partition)))];
    }

    private sealed record Replica(TopicPartition Partition, int Broker, (int Epoch, long Offset)? End);
}
