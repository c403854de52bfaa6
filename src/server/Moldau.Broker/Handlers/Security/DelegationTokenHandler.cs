using Moldau.Broker.Controllers;
using Moldau.Broker.Requests;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>
/// Handles CreateDelegationToken, RenewDelegationToken or ExpireDelegationToken (KIP-48): checks how the client is authenticated, and lets
/// the active controller answer.
/// </summary>
/// <param name="controller">The ways to the controller.</param>
/// <param name="maxVersion">The highest supported version. The lowest is 1.</param>
/// <param name="refuse">Fills the response for a request that the controller has not answered.</param>
internal sealed class DelegationTokenHandler<TRequest, TResponse>(
    ControllerRoutes controller,
    short maxVersion,
    Action<RequestContext<TRequest, TResponse>, ErrorCode> refuse
) : ApiHandler<TRequest, TResponse>(new TRequest().Key, 1, maxVersion, ListenerKind.Both)
    where TRequest : class, IRequest<TResponse>, new()
    where TResponse : class, IResponse, new()
{
    protected internal override async ValueTask HandleAsync(Context context)
    {
        if (!DelegationTokenClients.Allows(context))
        {
            refuse(context, ErrorCode.DelegationTokenRequestNotAllowed);
            return;
        }

        ControllerAnswer<TResponse> answer = await controller.SendAsync(context, context.Request);
        if (answer.Response is { } response)
            context.Answer(response);
        else
            refuse(context, answer.Error);
    }
}

/// <summary>Decides which clients may use the APIs of delegation tokens.</summary>
internal static class DelegationTokenClients
{
    /// <summary>
    /// Returns whether a client may create, change or list tokens: it must be authenticated, and not with a token, which could otherwise
    /// live forever. Of a forwarded request, only the latter is known; the broker that has forwarded it has checked the rest.
    /// </summary>
    public static bool Allows(RequestContext context)
    {
        if (context.Access.IsByToken)
            return false;
        if (context.IsForwarded)
            return true;
        string protocol = context.Connection.Listener.SecurityProtocol;
        return protocol != "PLAINTEXT" && (protocol != "SSL" || context.Access.Principal != Principal.Anonymous);
    }
}
