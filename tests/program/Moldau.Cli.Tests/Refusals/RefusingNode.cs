using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using Moldau.Fixtures.Certificates;
using Moldau.Processes;

namespace Moldau.Cli.Tests.Refusals;

/// <summary>A node with a listener for each mistake that its operator can make, and settings of clients for each of theirs.</summary>
public sealed class RefusingNode : TemporaryNode, IAsyncLifetime
{
    /// <summary>A password that must not appear in any message.</summary>
    public const string WrongPassword = "guess-4711";

    private const string Issuer = "https://idp.example",
        Audience = "cluster",
        KeyId = "1";

    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly TestAuthority authority = new("CN=Example CA"),
        other = new("CN=Other CA");
    private readonly RSA key = RSA.Create(2048),
        otherKey = RSA.Create(2048);
    private readonly Dictionary<string, int> ports = new() { ["PLAINTEXT"] = FreePorts.NextPair() };

    public string Log => Node.Log;

    public async ValueTask InitializeAsync()
    {
        DateTimeOffset now = DateTimeOffset.UtcNow;
        string[] localhost = ["localhost"];
        Dictionary<string, X509Certificate2> certificates = new()
        {
            ["TLS"] = authority.Issue("CN=node", localhost),
            ["EXPIRED"] = authority.Issue("CN=node", localhost, until: now - Hour),
            ["EARLY"] = authority.Issue("CN=node", localhost, from: now + Hour),
            ["UNKNOWN"] = other.Issue("CN=node", localhost),
            ["MISNAMED"] = authority.Issue("CN=node", ["broker1.example"]),
            ["MUTUAL"] = authority.Issue("CN=node", localhost),
        };
        int port = ports["PLAINTEXT"];
        foreach (string listener in certificates.Keys.Append("LOGIN"))
            ports[listener] = FreePorts.NextPair();
        Dictionary<string, string> settings = new()
        {
            ["listeners"] = string.Join(
                ',',
                ports.Select(static pair => $"{pair.Key}://localhost:{pair.Value}").Append($"CONTROLLER://127.0.0.1:{port + 1}")
            ),
            ["advertised.listeners"] = string.Join(',', ports.Select(static pair => $"{pair.Key}://localhost:{pair.Value}")),
            ["listener.security.protocol.map"] = string.Join(
                ',',
                certificates
                    .Keys.Select(static name => $"{name}:SSL")
                    .Concat(["PLAINTEXT:PLAINTEXT", "CONTROLLER:PLAINTEXT", "LOGIN:SASL_PLAINTEXT"])
            ),
            ["ssl.truststore.location"] = Write("ca.crt", authority.Pem),
            ["listener.name.mutual.ssl.client.auth"] = "required",
            ["sasl.enabled.mechanisms"] = "PLAIN,SCRAM-SHA-512,OAUTHBEARER",
            ["listener.name.login.plain.sasl.jaas.config"] =
                "org.apache.kafka.common.security.plain.PlainLoginModule required user_alice=\"alice-secret\";",
            ["sasl.oauthbearer.jwks.endpoint.url"] = new Uri(Write("keys.json", KeySet())).AbsoluteUri,
            ["sasl.oauthbearer.expected.issuer"] = Issuer,
            ["sasl.oauthbearer.expected.audience"] = Audience,
            ["connection.failed.authentication.delay.ms"] = "0",
        };
        foreach ((string name, X509Certificate2 certificate) in certificates)
            settings[$"listener.name.{name.ToLowerInvariant()}.ssl.keystore.location"] = Write(
                $"{name}.pem",
                TestAuthority.KeyStorePem(certificate)
            );
        await LaunchAsync(new NodeSetup(NodeFolder, port) { ByPropertiesFile = true, Settings = settings });
        (
            await ChildProcess.RunAsync(MoldauCli.Executable, ["user", "add", "alice", "--bootstrap", $"localhost:{port}"], "alice-secret")
        ).Succeeded();
    }

    public override async ValueTask DisposeAsync()
    {
        key.Dispose();
        otherKey.Dispose();
        await base.DisposeAsync();
    }

    /// <summary>Lists the topics over a listener, with the settings of a client that <see cref="Settings"/> names.</summary>
    public Task<Finished> ConnectAsync(string listener, string client) =>
        ChildProcess.RunAsync(
            MoldauCli.Executable,
            [
                "topic",
                "list",
                "--bootstrap",
                $"localhost:{ports[listener]}",
                "--command-config",
                Write($"{Guid.NewGuid():N}.properties", Settings(client)),
            ],
            token: TestContext.Current.CancellationToken
        );

    private string Settings(string client) =>
        client.Split(' ') switch
        {
            ["plain"] => "security.protocol=PLAINTEXT",
            ["tls"] => Tls(null),
            ["tls", "good"] => Tls(authority.Issue("CN=alice")),
            ["tls", "expired"] => Tls(authority.Issue("CN=alice", until: DateTimeOffset.UtcNow - Hour)),
            ["tls", "early"] => Tls(authority.Issue("CN=alice", from: DateTimeOffset.UtcNow + Hour)),
            ["tls", "unknown"] => Tls(other.Issue("CN=alice")),
            ["token", var kind] => $"""
                security.protocol=SASL_PLAINTEXT
                sasl.mechanism=OAUTHBEARER
                sasl.login.callback.handler.class=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler
                sasl.oauthbearer.token.endpoint.url={new Uri(Write($"{kind}.token", Token(kind))).AbsoluteUri}
                """,
            [var mechanism, var user, var password] =>
                $"""
                security.protocol=SASL_PLAINTEXT
                sasl.mechanism={mechanism}
                sasl.jaas.config=org.apache.kafka.common.security.{(
                    mechanism == "PLAIN" ? "plain.Plain" : "scram.Scram"
                )}LoginModule required username="{user}" password="{password}";
                """,
            _ => throw new ArgumentException("unknown client", nameof(client)),
        };

    private string Tls(X509Certificate2? certificate) =>
        $"""
            security.protocol=SSL
            ssl.truststore.location={PathOf("ca.crt")}
            {(
                certificate is null
                    ? ""
                    : $"ssl.keystore.location={Write($"{Guid.NewGuid():N}.pem", TestAuthority.KeyStorePem(certificate))}"
            )}
            """;

    private string KeySet()
    {
        RSAParameters parameters = key.ExportParameters(includePrivateParameters: false);
        return $$"""{"keys":[{"kty":"RSA","kid":"{{KeyId}}","n":"{{Base64UrlEncoder.Encode(parameters.Modulus)}}","e":"{{Base64UrlEncoder.Encode(parameters.Exponent)}}"}]}""";
    }

    private string Token(string kind)
    {
        DateTime from =
            DateTime.UtcNow
            + (
                kind == "early" ? Hour
                : kind == "expired" ? -2 * Hour
                : -TimeSpan.FromMinutes(1)
            );
        return new JsonWebTokenHandler { SetDefaultTimesOnTokenCreation = false }.CreateToken(
            new SecurityTokenDescriptor
            {
                Claims = new Dictionary<string, object> { ["sub"] = "alice" },
                Audience = kind == "audience" ? "billing" : Audience,
                Issuer = kind == "issuer" ? "https://other.example" : Issuer,
                IssuedAt = from,
                Expires = from + Hour,
                SigningCredentials = new SigningCredentials(
                    new RsaSecurityKey(kind == "signature" ? otherKey : key) { KeyId = KeyId },
                    SecurityAlgorithms.RsaSha256
                ),
            }
        );
    }

    private string Write(string name, string text)
    {
        string path = PathOf(name);
        File.WriteAllText(path, text);
        return path;
    }
}
