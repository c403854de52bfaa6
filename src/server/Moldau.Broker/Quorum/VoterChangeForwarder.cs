using Moldau.Broker.Quorum.Messages;
using Moldau.Metadata;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Raft;

namespace Moldau.Broker.Quorum;

/// <summary>Passes changes of the voter set (KIP-853) to this node's replica, which decides on them if it leads.</summary>
internal sealed class VoterChangeForwarder(RaftNode raft, string clusterId)
{
    public Task<ApiError> AddAsync(AddRaftVoterRequest request) => ChangeAsync(request.ClusterId, VoterChangeMessages.Read(request));

    public Task<ApiError> RemoveAsync(RemoveRaftVoterRequest request) => ChangeAsync(request.ClusterId, VoterChangeMessages.Read(request));

    /// <summary>Updates the endpoints and versions of a voter.</summary>
    /// <param name="request">The request.</param>
    /// <param name="response">The response to fill.</param>
    /// <param name="listener">The listener at which the request has arrived.</param>
    public async Task UpdateAsync(UpdateRaftVoterRequest request, UpdateRaftVoterResponse response, string listener)
    {
        if (request.ClusterId is { } asked && asked != clusterId)
            response.ErrorCode = (short)ErrorCode.InconsistentClusterId;
        else if (await raft.ReceiveAsync(VoterChangeMessages.Read(request)) is RaftVoterChangeResponse changed)
            VoterChangeMessages.Write(changed, response, listener);
        else
            response.ErrorCode = (short)ErrorCode.BrokerNotAvailable;
    }

    private async Task<ApiError> ChangeAsync(string? asked, RaftVoterChangeRequest request)
    {
        if (asked is not null && asked != clusterId)
            return new ApiError(ErrorCode.InconsistentClusterId, $"The given id \"{asked}\" doesn't match the cluster id \"{clusterId}\"");
        return await raft.ReceiveAsync(request) is RaftVoterChangeResponse changed
            ? new ApiError(changed.Error, changed.Message)
            : new ApiError(ErrorCode.BrokerNotAvailable);
    }
}
