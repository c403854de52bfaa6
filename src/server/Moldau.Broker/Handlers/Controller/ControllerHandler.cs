using Moldau.Broker.Controllers;
using Moldau.Broker.Requests;
using Moldau.Metadata;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Handlers;

/// <summary>
/// Handles an API that the active controller answers: sends the request to the controller and returns its response to the client.
/// </summary>
/// <param name="controller">The ways to the controller.</param>
/// <param name="minVersion">The lowest supported version.</param>
/// <param name="maxVersion">The highest supported version.</param>
/// <param name="refuse">Adds the error of a request that the controller has not answered to the response; null if the error code of the
/// whole response is enough.</param>
/// <param name="answered">Called when the controller has answered; null if nobody needs to know.</param>
/// <param name="published">Completes when this node has published what the controller has answered; null if clients need not wait for
/// it.</param>
/// <param name="passes">Returns false if this node has answered the request itself; null if all go to the controller.</param>
internal sealed class ControllerHandler<TRequest, TResponse>(
    ControllerRoutes controller,
    short minVersion,
    short maxVersion,
    Action<TRequest, TResponse, ApiError>? refuse = null,
    Action<RequestContext<TRequest, TResponse>>? answered = null,
    Func<TRequest, TResponse, Task>? published = null,
    Func<RequestContext<TRequest, TResponse>, Task<bool>>? passes = null
) : ApiHandler<TRequest, TResponse>(new TRequest().Key, minVersion, maxVersion, ServedOn)
    where TRequest : class, IRequest<TResponse>, new()
    where TResponse : class, IResponse, new()
{
    private static ListenerKind ServedOn =>
        ControllerOperationTable.Find(new TRequest()).IsForClients ? ListenerKind.Both : ListenerKind.Controller;

    public override bool ChecksRequests => false;

    protected internal override async ValueTask HandleAsync(Context context)
    {
        if (passes is not null && !await passes(context))
            return;
        ControllerAnswer<TResponse> answer = await controller.SendAsync(context, context.Request);
        if (answer.Response is { } response)
        {
            if (published is not null)
                await published(context.Request, response);
            context.Answer(response);
            answered?.Invoke(context);
            return;
        }

        if (context.HasErrorCode())
            context.Response.ErrorCode = (short)answer.Error;
        refuse?.Invoke(context.Request, context.Response, ApiError.Refused(answer.Error, Key));
    }
}
