namespace Moldau.Security.Sasl;

/// <summary>Represents an identity that a SASL exchange has proven.</summary>
/// <param name="Name">The name of the user.</param>
public sealed record SaslLogin(string Name)
{
    /// <summary>Gets whether the client has used a delegation token.</summary>
    public bool IsByToken { get; init; }

    /// <summary>Gets when the credential expires, in milliseconds since the Unix epoch; null if it does not.</summary>
    public long? ExpiresAtMs { get; init; }
}

/// <summary>Represents the reaction of a server to a token of the client: a challenge, success or refusal.</summary>
public sealed class SaslReply
{
    private SaslReply(byte[] token) => Token = token;

    /// <summary>Gets the answer to the client; may be empty.</summary>
    public byte[] Token { get; }

    /// <summary>Gets the proven identity; null unless the exchange has succeeded.</summary>
    public SaslLogin? Login { get; private init; }

    /// <summary>Gets why Apache Kafka would refuse the client, for the log of the server; null if it would not.</summary>
    public string? Objection { get; private init; }

    /// <summary>Gets why the client was refused, for the log of the server; null unless it was. Never contains a secret.</summary>
    public string? Refusal { get; private init; }

    /// <summary>Gets the reason that the client is told; null for a general one, which does not reveal whether the user exists.</summary>
    public string? RefusalForClient { get; private init; }

    /// <summary>
    /// Gets the reason why the next reply will refuse the client, for the log: some clients close the connection before they get it. Null
    /// if the login can go on.
    /// </summary>
    public string? ComingRefusal { get; private init; }

    /// <summary>
    /// Gets whether the exchange has ended without a token for the client. Then the client waits for an answer only if tokens have headers.
    /// </summary>
    public bool IsSilent { get; private init; }

    /// <summary>Continues the exchange.</summary>
    public static SaslReply Challenge(byte[] token, string? comingRefusal = null) => new(token) { ComingRefusal = comingRefusal };

    /// <summary>Ends the exchange with success.</summary>
    /// <param name="login">The proven identity.</param>
    /// <param name="token">The answer to the client.</param>
    /// <param name="objection">Why Apache Kafka would refuse the client; null if it would not.</param>
    public static SaslReply Accept(SaslLogin login, byte[] token, string? objection = null) =>
        new(token) { Login = login, Objection = objection };

    /// <summary>Ends the exchange with success, with the token of the client as the last one.</summary>
    public static SaslReply AcceptSilently(SaslLogin login) => new([]) { Login = login, IsSilent = true };

    /// <summary>Ends the exchange with a failure whose reason the client is not told.</summary>
    public static SaslReply Refuse(string reason) => new([]) { Refusal = reason };

    /// <summary>Ends the exchange with a failure of which the client is told something else than the log.</summary>
    public static SaslReply Refuse(string reason, string forClient) => new([]) { Refusal = reason, RefusalForClient = forClient };

    /// <summary>Ends the exchange with a failure whose reason the client is told.</summary>
    public static SaslReply RefuseOpenly(string reason, string? details = null) =>
        new([]) { Refusal = details is null ? reason : $"{reason}: {details}", RefusalForClient = reason };
}
