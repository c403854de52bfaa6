using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace Moldau.Security.Sasl.OAuth;

/// <summary>Represents the result of the validation of an access token.</summary>
/// <param name="Login">The identity in the token; null if the token was refused.</param>
/// <param name="Refusal">Why the token was refused, for the log; null if it was accepted.</param>
public sealed record TokenVerdict(SaslLogin? Login, string? Refusal)
{
    /// <summary>Gets the scope that the token lacks; null if another reason applies.</summary>
    public string? MissingScope { get; init; }

    /// <summary>Gets what the client is told about the refusal; null: nothing more than that the token is invalid.</summary>
    public string? Description { get; init; }

    /// <summary>Refuses a token for a reason that only the log names.</summary>
    public static TokenVerdict Refuse(string reason) => new(null, reason);

    /// <summary>Refuses a token for a reason that the client is told, too.</summary>
    public static TokenVerdict RefuseOpenly(string reason) => new(null, reason) { Description = reason };
}

/// <summary>The server's side of OAUTHBEARER (RFC 7628).</summary>
/// <param name="validate">Validates an access token.</param>
public sealed class BearerServer(Func<string, TokenVerdict> validate) : ISaslServer
{
    private const byte Acknowledgement = 1;

    private TokenVerdict? refused;

    /// <inheritdoc/>
    public SaslReply Evaluate(ReadOnlySpan<byte> token)
    {
        // The client has acknowledged the error, and is told of the failure with the same text, as by Kafka.
        if (refused is not null)
            return token is [Acknowledgement]
                ? SaslReply.Refuse(refused.Refusal!, ErrorOf(refused))
                : SaslReply.Refuse("malformed answer to a refused access token");
        if (BearerMessage.Read(token) is not { } message)
            return SaslReply.Refuse("malformed OAUTHBEARER message");
        TokenVerdict verdict = validate(message.Token);
        if (verdict.Login is not { } login)
        {
            refused = verdict;
            return SaslReply.Challenge(Encoding.UTF8.GetBytes(ErrorOf(verdict)), verdict.Refusal);
        }

        return message.AuthorizationId.Length == 0 || message.AuthorizationId == login.Name
            ? SaslReply.Accept(login, [])
            : SaslReply.RefuseOpenly(
                "Authentication failed: Client requested an authorization id that is different from the token's principal name"
            );
    }

    // Kafka's text, and the member in which OAuth explains errors (RFC 6750, section 3).
    private static string ErrorOf(TokenVerdict verdict) =>
        verdict.MissingScope is not null ? $$"""{"status":"insufficient_scope", "scope":"{{verdict.MissingScope}}"}"""
        : verdict.Description is null ? """{"status":"invalid_token"}"""
        : $$"""{"status":"invalid_token","error_description":"{{JsonEncodedText.Encode(verdict.Description, JavaScriptEncoder.UnsafeRelaxedJsonEscaping)}}"}""";
}

/// <summary>The client's side of OAUTHBEARER.</summary>
/// <param name="token">The access token.</param>
/// <param name="extensions">The extensions to send with the token (KIP-342); null for none.</param>
public sealed class BearerClient(string token, IReadOnlyDictionary<string, string>? extensions = null) : ISaslClient
{
    private bool isSent;

    /// <inheritdoc/>
    public byte[]? Respond(ReadOnlySpan<byte> challenge)
    {
        if (isSent)
            return challenge.IsEmpty ? null : [1];
        isSent = true;
        return BearerMessage.Write(token, extensions);
    }
}
