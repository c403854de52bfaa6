using Moldau.Broker.Configuration;
using Moldau.Broker.Requests.Authentication.OAuth;
using Moldau.Client;
using Moldau.Client.Connections;
using Moldau.Client.Security;
using Moldau.Fixtures.Certificates;
using Moldau.Metadata.Configuration;
using Moldau.Protocol.Messages;
using Moldau.Security.Sasl.OAuth;

namespace Moldau.Broker.Tests.Requests.Authentication;

/// <summary>
/// An issuer of access tokens whose certificate comes from an authority that only the login modules of node and client know, as with Kafka.
/// </summary>
public sealed class IssuerTlsTests : IDisposable
{
    private const string Module = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required";

    private readonly TestAuthority authority = new();
    private readonly TokenIssuer issuer;
    private readonly TlsFront front;
    private readonly string trusted = Path.GetTempFileName();
    private DateTimeOffset now = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public IssuerTlsTests()
    {
        issuer = new TokenIssuer(() => now);
        front = new TlsFront(issuer.Url, authority.Issue("CN=issuer", ["127.0.0.1"]));
        File.WriteAllText(trusted, authority.Pem);
    }

    private string Login => $"{Module} ssl.truststore.type=\"PEM\" ssl.truststore.location=\"{trusted}\";";

    public void Dispose()
    {
        front.Dispose();
        issuer.Dispose();
        File.Delete(trusted);
    }

    [Fact]
    public void Node_and_client_trust_the_authorities_of_their_login_modules() =>
        SaslWorld.Run(
            async world =>
            {
                now = world.Time.GetUtcNow();
                await using KafkaConnection connection = await OpenAsync(Login);
                Assert.Single((await connection.SendAsync(new MetadataRequest())).Brokers);

                KafkaException refused = await Assert.ThrowsAsync<KafkaConnectionException>(() => OpenAsync($"{Module};"));
                Assert.Contains("CN=issuer was issued by an unknown CA", refused.Message, StringComparison.Ordinal);
                refused = await Assert.ThrowsAsync<KafkaException>(() => OpenAsync($"{Module} ssl.truststore.location=\"/missing.pem\";"));
                Assert.Contains("ssl.truststore.location=/missing.pem: the file does not exist", refused.Message, StringComparison.Ordinal);

                Task<KafkaConnection> OpenAsync(string login) =>
                    KafkaConnection.OpenAsync(world.World.Driver.Transport, world.Scheduler, "node", SaslWorld.Port, Options(login));
            },
            ("sasl.enabled.mechanisms", "OAUTHBEARER"),
            ("listener.name.sasl_plaintext.oauthbearer.sasl.jaas.config", Login),
            ("sasl.oauthbearer.jwks.endpoint.url", $"{front.Url}/keys"),
            ("sasl.oauthbearer.expected.issuer", issuer.Url),
            ("sasl.oauthbearer.expected.audience", "cluster")
        );

    [Theory]
    [InlineData("admin", null)]
    [InlineData("", "empty or repeated scopes")]
    [InlineData("admin,admin", "empty or repeated scopes")]
    [InlineData("admin,user", null)]
    public void Scopes_are_checked_as_in_Kafka(string scopes, string? refusal)
    {
        var values = ConfigValues.Parse(
            ConfigCatalog.Broker,
            [
                new("sasl.oauthbearer.jwks.endpoint.url", $"{issuer.Url}/keys"),
                new("sasl.oauthbearer.expected.issuer", issuer.Url),
                new("sasl.oauthbearer.expected.audience", "cluster"),
                new("sasl.oauthbearer.scope.claim.name", "scp"),
            ]
        );
        var tokens = new SignedTokens(
            SaslTokenOptions.From(new ListenerValues(values, "A"), "OAUTHBEARER")!,
            new Microsoft.Extensions.Time.Testing.FakeTimeProvider(now)
        );
        string token = issuer.Sign(
            new Dictionary<string, object>
            {
                ["sub"] = "alice",
                ["iss"] = issuer.Url,
                ["aud"] = "cluster",
                ["iat"] = now.ToUnixTimeSeconds(),
                ["exp"] = now.AddMinutes(1).ToUnixTimeSeconds(),
                ["scp"] = scopes.Contains(',') ? scopes.Split(',') : scopes,
            }
        );
        TokenVerdict verdict = tokens.Validate(token);
        if (refusal is null)
            Assert.Equal("alice", verdict.Login?.Name);
        else
            Assert.Contains(refusal, verdict.Refusal!, StringComparison.Ordinal);
    }

    private ClientOptions Options(string login)
    {
        Dictionary<string, string> properties = new()
        {
            ["security.protocol"] = "SASL_PLAINTEXT",
            ["sasl.mechanism"] = "OAUTHBEARER",
            ["sasl.jaas.config"] = login,
            ["sasl.oauthbearer.token.endpoint.url"] = $"{front.Url}/token",
            ["sasl.oauthbearer.client.credentials.client.id"] = "alice",
            ["sasl.oauthbearer.client.credentials.client.secret"] = "secret",
        };
        return ClientOptions.For($"node:{SaslWorld.Port}") with { Security = ClientSecurity.FromProperties(properties.GetValueOrDefault) };
    }
}
