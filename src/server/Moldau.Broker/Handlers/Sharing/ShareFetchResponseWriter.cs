using Moldau.Broker.Insight;
using Moldau.Broker.Partitions;
using Moldau.Broker.Publishing;
using Moldau.Broker.Sharing;
using Moldau.Coordinators.Sharing;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Handlers;

/// <summary>Writes the results of a ShareFetch into its response.</summary>
internal sealed class ShareFetchResponseWriter(PartitionFinder partitions, MetadataCache metadata)
{
    /// <summary>Adds the result of a fetch, and that of the acknowledgements for the same partition.</summary>
    public void Add(ShareFetchResponse response, string listener, Uuid topicId, int partition, in ShareRead read, ErrorCode acknowledgement)
    {
        if (response.Responses.Count == 0 || response.Responses[^1].TopicId != topicId)
            response.Responses.Add().TopicId = topicId;
        ShareFetchResponse.PartitionData data = response.Responses[^1].Partitions.Add();
        data.PartitionIndex = partition;
        data.ErrorCode = (short)(IsExpected(read.Error) ? read.Error : ErrorCode.UnknownServerError);
        data.ErrorMessage = ShareErrors.OfFetch(read.Error);
        (data.AcknowledgeErrorCode, data.AcknowledgeErrorMessage) = (
            (short)acknowledgement,
            ShareErrors.OfAcknowledgement(acknowledgement)
        );
        data.Records = read.Records;
        foreach (AcquiredRecords acquired in read.Acquired)
        {
            var entry = data.AcquiredRecords.Add();
            (entry.FirstOffset, entry.LastOffset, entry.DeliveryCount) = (acquired.First, acquired.Last, acquired.Deliveries);
        }

        if (read.Error is ErrorCode.NotLeaderOrFollower or ErrorCode.FencedLeaderEpoch)
            AddLeader(response, listener, topicId, data);
    }

    /// <summary>Counts the records of a response for their partition and client.</summary>
    public void Count(Uuid topicId, int partition, in ShareRead read, ConnectionUsage? usage)
    {
        if (read.Records.Length == 0 || partitions.Find(topicId, partition, out IPartition? hosted) != ErrorCode.None)
            return;
        hosted!.Traffic.Fetched(read.Records.Length, isFollower: false, read.Error);
        usage?.Fetched(hosted.Name.Topic, read.Records.Length);
    }

    // The client of Apache Kafka fails with an exception if a partition has another error.
    private static bool IsExpected(ErrorCode error) =>
        error
            is ErrorCode.None
                or ErrorCode.NotLeaderOrFollower
                or ErrorCode.FencedLeaderEpoch
                or ErrorCode.KafkaStorageError
                or ErrorCode.UnknownTopicOrPartition
                or ErrorCode.UnknownTopicId
                or ErrorCode.TopicAuthorizationFailed
                or ErrorCode.CorruptMessage;

    // Saves the client a request for metadata (KIP-951).
    private void AddLeader(ShareFetchResponse response, string listener, Uuid topicId, ShareFetchResponse.PartitionData data)
    {
        (BrokerId leader, LeaderEpoch epoch) = partitions.LeaderOf(topicId, data.PartitionIndex);
        (data.CurrentLeader.LeaderId, data.CurrentLeader.LeaderEpoch) = (leader, epoch);
        if (response.NodeEndpoints.Any(known => known.NodeId == leader) || metadata.Reach(leader, listener) is not { } endpoint)
            return;
        ShareFetchResponse.NodeEndpoint node = response.NodeEndpoints.Add();
        (node.NodeId, node.Host, node.Port) = (leader, endpoint.Host, endpoint.Port);
        node.Rack = metadata.Image.Cluster.Broker(leader)?.Rack;
    }
}
