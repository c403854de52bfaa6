using Moldau.Configuration;
using Moldau.Metadata.Configuration;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Security;

namespace Moldau.Broker.Requests.Authentication;

/// <summary>The authenticator of PLAINTEXT listeners: every connection is complete at once, usually as <c>User:ANONYMOUS</c>.</summary>
/// <param name="principal">The identity of all clients.</param>
internal sealed class PlaintextAuthenticator(Principal principal) : IAuthenticator, IAuthentication
{
    private const string ListenerPrefix = "listener.name.";

    /// <summary>Gets the authenticator for <c>User:ANONYMOUS</c>. It has no state, so all connections share it.</summary>
    public static PlaintextAuthenticator Instance { get; } = new(Principal.Anonymous);

    public Principal Principal => principal;

    /// <summary>
    /// Returns the authenticator of a listener, whose clients <c>moldau.anonymous.principal</c> can give another identity.
    /// </summary>
    /// <exception cref="ConfigException">The principal has no type.</exception>
    public static PlaintextAuthenticator Of(ConfigValues values, string listener)
    {
        string key = MoldauKeys.AnonymousPrincipal.Name;
        string? own = values
            .Others.FirstOrDefault(pair => string.Equals(pair.Key, $"{ListenerPrefix}{listener}.{key}", StringComparison.OrdinalIgnoreCase))
            .Value;
        string principal = own is null ? values.Get(MoldauKeys.AnonymousPrincipal)! : MoldauKeys.AnonymousPrincipal.Parse(own)!;
        return principal.Contains(':')
            ? new PlaintextAuthenticator(Principal.Parse(principal))
            : throw new ConfigException(key, principal, "a principal needs a type, as in User:alice");
    }

    /// <summary>Returns whether a key sets the identity for one listener.</summary>
    public static bool IsListenerKey(string name) =>
        name.StartsWith(ListenerPrefix, StringComparison.Ordinal)
        && name.EndsWith($".{MoldauKeys.AnonymousPrincipal.Name}", StringComparison.Ordinal);

    public bool HasSession => true;

    public bool Serves(ApiKey api) => true;

    public IAuthentication Begin(IConnection connection) => this;

    public ValueTask<bool> SelectAsync(SaslHandshakeRequest request, short version, SaslHandshakeResponse response) =>
        NoSasl.Refuse(response);

    public ValueTask<bool> AuthenticateAsync(SaslAuthenticateRequest request, SaslAuthenticateResponse response) => NoSasl.Refuse(response);
}

/// <summary>
/// The answers to SASL requests where none is expected: on listeners without SASL, and after authentication. The connection stays open, as
/// in Kafka.
/// </summary>
internal static class NoSasl
{
    public static ValueTask<bool> Refuse(SaslHandshakeResponse response)
    {
        response.ErrorCode = (short)ErrorCode.IllegalSaslState;
        return ValueTask.FromResult(true);
    }

    public static ValueTask<bool> Refuse(SaslAuthenticateResponse response)
    {
        response.ErrorCode = (short)ErrorCode.IllegalSaslState;
        response.ErrorMessage = "SaslAuthenticate request received after successful authentication";
        return ValueTask.FromResult(true);
    }
}
