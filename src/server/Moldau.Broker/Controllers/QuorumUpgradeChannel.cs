using Moldau.Metadata;
using Moldau.Metadata.Features;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Raft;
using Moldau.Security;

namespace Moldau.Broker.Controllers;

/// <summary>
/// Raises <c>kraft.version</c> for requests that update it, and passes everything else on to the controller of this process. The metadata
/// quorum keeps this level in its own records, with the voters: it is raised after the controller has checked the whole request, and before
/// the controller updates the other features.
/// </summary>
/// <param name="controller">The controller of this process.</param>
/// <param name="quorum">Passes a request to this node's replica of the metadata log.</param>
internal sealed class QuorumUpgradeChannel(IControllerChannel controller, Func<RaftRequest, Task<RaftResponse?>> quorum)
    : IControllerChannel
{
    public Task<ControllerAnswer<TResponse>> SendAsync<TResponse>(
        IRequest<TResponse> request,
        short version,
        Access access,
        Func<bool>? hasCallerLeft = null
    )
        where TResponse : class, IResponse, new() =>
        request is UpdateFeaturesRequest update
        && update.FeatureUpdates.LastOrDefault(static each => each.Feature == FeatureCatalog.KRaftVersion) is { } wanted
            ? (Task<ControllerAnswer<TResponse>>)(Task)UpdateAsync(update, wanted.MaxVersionLevel, version, access)
            : controller.SendAsync(request, version, access, hasCallerLeft);

    private async Task<ControllerAnswer<UpdateFeaturesResponse>> UpdateAsync(
        UpdateFeaturesRequest request,
        short level,
        short version,
        Access access
    )
    {
        var check = new UpdateFeaturesRequest
        {
            FeatureUpdates = request.FeatureUpdates,
            TimeoutMs = request.TimeoutMs,
            ValidateOnly = true,
        };
        ControllerAnswer<UpdateFeaturesResponse> answer = await controller.SendAsync(check, version, access);
        if (answer.Response is not { ErrorCode: (short)ErrorCode.None })
            return answer;
        switch (await quorum(new RaftUpgradeRequest(level, request.ValidateOnly)))
        {
            case RaftVoterChangeResponse { Error: ErrorCode.None }:
                return request.ValidateOnly ? answer : await controller.SendAsync(request, version, access);
            case null or RaftVoterChangeResponse { Error: ErrorCode.NotLeaderOrFollower }:
                return new ControllerAnswer<UpdateFeaturesResponse>(ErrorCode.NotController, null);
            case RaftVoterChangeResponse refused:
                return new ControllerAnswer<UpdateFeaturesResponse>(
                    ErrorCode.None,
                    FeatureResponses.Refused(new ApiError(refused.Error, refused.Message))
                );
            default:
                throw new InvariantViolationException("the quorum has answered another request");
        }
    }
}
