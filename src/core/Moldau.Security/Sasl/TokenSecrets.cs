using System.Security.Cryptography;
using System.Text;
using Moldau.Security.Sasl.Scram;

namespace Moldau.Security.Sasl;

/// <summary>
/// Derives the secrets of delegation tokens from <c>delegation.token.secret.key</c> (KIP-48). A token's secret is the HMAC-SHA-512 of its
/// id; clients use it in Base64 as the password of SCRAM, and as the name of the token in requests.
/// </summary>
public sealed class TokenSecrets(string secretKey)
{
    private readonly byte[] key = Encoding.UTF8.GetBytes(secretKey);

    /// <summary>Returns the secret of a token.</summary>
    public byte[] SecretOf(string tokenId) => HMACSHA512.HashData(key, Encoding.UTF8.GetBytes(tokenId));

    /// <summary>Returns whether a secret is that of a token.</summary>
    public bool IsSecretOf(ReadOnlySpan<byte> secret, string tokenId) => CryptographicOperations.FixedTimeEquals(secret, SecretOf(tokenId));

    /// <summary>Returns the SCRAM credential of a token. Takes about a millisecond.</summary>
    /// <param name="mechanism">The mechanism.</param>
    /// <param name="tokenId">The id of the token.</param>
    /// <param name="salt">A random salt, which may differ for each exchange.</param>
    public ScramCredential CredentialOf(ScramMechanism mechanism, string tokenId, ReadOnlySpan<byte> salt)
    {
        byte[] salted = ScramKeys.SaltPassword(mechanism, Convert.ToBase64String(SecretOf(tokenId)), salt, ScramMechanism.IterationsMin);
        return ScramKeys.CredentialOf(mechanism, salted, salt, ScramMechanism.IterationsMin);
    }
}
