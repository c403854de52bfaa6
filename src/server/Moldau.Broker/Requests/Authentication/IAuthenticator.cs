using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Security;

namespace Moldau.Broker.Requests.Authentication;

/// <summary>Authenticates the connections of a listener. Thread-safe.</summary>
internal interface IAuthenticator
{
    /// <summary>Begins the authentication of a connection that was accepted.</summary>
    IAuthentication Begin(IConnection connection);
}

/// <summary>
/// Represents the authentication of one connection. Until it is complete the connection serves <see cref="AuthenticationApis"/> only. Its
/// methods are called by one request at a time.
/// </summary>
internal interface IAuthentication
{
    /// <summary>Gets the identity of the client; null until authentication is complete. Does not change afterwards.</summary>
    Principal? Principal { get; }

    /// <summary>
    /// Gets whether the client is authenticated and its session has not ended (KIP-368). Otherwise only <see cref="AuthenticationApis"/>
    /// are served.
    /// </summary>
    bool HasSession => Principal is not null;

    /// <summary>
    /// Returns whether the client may use an API now. Before and during a login, <see cref="AuthenticationApis"/> are served all the same.
    /// </summary>
    bool Serves(ApiKey api) => HasSession;

    /// <summary>Gets whether the client has used a delegation token.</summary>
    bool IsByToken => false;

    /// <summary>
    /// Gets the size of the largest frame that the client may send now. Without a login only <c>socket.request.max.bytes</c> limits it,
    /// from the first request on.
    /// </summary>
    int FrameBytesMax => int.MaxValue;

    /// <summary>
    /// Gets whether the next request must contain a SASL token, because the client has selected a mechanism and is not authenticated.
    /// </summary>
    bool ExpectsToken => false;

    /// <summary>Ends a login in which the client has sent another request instead of a token.</summary>
    ValueTask EndLoginAsync(string request) => ValueTask.CompletedTask;

    /// <summary>Gets whether the next frame is a SASL token without a Kafka header, as after SaslHandshake v0.</summary>
    bool ExpectsRawToken => false;

    /// <summary>Gets whether the client waits for no answer to its last token if that had no header.</summary>
    bool HasEndedSilently => false;

    /// <summary>
    /// Answers a SaslHandshake request, in which the client selects a mechanism. Returns false if the connection must be closed after the
    /// response.
    /// </summary>
    ValueTask<bool> SelectAsync(SaslHandshakeRequest request, short version, SaslHandshakeResponse response);

    /// <summary>
    /// Answers a SaslAuthenticate request, which contains a token of the mechanism. Returns false if the connection must be closed after
    /// the response.
    /// </summary>
    ValueTask<bool> AuthenticateAsync(SaslAuthenticateRequest request, SaslAuthenticateResponse response);
}
