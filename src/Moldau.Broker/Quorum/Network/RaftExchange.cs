using Moldau.Broker.Peers;
using Moldau.Broker.Quorum.Messages;
using Moldau.Client.Connections;
using Moldau.Protocol;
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
    public static async Task<RaftResponse?> RunAsync(KafkaConnection connection, RaftRequest request, string? clusterId, string listener)
    {
        switch (request)
        {
            case RaftVoteRequest vote:
                var voted = await connection.SendAsync(VoteMessages.Write(vote, clusterId));
                return Accept(voted.ErrorCode) ? VoteMessages.Read(voted, listener) : null;
            case RaftBeginEpochRequest begin:
                var begun = await connection.SendAsync(BeginEpochMessages.Write(begin, clusterId));
                return Accept(begun.ErrorCode) ? BeginEpochMessages.Read(begun, listener) : null;
            case RaftEndEpochRequest end:
                var ended = await connection.SendAsync(EndEpochMessages.Write(end, clusterId));
                return Accept(ended.ErrorCode) ? EndEpochMessages.Read(ended, listener) : null;
            case RaftFetchRequest fetch:
                var fetched = await connection.SendAsync(FetchMessages.Write(fetch, clusterId));
                return Accept(fetched.ErrorCode) ? FetchMessages.Read(fetched, listener) : null;
            case RaftFetchSnapshotRequest fetch:
                var part = await connection.SendAsync(FetchSnapshotMessages.Write(fetch, clusterId));
                return Accept(part.ErrorCode) ? FetchSnapshotMessages.Read(part, listener) : null;
            case RaftAddVoterRequest add:
                return VoterChangeMessages.Read(await connection.SendAsync(VoterChangeMessages.Write(add, clusterId)));
            case RaftRemoveVoterRequest remove:
                return VoterChangeMessages.Read(await connection.SendAsync(VoterChangeMessages.Write(remove, clusterId)));
            case RaftUpdateVoterRequest update:
                return VoterChangeMessages.Read(await connection.SendAsync(VoterChangeMessages.Write(update, clusterId)), update, listener);
            case RaftVersionsRequest:
                return VoterChangeMessages.Read(
                    await connection.SendAsync(
                        VoterChangeMessages.AskVersions(),
                        version: connection.VersionOf(ApiKey.ApiVersions, VoterChangeMessages.HighestApiVersions)
                    )
                );
            default:
                throw new InvariantViolationException($"unknown request type {request.GetType().Name}");
        }
    }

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

    private static bool Accept(short error) => error == 0 ? true : throw new RequestRefusedException((ErrorCode)error);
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
    /// <summary>Gets the error.</summary>
    public ErrorCode Error { get; } = error;
}
