using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Raft;

namespace Moldau.Broker.Quorum.Messages;

/// <summary>Converts requests for votes and their responses between the raft core and the wire protocol (Vote, key 52).</summary>
internal static class VoteMessages
{
    public static VoteRequest Write(RaftVoteRequest vote, string? clusterId)
    {
        var partition = new VoteRequest.PartitionData
        {
            PartitionIndex = RaftNode.Partition.Partition,
            ReplicaEpoch = vote.Epoch,
            ReplicaId = vote.Candidate.Id,
            ReplicaDirectoryId = vote.Candidate.DirectoryId,
            VoterDirectoryId = vote.Voter?.DirectoryId ?? Uuid.Zero,
            LastOffsetEpoch = vote.LogEnd.Epoch,
            LastOffset = vote.LogEnd.Offset,
            PreVote = vote.PreVote,
        };
        return new VoteRequest
        {
            ClusterId = clusterId,
            VoterId = vote.Voter?.Id ?? -1,
            Topics = [new() { TopicName = RaftNode.Partition.Topic, Partitions = [partition] }],
        };
    }

    /// <summary>Returns the content of a request; null if it is not for the metadata log alone.</summary>
    public static RaftVoteRequest? Read(VoteRequest request)
    {
        if (
            request.Topics is not [{ Partitions: [var partition] } topic]
            || !MetadataPartition.Is(topic.TopicName, partition.PartitionIndex)
        )
            return null;
        return new RaftVoteRequest(
            request.VoterId < 0 ? null : new ReplicaKey(request.VoterId, partition.VoterDirectoryId),
            new ReplicaKey(partition.ReplicaId, partition.ReplicaDirectoryId),
            partition.ReplicaEpoch,
            new OffsetAndEpoch(partition.LastOffset, partition.LastOffsetEpoch),
            partition.PreVote
        );
    }

    /// <summary>Fills a response for a request of the given version that has arrived at a listener.</summary>
    public static void Write(RaftVoteResponse vote, VoteResponse response, short version, string listener)
    {
        var partition = new VoteResponse.PartitionData
        {
            PartitionIndex = RaftNode.Partition.Partition,
            ErrorCode = (short)vote.Error,
            LeaderId = vote.LeaderId,
            LeaderEpoch = vote.Epoch,
            VoteGranted = vote.Granted,
        };
        response.Topics = [new() { TopicName = RaftNode.Partition.Topic, Partitions = [partition] }];
        if (version >= 1 && MetadataPartition.LeaderEndpoint(vote, listener) is { } leader)
        {
            VoteResponse.NodeEndpoint node = response.NodeEndpoints.Add();
            (node.NodeId, node.Host, node.Port) = (vote.LeaderId, leader.Host, (ushort)leader.Port);
        }
    }

    /// <summary>Returns the content of a response; null if the whole request has failed.</summary>
    public static RaftVoteResponse? Read(VoteResponse response, string listener)
    {
        if (response.ErrorCode != 0 || response.Topics is not [{ Partitions: [var partition] }])
            return null;
        var nodes = response.NodeEndpoints.Select(static node => (node.NodeId, node.Host, (int)node.Port));
        return new RaftVoteResponse((ErrorCode)partition.ErrorCode, partition.LeaderId, partition.LeaderEpoch, partition.VoteGranted)
        {
            LeaderEndpoints = MetadataPartition.EndpointsOf(partition.LeaderId, nodes, listener),
        };
    }
}
