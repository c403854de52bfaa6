using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Clusters;

/// <summary>Merges metadata responses into the last snapshot.</summary>
internal static class MetadataMerge
{
    /// <param name="last">The last snapshot.</param>
    /// <param name="responses">The responses. Later ones take precedence.</param>
    /// <param name="kept">The topics that exist although a response shows them as deleted, or another topic with that name.</param>
    public static ClusterSnapshot Merge(ClusterSnapshot last, List<MetadataResponse> responses, IReadOnlySet<string> kept)
    {
        MetadataResponse response = responses[^1];
        List<BrokerEndpoint> brokers = [];
        foreach (MetadataResponse.MetadataResponseBroker broker in response.Brokers)
            brokers.Add(new BrokerEndpoint(broker.NodeId, broker.Host, broker.Port, broker.Rack));
        // Topics that are missing in the responses are not in use any more.
        var topics = new Dictionary<string, TopicMetadata>(StringComparer.Ordinal);
        foreach (MetadataResponse.MetadataResponseTopic topic in responses.SelectMany(static each => each.Topics))
        {
            // The request was by topic id, and no topic has that id.
            if (topic.Name is null)
                continue;
            TopicMetadata? known = last.Topic(topic.Name);
            topics[topic.Name] = kept.Contains(topic.Name) && topic.TopicId != known!.Id ? known : Merge(known, topic);
        }

        // A broker that has just started may not know the other brokers yet. An empty list would disconnect the client from the cluster.
        return new ClusterSnapshot(response.ClusterId, response.ControllerId, brokers.Count > 0 ? brokers : last.Brokers, topics);
    }

    public static TopicMetadata Of(MetadataResponse.MetadataResponseTopic topic) => Merge(null, topic);

    private static TopicMetadata Merge(TopicMetadata? last, MetadataResponse.MetadataResponseTopic topic)
    {
        // The topic was deleted and created again: its leader epochs start again.
        if (last is not null && last.Id != topic.TopicId)
            last = null;
        List<PartitionMetadata> partitions = [];
        foreach (MetadataResponse.MetadataResponsePartition partition in topic.Partitions)
        {
            PartitionMetadata read = Read(partition);
            PartitionMetadata? known = last?.Partition(read.Number);
            // A broker with outdated metadata may name a former leader (KIP-320).
            bool isStale = known is not null && read.LeaderEpoch >= 0 && read.LeaderEpoch < known.LeaderEpoch;
            partitions.Add(isStale ? known! : read);
        }

        // The number of partitions never decreases: a broker with outdated metadata may not know the last ones. Keys would be assigned to
        // other partitions.
        if (topic.ErrorCode == 0 && topic.TopicId != Uuid.Zero && last is not null)
            partitions.AddRange(last.Partitions.Where(known => !partitions.Exists(each => each.Number == known.Number)));
        partitions.Sort(static (left, right) => left.Number.CompareTo(right.Number));
        return new TopicMetadata(topic.Name ?? "", topic.TopicId, (ErrorCode)topic.ErrorCode, IsInternal(topic), partitions);
    }

    /// <summary>
    /// Returns whether a topic is internal. Brokers do not mark that of tiered storage, because they write it as clients.
    /// </summary>
    public static bool IsInternal(MetadataResponse.MetadataResponseTopic topic) =>
        topic.IsInternal || topic.Name == "__remote_log_metadata";

    private static PartitionMetadata Read(MetadataResponse.MetadataResponsePartition partition) =>
        new(
            partition.PartitionIndex,
            (ErrorCode)partition.ErrorCode,
            partition.LeaderId,
            partition.LeaderEpoch,
            [.. partition.ReplicaNodes],
            [.. partition.IsrNodes],
            [.. partition.OfflineReplicas]
        );
}
