using Moldau.Broker.Coordination.Sharing;
using Moldau.Broker.Coordination.Sharing.Exchanges;
using Moldau.Broker.Requests;
using Moldau.Coordinators.Sharing.State;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Handlers;

/// <summary>
/// InitializeShareGroupState (key 83, v0), ReadShareGroupState (84, v0), WriteShareGroupState (85, v0-1), DeleteShareGroupState (86, v0),
/// ReadShareGroupStateSummary (87, v0-1): what other nodes ask the share coordinator.
/// </summary>
/// <remarks>
/// Errors by partition: INVALID_REQUEST (a negative number, or a partition without a state), FENCED_LEADER_EPOCH, FENCED_STATE_EPOCH,
/// UNKNOWN_TOPIC_OR_PARTITION, NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, CLUSTER_AUTHORIZATION_FAILED.
/// </remarks>
internal sealed class ShareStateHandler<TRequest, TResponse>(StateExchange<TRequest, TResponse> exchange, ShareCoordinator coordinator)
    : ApiHandler<TRequest, TResponse>(exchange.Key, 0, exchange.MaxVersion)
    where TRequest : class, IRequest<TResponse>, new()
    where TResponse : class, IResponse, new()
{
    protected internal override async ValueTask HandleAsync(Context context)
    {
        List<ShareStateRequest> requests = [.. exchange.Read(context.Request)];
        // As in Kafka.
        if (requests is [{ Key.GroupId.Length: 0 }, ..])
            return;
        Task<ShareStateAnswer[]> handled = coordinator.HandleAsync(requests);
        // The shards have the requests in their order now. One that cannot write must not delay those of other groups.
        context.AllowNextRequest();
        ShareStateAnswer[] answers = await handled;
        exchange.Answer(context.Response, requests.Select((request, i) => (request.Key, answers[i])));
    }

    // The responses have errors of partitions only.
    internal override void Refuse(RequestContext context, ErrorCode error)
    {
        var refused = (Context)context;
        var answer = new ShareStateAnswer(error);
        exchange.Answer(refused.Response, exchange.Read(refused.Request).Select(request => (request.Key, answer)));
    }
}
