using Moldau.Broker.Requests;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Handlers;

/// <summary>SaslHandshake (key 17, v0-1): the client names the mechanism it wants to authenticate with.</summary>
/// <remarks>
/// Answered by the authentication of the connection. After v0 the tokens follow without Kafka headers, after v1 in SaslAuthenticate
/// requests. Errors: UNSUPPORTED_SASL_MECHANISM; ILLEGAL_SASL_STATE on a listener without SASL, where the API is advertised all the same,
/// as in Kafka.
/// </remarks>
internal sealed class SaslHandshakeHandler()
    : ApiHandler<SaslHandshakeRequest, SaslHandshakeResponse>(ApiKey.SaslHandshake, 0, 1, ListenerKind.Both)
{
    protected internal override async ValueTask HandleAsync(Context context)
    {
        context.IsLastAnswer = !await context.Connection.Authentication.SelectAsync(context.Request, context.Version, context.Response);
        if (
            context.Response.ErrorCode == (short)ErrorCode.IllegalSaslState
            && context.Connection.Listener.SecurityProtocol is "PLAINTEXT" or "SSL"
        )
            context.Connection.ReportMismatch(
                "the client tries to log in, but this listener does not use SASL; set security.protocol on the client as in listener.security.protocol.map"
            );
    }
}
