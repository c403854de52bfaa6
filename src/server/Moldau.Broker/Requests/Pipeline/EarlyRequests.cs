using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Security;
using Moldau.Security.Authorization;

namespace Moldau.Broker.Requests.Pipeline;

/// <summary>
/// Requests that arrive before the authorizer has read the access control entries. Those of super users are handled; the others wait, since
/// neither a refusal nor an empty list would be true.
/// </summary>
internal static class EarlyRequests
{
    /// <summary>
    /// How long requests wait for an authorizer that has not read its rules, before clients are told to repeat them. Clients wait 30
    /// seconds for a response by default.
    /// </summary>
    private static readonly TimeSpan AuthorizerWait = TimeSpan.FromSeconds(10);

    /// <summary>Interval at which such a request checks whether the authorizer is ready.</summary>
    private static readonly TimeSpan AuthorizerCheck = TimeSpan.FromMilliseconds(20);

    public static bool MustWait(RequestContext context) =>
        context.Access is { IsRestricted: true } access && !access.Authorizer.IsReadyFor(access) && NeedsRules(context.Handler.Key);

    /// <summary>
    /// Waits until the authorizer is ready. Otherwise, after some time, fills the response with an error that clients retry, and returns
    /// false.
    /// </summary>
    public static async Task<bool> WaitAsync(RequestContext context, IScheduler scheduler)
    {
        Access access = context.Access;
        long start = scheduler.Time.GetTimestamp();
        while (!access.Authorizer.IsReadyFor(access))
        {
            if (scheduler.Time.GetElapsedTime(start) < AuthorizerWait && await scheduler.PauseAsync(AuthorizerCheck, context.Cancellation))
                continue;
            context.Handler.Refuse(context, ErrorCode.RequestTimedOut);
            return false;
        }

        return true;
    }

    // Requests of nodes are refused at once. The quorum may need them before anybody can read the entries, and the error tells that the
    // node should be a super user.
    private static bool NeedsRules(ApiKey api) =>
        PermissionTable.OfRequest(api) is { } needed ? needed.Operation != AclOperation.ClusterAction : !PermissionTable.Open.Contains(api);
}
