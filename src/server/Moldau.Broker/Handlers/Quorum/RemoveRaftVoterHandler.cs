using Moldau.Broker.Quorum;
using Moldau.Broker.Requests;
using Moldau.Metadata;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Handlers;

/// <summary>RemoveRaftVoter (key 81, v0): removes a voter from the metadata quorum (KIP-853).</summary>
/// <remarks>
/// Errors: VOTER_NOT_FOUND (also for the last voter), INVALID_REQUEST (also if the other voters would have no majority),
/// INCONSISTENT_CLUSTER_ID, UNSUPPORTED_VERSION (kraft.version), NOT_LEADER_OR_FOLLOWER.
/// </remarks>
internal sealed class RemoveRaftVoterHandler(VoterChangeForwarder voters)
    : ApiHandler<RemoveRaftVoterRequest, RemoveRaftVoterResponse>(ApiKey.RemoveRaftVoter, 0, 0, ListenerKind.Both)
{
    protected internal override async ValueTask HandleAsync(Context context)
    {
        ApiError error = await voters.RemoveAsync(context.Request);
        context.Response.ErrorCode = (short)error.Code;
        context.Response.ErrorMessage = error.Message;
    }
}
