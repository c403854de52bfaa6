using Moldau.Broker.Quorum;
using Moldau.Broker.Quorum.Messages;
using Moldau.Broker.Requests;
using Moldau.Protocol.Messages;
using Moldau.Raft;

namespace Moldau.Broker.Handlers;

/// <summary>Lists the handlers of the APIs that the replicas of the metadata log call on each other.</summary>
internal static class QuorumHandlerList
{
    public static IEnumerable<ApiHandler> Create(RaftNode raft) =>
        [
            // v1 has directory ids (KIP-853), v2 pre-votes (KIP-996).
            new QuorumHandler<VoteRequest, VoteResponse, RaftVoteResponse>(
                raft,
                0,
                2,
                static request => request.ClusterId,
                VoteMessages.Read,
                VoteMessages.Write
            ),
            new QuorumHandler<BeginQuorumEpochRequest, BeginQuorumEpochResponse, RaftBeginEpochResponse>(
                raft,
                0,
                1,
                static request => request.ClusterId,
                BeginEpochMessages.Read,
                BeginEpochMessages.Write
            ),
            new QuorumHandler<EndQuorumEpochRequest, EndQuorumEpochResponse, RaftEndEpochResponse>(
                raft,
                0,
                1,
                static request => request.ClusterId,
                EndEpochMessages.Read,
                EndEpochMessages.Write
            ),
            new QuorumHandler<FetchSnapshotRequest, FetchSnapshotResponse, RaftFetchSnapshotResponse>(
                raft,
                0,
                1,
                static request => request.ClusterId,
                FetchSnapshotMessages.Read,
                FetchSnapshotMessages.Write
            ),
        ];

    /// <summary>Returns the handler of Fetch on a node without partitions, which serves the metadata log only.</summary>
    public static QuorumHandler<FetchRequest, FetchResponse, RaftFetchResponse> CreateFetch(RaftNode raft) =>
        new(raft, 4, 18, static request => request.ClusterId, FetchMessages.Read, FetchMessages.Write);
}
