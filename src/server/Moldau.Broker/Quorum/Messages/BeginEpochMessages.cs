using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Raft;

namespace Moldau.Broker.Quorum.Messages;

/// <summary>
/// Converts announcements of a new leader and their responses between the raft core and the wire protocol (BeginQuorumEpoch, key 53).
/// </summary>
internal static class BeginEpochMessages
{
    public static BeginQuorumEpochRequest Write(RaftBeginEpochRequest begin, string? clusterId)
    {
        var partition = new BeginQuorumEpochRequest.PartitionData
        {
            PartitionIndex = RaftNode.Partition.Partition,
            VoterDirectoryId = begin.Voter?.DirectoryId ?? Uuid.Zero,
            LeaderId = begin.LeaderId,
            LeaderEpoch = begin.Epoch,
        };
        return new BeginQuorumEpochRequest
        {
            ClusterId = clusterId,
            VoterId = begin.Voter?.Id ?? -1,
            Topics = [new() { TopicName = RaftNode.Partition.Topic, Partitions = [partition] }],
            LeaderEndpoints =
            [
                .. begin.LeaderEndpoints.Select(endpoint => new BeginQuorumEpochRequest.LeaderEndpoint
                {
                    Name = endpoint.Listener,
                    Host = endpoint.Host,
                    Port = (ushort)endpoint.Port,
                }),
            ],
        };
    }

    /// <summary>Returns the content of a request; null if it is not for the metadata log alone.</summary>
    public static RaftBeginEpochRequest? Read(BeginQuorumEpochRequest request)
    {
        if (
            request.Topics is not [{ Partitions: [var partition] } topic]
            || !MetadataPartition.Is(topic.TopicName, partition.PartitionIndex)
        )
            return null;
        return new RaftBeginEpochRequest(
            request.VoterId < 0 ? null : new ReplicaKey(request.VoterId, partition.VoterDirectoryId),
            partition.LeaderId,
            partition.LeaderEpoch,
            [.. request.LeaderEndpoints.Select(endpoint => new VoterEndpoint(endpoint.Name, endpoint.Host, endpoint.Port))]
        );
    }

    /// <summary>Fills a response for a request of the given version that has arrived at a listener.</summary>
    public static void Write(RaftBeginEpochResponse begin, BeginQuorumEpochResponse response, short version, string listener)
    {
        var partition = new BeginQuorumEpochResponse.PartitionData
        {
            PartitionIndex = RaftNode.Partition.Partition,
            ErrorCode = (short)begin.Error,
            LeaderId = begin.LeaderId,
            LeaderEpoch = begin.Epoch,
        };
        response.Topics = [new() { TopicName = RaftNode.Partition.Topic, Partitions = [partition] }];
        if (version >= 1 && MetadataPartition.LeaderEndpoint(begin, listener) is { } leader)
        {
            BeginQuorumEpochResponse.NodeEndpoint node = response.NodeEndpoints.Add();
            (node.NodeId, node.Host, node.Port) = (begin.LeaderId, leader.Host, (ushort)leader.Port);
        }
    }

    /// <summary>Returns the content of a response; null if the whole request has failed.</summary>
    public static RaftBeginEpochResponse? Read(BeginQuorumEpochResponse response, string listener)
    {
        if (response.ErrorCode != 0 || response.Topics is not [{ Partitions: [var partition] }])
            return null;
        var nodes = response.NodeEndpoints.Select(static node => (node.NodeId, node.Host, (int)node.Port));
        return new RaftBeginEpochResponse((ErrorCode)partition.ErrorCode, partition.LeaderId, partition.LeaderEpoch)
        {
            LeaderEndpoints = MetadataPartition.EndpointsOf(partition.LeaderId, nodes, listener),
        };
    }
}
