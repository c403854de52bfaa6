using Moldau.Broker.Controllers;
using Moldau.Broker.Requests;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Handlers;

/// <summary>
/// Serves an API of the metadata quorum's leader on every node: a request from a client is forwarded if another node leads.
/// </summary>
/// <param name="handler">The handler, which answers for the replica of this node.</param>
/// <param name="controller">The way to the leader, which is the active controller.</param>
internal sealed class LeaderHandler<TRequest, TResponse>(ApiHandler<TRequest, TResponse> handler, ActiveControllerChannel controller)
    : ApiHandler<TRequest, TResponse>(handler.Key, handler.MinVersion, handler.MaxVersion, handler.Listeners)
    where TRequest : class, IRequest<TResponse>, new()
    where TResponse : class, IResponse, new()
{
    public override bool ChecksRequests => false;

    protected internal override async ValueTask HandleAsync(Context context)
    {
        ControllerAnswer<TResponse> answer =
            context.Connection.Listener.Kind == ListenerKind.Controller
                ? new ControllerAnswer<TResponse>(ErrorCode.LeaderNotAvailable, null)
                : await controller.ForwardAsync(context.Request, context.Version, context.Access, () => context.Connection.HasClientLeft);
        if (answer.Response is { } response)
            context.Answer(response);
        else if (answer.Error != ErrorCode.LeaderNotAvailable)
            context.Response.ErrorCode = (short)answer.Error;
        else if (context.Access.CheckRequest(Key) is not ErrorCode.None and var refusal)
            context.Response.ErrorCode = (short)refusal;
        else
            await handler.HandleAsync(context);
    }
}
