using Moldau.Broker.Quorum;
using Moldau.Broker.Requests;
using Moldau.Metadata;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Handlers;

/// <summary>AddRaftVoter (key 80, v0-1): adds a voter to the metadata quorum (KIP-853).</summary>
/// <remarks>
/// v1 can respond before the change is committed (KIP-1186). Errors: DUPLICATE_VOTER, REQUEST_TIMED_OUT (the voter has not caught up or
/// does not answer, or another change is in progress), INVALID_REQUEST (also if its endpoint is not its controller listener, or the
/// voters would have no majority), INCONSISTENT_CLUSTER_ID, UNSUPPORTED_VERSION (kraft.version), NOT_LEADER_OR_FOLLOWER.
/// </remarks>
internal sealed class AddRaftVoterHandler(VoterChangeForwarder voters)
    : ApiHandler<AddRaftVoterRequest, AddRaftVoterResponse>(ApiKey.AddRaftVoter, 0, 1, ListenerKind.Both)
{
    protected internal override async ValueTask HandleAsync(Context context)
    {
        ApiError error = await voters.AddAsync(context.Request);
        context.Response.ErrorCode = (short)error.Code;
        context.Response.ErrorMessage = error.Message;
    }
}
