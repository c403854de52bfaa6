using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Controllers;

/// <summary>
/// Sends requests to the active controller. Only messages and the caller's identity cross the channel, so that a request can be forwarded
/// to another node in an Envelope (KIP-590).
/// Thread-safe.
/// </summary>
internal interface IControllerChannel
{
    /// <summary>Sends a request, and completes when the controller has answered or the time is up.</summary>
    /// <param name="request">The request. It is no longer read once the returned task completes, so that the caller may recycle it.</param>
    /// <param name="version">The version in which the caller sent the request.</param>
    /// <param name="access">The caller's principal and permissions.</param>
    /// <param name="hasCallerLeft">
    /// Returns whether the caller no longer waits. A request that waits for a controller is then given up: the client has probably sent it
    /// again to another node, and executed later it would undo what followed. Null for a caller that stays.
    /// </param>
    Task<ControllerAnswer<TResponse>> SendAsync<TResponse>(
        IRequest<TResponse> request,
        short version,
        Access access,
        Func<bool>? hasCallerLeft = null
    )
        where TResponse : class, IResponse, new();
}

/// <summary>Sends the requests that a node makes on its own behalf.</summary>
internal static class NodeRequests
{
    /// <summary>
    /// Sends a request of this node in its newest version. Returns null when the controller has not answered: the caller tries again.
    /// </summary>
    public static Task<TResponse?> SendOwnAsync<TResponse>(this IControllerChannel controller, IRequest<TResponse> request)
        where TResponse : class, IResponse, new() => controller.SendForAsync(Access.Unrestricted, request);

    /// <summary>
    /// Sends a request of this node that needs the permissions of a client. Returns null when the controller has not answered.
    /// </summary>
    public static async Task<TResponse?> SendForAsync<TResponse>(
        this IControllerChannel controller,
        Access access,
        IRequest<TResponse> request
    )
        where TResponse : class, IResponse, new() =>
        (await controller.SendAsync(request, request.Schema.HighestStableVersion, access)).Response;
}
