using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace Moldau.Compat.Logins;

/// <summary>An identity provider that signs access tokens, and publishes its key as a file.</summary>
internal sealed class AccessTokens : IDisposable
{
    public const string Issuer = "https://idp.example",
        Audience = "kafka";

    private const string KeyId = "key-1";
    private readonly RSA _key = RSA.Create(2048);

    /// <summary>Returns the public key as a JSON Web Key Set.</summary>
    public string KeySet()
    {
        RSAParameters key = _key.ExportParameters(includePrivateParameters: false);
        return JsonSerializer.Serialize(
            new
            {
                keys = new[]
                {
                    new
                    {
                        kty = "RSA",
                        use = "sig",
                        alg = "RS256",
                        kid = KeyId,
                        n = Base64Url.EncodeToString(key.Modulus),
                        e = Base64Url.EncodeToString(key.Exponent),
                    },
                },
            }
        );
    }

    /// <summary>Returns a token that is valid for an hour.</summary>
    public string Issue(string user)
    {
        long now = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        string header = Part(
                new
                {
                    alg = "RS256",
                    typ = "JWT",
                    kid = KeyId,
                }
            ),
            claims = Part(
                new
                {
                    iss = Issuer,
                    aud = Audience,
                    sub = user,
                    scope = "kafka",
                    iat = now,
                    exp = now + 3600,
                }
            );
        byte[] signature = _key.SignData(
            Encoding.ASCII.GetBytes($"{header}.{claims}"),
            HashAlgorithmName.SHA256,
            RSASignaturePadding.Pkcs1
        );
        return $"{header}.{claims}.{Base64Url.EncodeToString(signature)}";
    }

    public void Dispose() => _key.Dispose();

    private static string Part(object value) => Base64Url.EncodeToString(JsonSerializer.SerializeToUtf8Bytes(value));
}
