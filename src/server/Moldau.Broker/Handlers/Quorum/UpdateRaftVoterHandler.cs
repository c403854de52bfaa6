using Moldau.Broker.Quorum;
using Moldau.Broker.Requests;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Handlers;

/// <summary>UpdateRaftVoter (key 82, v0): updates the endpoints and versions of a voter (KIP-853).</summary>
/// <remarks>
/// Errors: VOTER_NOT_FOUND, INVALID_REQUEST, FENCED_LEADER_EPOCH, UNKNOWN_LEADER_EPOCH, INCONSISTENT_CLUSTER_ID, NOT_LEADER_OR_FOLLOWER.
/// </remarks>
internal sealed class UpdateRaftVoterHandler(VoterChangeForwarder voters)
    : ApiHandler<UpdateRaftVoterRequest, UpdateRaftVoterResponse>(ApiKey.UpdateRaftVoter, 0, 0, ListenerKind.Controller)
{
    protected internal override async ValueTask HandleAsync(Context context) =>
        await voters.UpdateAsync(context.Request, context.Response, context.Connection.Listener.Name);
}
