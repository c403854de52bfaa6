using Moldau.Broker.Requests;
using Moldau.Broker.Requests.Authentication;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Handlers;

/// <summary>
/// SaslAuthenticate (key 36, v0-2): a token of the SASL mechanism that SaslHandshake has selected. v1 returns the lifetime of the session
/// (KIP-368).
/// </summary>
/// <remarks>
/// Answered by the authentication of the connection. Errors: SASL_AUTHENTICATION_FAILED, ILLEGAL_SASL_STATE. The connection is closed after
/// a failed login.
/// </remarks>
internal sealed class SaslAuthenticateHandler()
    : ApiHandler<SaslAuthenticateRequest, SaslAuthenticateResponse>(ApiKey.SaslAuthenticate, 0, 2, ListenerKind.Both)
{
    protected internal override async ValueTask HandleAsync(Context context)
    {
        IAuthentication authentication = context.Connection.Authentication;
        if (await authentication.AuthenticateAsync(context.Request, context.Response))
        {
            context.SendsNoAnswer = context.IsRawToken && authentication.HasEndedSilently;
            return;
        }

        // A client that sends tokens without headers cannot read an error.
        if (context.IsRawToken)
            context.ClosesConnection = true;
        else
            context.IsLastAnswer = true;
    }
}
