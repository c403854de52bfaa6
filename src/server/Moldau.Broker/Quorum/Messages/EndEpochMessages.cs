using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Raft;

namespace Moldau.Broker.Quorum.Messages;

/// <summary>
/// Converts announcements of a resignation and their responses between the raft core and the wire protocol (EndQuorumEpoch, key 54).
/// </summary>
internal static class EndEpochMessages
{
    // Version 0 has the ids of the preferred successors only, version 1 their keys: the encoder writes the field of its version. Like
    // Kafka, requests name no endpoints of the leader.
    public static EndQuorumEpochRequest Write(RaftEndEpochRequest end, string? clusterId)
    {
        var partition = new EndQuorumEpochRequest.PartitionData
        {
            PartitionIndex = RaftNode.Partition.Partition,
            LeaderId = end.LeaderId,
            LeaderEpoch = end.Epoch,
            PreferredSuccessors = [.. end.PreferredCandidates.Select(candidate => candidate.Id)],
            PreferredCandidates =
            [
                .. end.PreferredCandidates.Select(candidate => new EndQuorumEpochRequest.ReplicaInfo
                {
                    CandidateId = candidate.Id,
                    CandidateDirectoryId = candidate.DirectoryId,
                }),
            ],
        };
        return new EndQuorumEpochRequest
        {
            ClusterId = clusterId,
            Topics = [new() { TopicName = RaftNode.Partition.Topic, Partitions = [partition] }],
        };
    }

    /// <summary>Returns the content of a request; null if it is not for the metadata log alone.</summary>
    public static RaftEndEpochRequest? Read(EndQuorumEpochRequest request)
    {
        if (
            request.Topics is not [{ Partitions: [var partition] } topic]
            || !MetadataPartition.Is(topic.TopicName, partition.PartitionIndex)
        )
            return null;
        IEnumerable<ReplicaKey> candidates =
            partition.PreferredCandidates.Count > 0
                ? partition.PreferredCandidates.Select(candidate => new ReplicaKey(candidate.CandidateId, candidate.CandidateDirectoryId))
                : partition.PreferredSuccessors.Select(id => new ReplicaKey(id, Uuid.Zero));
        return new RaftEndEpochRequest(
            partition.LeaderId,
            partition.LeaderEpoch,
            [.. candidates],
            [.. request.LeaderEndpoints.Select(endpoint => new VoterEndpoint(endpoint.Name, endpoint.Host, endpoint.Port))]
        );
    }

    /// <summary>Fills a response for a request of the given version that has arrived at a listener.</summary>
    public static void Write(RaftEndEpochResponse end, EndQuorumEpochResponse response, short version, string listener)
    {
        var partition = new EndQuorumEpochResponse.PartitionData
        {
            PartitionIndex = RaftNode.Partition.Partition,
            ErrorCode = (short)end.Error,
            LeaderId = end.LeaderId,
            LeaderEpoch = end.Epoch,
        };
        response.Topics = [new() { TopicName = RaftNode.Partition.Topic, Partitions = [partition] }];
        if (version >= 1 && MetadataPartition.LeaderEndpoint(end, listener) is { } leader)
        {
            EndQuorumEpochResponse.NodeEndpoint node = response.NodeEndpoints.Add();
            (node.NodeId, node.Host, node.Port) = (end.LeaderId, leader.Host, (ushort)leader.Port);
        }
    }

    /// <summary>Returns the content of a response; null if the whole request has failed.</summary>
    public static RaftEndEpochResponse? Read(EndQuorumEpochResponse response, string listener)
    {
        if (response.ErrorCode != 0 || response.Topics is not [{ Partitions: [var partition] }])
            return null;
        var nodes = response.NodeEndpoints.Select(static node => (node.NodeId, node.Host, (int)node.Port));
        return new RaftEndEpochResponse((ErrorCode)partition.ErrorCode, partition.LeaderId, partition.LeaderEpoch)
        {
            LeaderEndpoints = MetadataPartition.EndpointsOf(partition.LeaderId, nodes, listener),
        };
    }
}
