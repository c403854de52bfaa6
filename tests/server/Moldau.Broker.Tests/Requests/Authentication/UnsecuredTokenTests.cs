using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Configuration;
using Moldau.Broker.Publishing;
using Moldau.Broker.Requests.Authentication;
using Moldau.Broker.Tests.Handlers.Admin;
using Moldau.Broker.Tests.Node;
using Moldau.Broker.Tests.Replication;
using Moldau.Broker.Tests.Scheduling;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security.Sasl.OAuth;

namespace Moldau.Broker.Tests.Requests.Authentication;

/// <summary>
/// Anyone can log in as anyone with tokens that nobody has signed, so a node accepts them only if its configuration says so.
/// </summary>
public sealed class UnsecuredTokenTests
{
    private const sbyte Broker = 4,
        Set = 0;

    private const string Package = "org.apache.kafka.common.security.oauthbearer.",
        OAuth = "listener.name.sasl_plaintext.oauthbearer.",
        Keys = "sasl.oauthbearer.jwks.endpoint.url",
        Mechanisms = "sasl.enabled.mechanisms";

    [Fact]
    public void OAUTHBEARER_without_keys_is_not_enabled_on_a_running_node() =>
        SaslWorld.Run(static async world =>
        {
            var admin = new AdminScenario(world, await world.ConnectAsync());
            (ErrorCode error, string? message) = await admin.AlterAsync(Broker, "1", (Mechanisms, Set, "PLAIN,OAUTHBEARER"));
            Assert.Equal(ErrorCode.InvalidRequest, error);
            Assert.Contains(Keys, message, StringComparison.Ordinal);
            Assert.False(await LogsInAsync(world));
            Assert.Equal(ErrorCode.None, (ErrorCode)(await SaslWorld.LogInAsync(await world.ConnectAsync(SaslWorld.Port))).ErrorCode);
        });

    [Theory]
    [InlineData(null, null)]
    [InlineData(OAuth + "sasl.jaas.config", Package + "OAuthBearerLoginModule required;")]
    public void Without_keys_and_an_explicit_setting_no_token_is_accepted(string? key, string? value) =>
        SaslWorld.Run(
            static async world =>
            {
                Assert.False(await LogsInAsync(world));
                Assert.Equal(ErrorCode.None, (ErrorCode)(await SaslWorld.LogInAsync(await world.ConnectAsync(SaslWorld.Port))).ErrorCode);
                // Other changes are still possible.
                var admin = new AdminScenario(world, await world.ConnectAsync());
                Assert.Equal(
                    (ErrorCode.None, null),
                    await admin.AlterAsync(Broker, "1", (Mechanisms, Set, "PLAIN,OAUTHBEARER,SCRAM-SHA-512"))
                );
                Assert.False(await LogsInAsync(world));
            },
            [(Mechanisms, "PLAIN,OAUTHBEARER"), .. key is null ? [] : new[] { (key, value!) }]
        );

    [Theory]
    [InlineData(
        "listener.name.sasl_plaintext.oauthbearer.sasl.server.callback.handler.class",
        Package + "internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler"
    )]
    [InlineData("sasl.server.callback.handler.class", Package + "internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler")]
    [InlineData(OAuth + "sasl.jaas.config", Package + "OAuthBearerLoginModule required unsecuredLoginStringClaim_sub=\"node\";")]
    [InlineData(OAuth + "sasl.jaas.config", Package + "OAuthBearerLoginModule required unsecuredValidatorAllowableClockSkewMs=\"3000\";")]
    [InlineData(
        "moldau.jaas.config",
        "KafkaServer { " + Package + "OAuthBearerLoginModule required unsecuredLoginStringClaim_sub=\"node\"; };"
    )]
    public void The_settings_that_Kafka_has_for_unsecured_tokens_accept_them(string key, string value) =>
        SaslWorld.Run(static async world => Assert.True(await LogsInAsync(world)), (Mechanisms, "PLAIN,OAUTHBEARER"), (key, value));

    /// <summary>Earlier versions stored the address of the keys for one listener, where it can be deleted.</summary>
    [Fact]
    public async Task Without_the_keys_that_were_deleted_no_token_is_accepted()
    {
        var scheduler = new ManualScheduler();
        var accounts = new ScramAccountFinder(new MetadataCache(), static () => Task.FromResult(MetadataImage.Empty), null, scheduler);
        var authenticator = new SaslAuthenticator(
            Options(
                ("listener.name.a.sasl.oauthbearer.jwks.endpoint.url", "file:///keys.json"),
                ("sasl.oauthbearer.allow.unverified.issuer", "true"),
                ("sasl.oauthbearer.allow.unverified.audience", "true")
            ),
            accounts,
            scheduler,
            NullLogger.Instance
        )
        {
            Options = Options(),
        };
        IAuthentication login = authenticator.Begin(new ScriptedConnection([], 0));
        await login.SelectAsync(new SaslHandshakeRequest { Mechanism = "OAUTHBEARER" }, 1, new SaslHandshakeResponse());
        await login.AuthenticateAsync(
            new SaslAuthenticateRequest { AuthBytes = Message(scheduler.Time.GetUtcNow().ToUnixTimeSeconds() + 3600.0) },
            new SaslAuthenticateResponse()
        );
        Assert.Null(login.Principal);

        static SaslListenerOptions Options(params (string Key, string Value)[] keys) =>
            SaslListenerOptions.From(
                ConfigValues.Parse(
                    ConfigCatalog.Broker,
                    keys.Append((Mechanisms, "OAUTHBEARER")).Select(static pair => KeyValuePair.Create(pair.Item1, pair.Item2))
                ),
                "A"
            );
    }

    private static byte[] Message(double expiry) =>
        Encoding.UTF8.GetBytes(
            $"n,,\u0001auth=Bearer {TokenClaims.WriteUnsecured(new Dictionary<string, object> { ["sub"] = "admin", ["exp"] = expiry })}\u0001\u0001"
        );

    private static async Task<bool> LogsInAsync(NodeWorld world)
    {
        RawClient client = await world.ConnectAsync(SaslWorld.Port);
        SaslHandshakeResponse selected = await client.AskAsync(new SaslHandshakeRequest { Mechanism = "OAUTHBEARER" }, 1);
        if (selected.ErrorCode != 0)
            return false;
        SaslAuthenticateResponse response = await client.AskAsync(
            new SaslAuthenticateRequest { AuthBytes = Message((world.Now() / 1000.0) + 3600) },
            2
        );
        return response.ErrorCode == 0 && response.AuthBytes.Length == 0;
    }
}
