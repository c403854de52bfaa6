using System.Collections.Immutable;

namespace Moldau.Security.Sasl.Scram;

/// <summary>
/// Represents the stored form of a password according to RFC 5802. It does not reveal the password, but must be kept secret like one: it
/// allows to guess offline.
/// </summary>
public sealed record ScramCredential(
    ImmutableArray<byte> Salt,
    ImmutableArray<byte> StoredKey,
    ImmutableArray<byte> ServerKey,
    int Iterations
)
{
    /// <summary>Returns no secret.</summary>
    public override string ToString() => "(SCRAM credential)";
}

/// <summary>Represents a user or delegation token that can log in with SCRAM.</summary>
/// <param name="User">The name of the user; the owner of a token.</param>
/// <param name="Credential">The credential.</param>
public sealed record ScramAccount(string User, ScramCredential Credential)
{
    /// <summary>Gets when a token expires, in milliseconds since the Unix epoch; null for users.</summary>
    public long? ExpiresAtMs { get; init; }
}
