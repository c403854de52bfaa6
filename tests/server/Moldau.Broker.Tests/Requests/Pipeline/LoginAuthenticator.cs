using Moldau.Broker.Requests.Authentication;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Security;

namespace Moldau.Broker.Tests.Requests.Pipeline;

/// <summary>Requires a login: the client that selects the mechanism TEST is alice.</summary>
/// <param name="isByCertificate">Whether every client is alice from the start, as if its certificate said so.</param>
internal sealed class LoginAuthenticator(bool isByCertificate = false) : IAuthenticator
{
    /// <summary>The size of the largest frame before the login.</summary>
    public const int FrameBytesMax = 10_000;

    private static readonly Principal Alice = new(Principal.User, "alice");

    public IAuthentication Begin(IConnection connection) => new Login(isByCertificate ? Alice : null);

    private sealed class Login(Principal? known) : IAuthentication
    {
        public Principal? Principal { get; private set; } = known;

        public int FrameBytesMax => Principal is null ? LoginAuthenticator.FrameBytesMax : int.MaxValue;

        public ValueTask<bool> SelectAsync(SaslHandshakeRequest request, short version, SaslHandshakeResponse response)
        {
            if (request.Mechanism == "TEST")
                Principal = Alice;
            else
                response.ErrorCode = (short)ErrorCode.UnsupportedSaslMechanism;
            return ValueTask.FromResult(true);
        }

        public ValueTask<bool> AuthenticateAsync(SaslAuthenticateRequest request, SaslAuthenticateResponse response) =>
            ValueTask.FromResult(false);
    }
}
