using Moldau.Broker.Controllers;
using Moldau.Broker.Requests;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>Sends the requests of clients to the controller.</summary>
internal static class ControllerRouting
{
    /// <summary>
    /// Sends a request to the active controller; to that of this process if it arrived at a controller's listener. An Envelope tells the
    /// broker that has forwarded it when there is no controller here.
    /// </summary>
    /// <param name="routes">The ways to the controller.</param>
    /// <param name="context">The request as it arrived.</param>
    /// <param name="request">The request, or the part of it that the controller answers.</param>
    public static async Task<ControllerAnswer<TResponse>> SendAsync<TResponse>(
        this ControllerRoutes routes,
        RequestContext context,
        IRequest<TResponse> request
    )
        where TResponse : class, IResponse, new()
    {
        // Without IsRefusedByController, so that the error reaches the client. As an error of the Envelope, it would make the broker retry.
        if (context.MayBeAbandoned)
            return new ControllerAnswer<TResponse>(ErrorCode.NotController, null);
        IControllerChannel channel = routes.Of(servesControllerOnly: context.Connection.Listener.Kind == ListenerKind.Controller);
        Access caller = context.Access with { ClientId = context.ClientId ?? "" };
        var answer = await channel.SendAsync(request, context.Version, caller, () => context.Connection.HasClientLeft);
        context.IsRefusedByController = answer.Error == ErrorCode.NotController;
        return answer;
    }
}
