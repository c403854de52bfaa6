using System.Net;
using Moldau.Broker.Requests;
using Moldau.Coordinators.Groups;

namespace Moldau.Broker.Handlers;

/// <summary>Creates the <see cref="RequestOrigin"/> of a request.</summary>
internal static class RequestOriginFactory
{
    /// <summary>Returns the origin of a heartbeat, with the round trip time that its interval must allow for.</summary>
    public static RequestOrigin OfHeartbeat(RequestContext context, string memberId, int memberEpoch)
    {
        context.Connection.RoundTrip.HeartbeatReceived(memberId, memberEpoch);
        return Of(context) with { RoundTripMs = context.Connection.RoundTrip.Milliseconds };
    }

    public static RequestOrigin Of(RequestContext context)
    {
        IPAddress? address = context.Connection.RemoteAddress;
        // Java formats an address without a host name with a slash in front, and tools show the value in the record.
        return new RequestOrigin(context.ClientId ?? "", $"/{address?.ToString() ?? context.Connection.Remote.ToString()}", context.Version)
        {
            User = context.Access.Principal.Name,
        };
    }
}
