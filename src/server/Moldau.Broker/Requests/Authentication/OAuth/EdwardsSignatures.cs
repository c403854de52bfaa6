using System.Buffers.Text;
using System.Text;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using Org.BouncyCastle.Math.EC.Rfc8032;

namespace Moldau.Broker.Requests.Authentication.OAuth;

/// <summary>Verifies EdDSA signatures of tokens (RFC 8037), which neither .NET nor its library for tokens can.</summary>
internal static class EdwardsSignatures
{
    private const string EdDsa = "EdDSA",
        Curve25519 = "Ed25519",
        Curve448 = "Ed448";

    /// <summary>Returns whether the header of a token names such a signature: as EdDSA, or by its curve (RFC 9864).</summary>
    public static bool IsAlgorithm(string algorithm) => algorithm is EdDsa or Curve25519 or Curve448;

    /// <summary>Returns whether a key is for such signatures.</summary>
    public static bool IsKey(JsonWebKey key) => key is { Kty: "OKP", Crv: Curve25519 or Curve448, Use: null or "" or "sig", X: not null };

    /// <summary>Returns whether a token is signed with such a key.</summary>
    public static bool Verify(JsonWebToken token, JsonWebKey key)
    {
        if ((token.Alg != EdDsa && token.Alg != key.Crv) || !Base64Url.IsValid(key.X) || !Base64Url.IsValid(token.EncodedSignature))
            return false;
        byte[] point = Base64Url.DecodeFromChars(key.X),
            signature = Base64Url.DecodeFromChars(token.EncodedSignature),
            signed = Encoding.UTF8.GetBytes($"{token.EncodedHeader}.{token.EncodedPayload}");
        return key.Crv == Curve25519
            ? (point.Length, signature.Length) == (Ed25519.PublicKeySize, Ed25519.SignatureSize)
                && Ed25519.Verify(signature, 0, point, 0, signed, 0, signed.Length)
            : (point.Length, signature.Length) == (Ed448.PublicKeySize, Ed448.SignatureSize)
                && Ed448.Verify(signature, 0, point, 0, [], signed, 0, signed.Length);
    }
}
