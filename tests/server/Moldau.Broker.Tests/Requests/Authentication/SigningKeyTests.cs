using System.Buffers.Text;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.Extensions.Time.Testing;
using Moldau.Broker.Configuration;
using Moldau.Broker.Requests.Authentication.OAuth;
using Moldau.Broker.Tests.Insight;
using Moldau.Insight;
using Moldau.Security.Sasl.OAuth;
using Org.BouncyCastle.Crypto.Parameters;
using Org.BouncyCastle.Math.EC.Rfc8032;

namespace Moldau.Broker.Tests.Requests.Authentication;

/// <summary>Tests the kinds of keys that issuers of access tokens publish, and listeners that have none.</summary>
public sealed class SigningKeyTests : IDisposable
{
    private const long Now = 1_767_225_600;

    private readonly string file = Path.GetTempFileName();

    public void Dispose() => File.Delete(file);

    [Theory, InlineData(false), InlineData(true)]
    public void A_key_counts_although_its_certificate_has_expired(bool hasNumbers)
    {
        using var key = RSA.Create(2048);
        using X509Certificate2 certificate = new CertificateRequest(
            "CN=idp",
            key,
            HashAlgorithmName.SHA256,
            RSASignaturePadding.Pkcs1
        ).CreateSelfSigned(DateTimeOffset.UnixEpoch.AddYears(40), DateTimeOffset.UnixEpoch.AddYears(41));
        string numbers = hasNumbers ? $",'n':'{Base64Url.EncodeToString(key.ExportParameters(false).Modulus)}','e':'AQAB'" : "";
        Publish($"{{'kty':'RSA','kid':'k','x5c':['{Convert.ToBase64String(certificate.RawData)}']{numbers}}}");
        string token = Token("RS256", "k", bytes => key.SignData(bytes, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1));
        Assert.Equal(("alice", null), Validate(token) is var verdict ? (verdict.Login?.Name, verdict.Refusal) : default);
    }

    [Theory]
    [InlineData("Ed25519", "EdDSA", "k")]
    [InlineData("Ed25519", "Ed25519", "")]
    [InlineData("Ed448", "EdDSA", "k")]
    public void An_EdDSA_token_is_checked_like_others(string curve, string algorithm, string keyId)
    {
        (string published, Func<byte[], byte[]> sign) = Edwards(curve, seed: 1);
        Publish(published);
        string token = Token(algorithm, keyId, sign);
        Assert.Equal(("alice", null), Validate(token) is var verdict ? (verdict.Login?.Name, verdict.Refusal) : default);

        Assert.Equal("the signature of the token is invalid", Validate(Token(algorithm, keyId, Edwards(curve, seed: 2).Sign)).Refusal);
        Assert.Equal("the signature of the token is invalid", Validate(Token(algorithm, keyId, static _ => [])).Refusal);
        Assert.Contains("is for 'other'", Validate(Token(algorithm, keyId, sign, "other")).Refusal, StringComparison.Ordinal);
        Assert.Contains("does not have", Validate(Token(algorithm, "absent", sign)).Refusal, StringComparison.Ordinal);
        Assert.Null(Validate(Token("none", keyId, static _ => [])).Login);
    }

    [Theory]
    [InlineData("{'kty':'oct','kid':'x','k':'AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA'}", "HS256")]
    [InlineData("{'kty':'OKP','kid':'x','crv':'X25519','x':'AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA'}", "EdDSA")]
    public void A_published_key_that_cannot_verify_a_token_is_not_called_missing(string key, string algorithm)
    {
        string token = Token(algorithm, "x", static bytes => HMACSHA256.HashData(new byte[32], bytes));
        Publish(key, Edwards("Ed25519", 1).Key);
        Assert.Contains($"cannot verify the algorithm '{algorithm}'", Validate(token).Refusal, StringComparison.Ordinal);
        Publish(key);
        Assert.Contains("has no RSA, ECDSA or EdDSA key", Validate(token).Refusal, StringComparison.Ordinal);
    }

    [Theory, InlineData("", "cannot be read"), InlineData("{\"keys\":[]}", "has no RSA"), InlineData(null, "has no keys")]
    public void A_listener_without_keys_is_reported_for_as_long_as_that_lasts_also_without_clients(string? content, string reason)
    {
        File.WriteAllText(file, content);
        (string, string)[] issuer =
        [
            ("sasl.oauthbearer.jwks.endpoint.url", new Uri(file).AbsoluteUri),
            ("sasl.oauthbearer.expected.issuer", "idp"),
            ("sasl.oauthbearer.expected.audience", "cluster"),
        ];
        SaslWorld.Run(
            async world =>
            {
                await world.Scheduler.Delay(TimeSpan.FromMinutes(4));
                NodeReport report = await world.ReportAsync(InsightParts.Outlook);
                WorkFailure failure = Assert.Single(report.Outlook!.Failures);
                Assert.Contains(reason, failure.Message, StringComparison.Ordinal);
                Assert.InRange(report.NowMs - failure.LastMs, 0, 70_000);

                Publish(Edwards("Ed25519", 1).Key);
                await world.Scheduler.Delay(TimeSpan.FromMinutes(3));
                Assert.Equal(
                    content is null,
                    (await world.ReportAsync(InsightParts.Outlook)).Outlook!.Failures[0].LastMs > report.NowMs + 70_000
                );
            },
            [("sasl.enabled.mechanisms", "OAUTHBEARER"), .. content is null ? [] : issuer]
        );
    }

    private static (string Key, Func<byte[], byte[]> Sign) Edwards(string curve, byte seed)
    {
        var small = new Ed25519PrivateKeyParameters([.. Enumerable.Repeat(seed, Ed25519.SecretKeySize)]);
        var large = new Ed448PrivateKeyParameters([.. Enumerable.Repeat(seed, Ed448.SecretKeySize)]);
        byte[] point = curve == "Ed448" ? large.GeneratePublicKey().GetEncoded() : small.GeneratePublicKey().GetEncoded();
        return ($"{{'kty':'OKP','kid':'k','crv':'{curve}','x':'{Base64Url.EncodeToString(point)}'}}", Sign);

        byte[] Sign(byte[] bytes)
        {
            byte[] signature = new byte[2 * point.Length];
            if (curve == "Ed448")
                large.Sign(Ed448.Algorithm.Ed448, [], bytes, 0, bytes.Length, signature, 0);
            else
                small.Sign(Ed25519.Algorithm.Ed25519, null, bytes, 0, bytes.Length, signature, 0);
            return signature;
        }
    }

    private static string Token(string algorithm, string keyId, Func<byte[], byte[]> sign, string audience = "cluster")
    {
        string signed =
            Encode($"{{'alg':'{algorithm}'{(keyId.Length > 0 ? $",'kid':'{keyId}'" : "")}}}")
            + "."
            + Encode($"{{'sub':'alice','iss':'idp','aud':'{audience}','iat':{Now},'exp':{Now + 60}}}");
        return $"{signed}.{Base64Url.EncodeToString(sign(Encoding.ASCII.GetBytes(signed)))}";

        static string Encode(string json) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(json.Replace('\'', '"')));
    }

    private void Publish(params string[] keys) => File.WriteAllText(file, $"{{'keys':[{string.Join(',', keys)}]}}".Replace('\'', '"'));

    private TokenVerdict Validate(string token) =>
        new SignedTokens(
            new SaslTokenOptions
            {
                Keys = new Uri(file),
                Issuer = "idp",
                Audiences = ["cluster"],
                SubjectClaim = "sub",
                ClockSkew = TimeSpan.FromSeconds(30),
                KeysMaxAge = TimeSpan.FromHours(1),
                KeysRetryPause = default,
            },
            new FakeTimeProvider(DateTimeOffset.FromUnixTimeSeconds(Now))
        ).Validate(token);
}
