using System.Collections.Frozen;

namespace Moldau.Client.Security;

/// <summary>
/// Represents an access token for OAUTHBEARER, which <see cref="SaslOptions.TokenProvider"/> returns.
/// </summary>
/// <param name="Value">The token as the broker expects it, for example a JSON Web Token.</param>
/// <param name="ExpiresAt">When the token expires. The client asks for another one before that.</param>
public sealed record OAuthToken(string Value, DateTimeOffset ExpiresAt)
{
    /// <summary>
    /// Gets the name that the token stands for. Brokers read the name in the token; this one is for error messages.
    /// </summary>
    public string? Principal { get; init; }

    /// <summary>Gets the extensions to send with the token (KIP-342), such as <c>logicalCluster</c>.</summary>
    public IReadOnlyDictionary<string, string> Extensions { get; init; } = FrozenDictionary<string, string>.Empty;

    /// <summary>Returns the name and the expiry. The token is a secret.</summary>
    public override string ToString() => $"access token{(Principal is null ? "" : $" of {Principal}")}, valid until {ExpiresAt:u}";
}
