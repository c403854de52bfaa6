using Moldau.Broker.Peers;
using Moldau.Broker.Quorum.Messages;
using Moldau.Client.Connections;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Raft;

namespace Moldau.Broker.Quorum.Network;

/// <summary>Sends one request of the raft core to another replica in the format of the wire protocol.</summary>
internal static class RaftExchange
{
    /// <summary>Returns the response; null if it is not for the metadata log.</summary>
    /// <param name="connection">The connection to the replica.</param>
    /// <param name="request">The request.</param>
    /// <param name="clusterId">The cluster id.</param>
    /// <param name="listener">The name of the listener that the connection leads to. Endpoints in responses belong to it.</param>
    /// <exception cref="RequestRefusedException">The replica has refused the request as a whole.</exception>
    public static async Task<RaftResponse?> RunAsync(KafkaConnection connection, RaftRequest request, string? clusterId, string listener) =>
        request switch
        {
            RaftVoteRequest vote => VoteMessages.Read(Accepted(await connection.SendAsync(VoteMessages.Write(vote, clusterId))), listener),
            RaftBeginEpochRequest begin => BeginEpochMessages.Read(
                Accepted(await connection.SendAsync(BeginEpochMessages.Write(begin, clusterId))),
                listener
            ),
            RaftEndEpochRequest end => EndEpochMessages.Read(
                Accepted(await connection.SendAsync(EndEpochMessages.Write(end, clusterId))),
                listener
            ),
            RaftFetchRequest fetch => FetchMessages.Read(
                Accepted(await connection.SendAsync(FetchMessages.Write(fetch, clusterId))),
                listener
            ),
            RaftFetchSnapshotRequest fetch => FetchSnapshotMessages.Read(
                Accepted(await connection.SendAsync(FetchSnapshotMessages.Write(fetch, clusterId))),
                listener
            ),
            RaftAddVoterRequest add => VoterChangeMessages.Read(await connection.SendAsync(VoterChangeMessages.Write(add, clusterId))),
            RaftRemoveVoterRequest remove => VoterChangeMessages.Read(
                await connection.SendAsync(VoterChangeMessages.Write(remove, clusterId))
            ),
            RaftUpdateVoterRequest update => VoterChangeMessages.Read(
                await connection.SendAsync(VoterChangeMessages.Write(update, clusterId)),
                update,
                listener
            ),
            RaftVersionsRequest => VoterChangeMessages.Read(
                await connection.SendAsync(
                    VoterChangeMessages.AskVersions(),
                    version: connection.VersionOf(ApiKey.ApiVersions, VoterChangeMessages.HighestApiVersions)
                )
            ),
            RaftUpgradeRequest => throw new InvariantViolationException("a node asks only its own replica for an upgrade"),
        };

    /// <summary>Returns the response for a request that the replica does not support, if the core can continue without it.</summary>
    public static RaftResponse? Unsupported(RaftRequest request) =>
        request switch
        {
            RaftVoteRequest vote => new RaftVoteResponse(ErrorCode.UnsupportedVersion, ElectionState.NoLeader, vote.Epoch, false),
            RaftBeginEpochRequest begin => new RaftBeginEpochResponse(ErrorCode.UnsupportedVersion, ElectionState.NoLeader, begin.Epoch),
            RaftUpdateVoterRequest update => new RaftVoterChangeResponse(
                ErrorCode.UnsupportedVersion,
                ElectionState.NoLeader,
                update.Epoch,
                null
            ),
            _ => null,
        };

    private static T Accepted<T>(T response)
        where T : IResponse => response.ErrorCode == 0 ? response : throw new RequestRefusedException((ErrorCode)response.ErrorCode);
}

/// <summary>Thrown when another replica has refused a request as a whole.</summary>
internal sealed class RequestRefusedException(ErrorCode error)
    : Exception(
        error switch
        {
            ErrorCode.InconsistentClusterId => "it belongs to another cluster",
            ErrorCode.UnknownServerError => "it has refused a request with UNKNOWN_SERVER_ERROR. A controller with an authorizer does so "
                + "until the quorum has a leader, unless the user of this node is in its super.users; its log has the reason",
            _ => $"it has refused a request: {NodeRefusals.Explain(error)}",
        }
    )
{
    public ErrorCode Error { get; } = error;
}
