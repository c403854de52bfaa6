using Moldau.Broker.Configuration;
using Moldau.Broker.Tests.Configuration;
using Moldau.Broker.Tests.Handlers.Admin;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Protocol;

namespace Moldau.Broker.Tests.Requests.Authentication;

/// <summary>
/// Whoever may alter configurations must not become a super user with it: who can log in to a running listener, and as whom, is up to the
/// node's own configuration.
/// </summary>
public sealed class RunningLoginTests
{
    private const sbyte Broker = 4,
        Set = 0,
        Delete = 1,
        Append = 2;

    private const string Listener = "listener.name.sasl_plaintext.",
        Users = "org.apache.kafka.common.security.plain.PlainLoginModule required user_admin=\"mine\";";

    [Theory]
    [InlineData(Listener + "plain.sasl.jaas.config", Users)]
    [InlineData("listener.name.SASL_PLAINTEXT.PLAIN.sasl.jaas.config", Users)]
    [InlineData(Listener + "sasl.enabled.mechanisms", "PLAIN,GSSAPI")]
    [InlineData(Listener + "sasl.oauthbearer.jwks.endpoint.url", "file:///mine.json")]
    [InlineData(Listener + "oauthbearer.sasl.oauthbearer.sub.claim.name", "nickname")]
    [InlineData(Listener + "gssapi.sasl.kerberos.principal.to.local.rules", "RULE:[1:admin]")]
    [InlineData(Listener + "plain.connections.max.reauth.ms", "1")]
    [InlineData(Listener + "ssl.client.auth", "none")]
    [InlineData(Listener + "ssl.principal.mapping.rules", "RULE:.*/admin/")]
    [InlineData(Listener + "ssl.truststore.location", "/mine.pem")]
    [InlineData(Listener + "ssl.truststore.certificates", "mine")]
    [InlineData(Listener + "ssl.allow.dn.changes", "true")]
    [InlineData(Listener + "moldau.anonymous.principal", "User:admin")]
    [InlineData("listener.name.plaintext.moldau.anonymous.principal", "User:admin")]
    [InlineData("sasl.kerberos.principal.to.local.rules", "RULE:[1:admin]")]
    [InlineData("ssl.client.auth", "none")]
    public void The_logins_of_a_running_listener_cannot_be_changed(string name, string value) =>
        SaslWorld.Run(async world =>
        {
            var admin = new AdminScenario(world, await world.ConnectAsync());
            foreach (sbyte operation in (sbyte[])[Set, Append])
            {
                (ErrorCode error, string? message) = await admin.AlterAsync(Broker, "1", (name, operation, value));
                Assert.NotEqual(ErrorCode.None, error);
                Assert.NotNull(message);
                Assert.DoesNotContain("mine", message, StringComparison.Ordinal);
            }

            Assert.NotEqual(ErrorCode.None, (await admin.AlterAsync(Broker, "", (name, Set, value))).Error);
            Assert.Equal(ErrorCode.None, (ErrorCode)(await SaslWorld.LogInAsync(await world.ConnectAsync(SaslWorld.Port))).ErrorCode);
            Assert.NotEqual(
                ErrorCode.None,
                (ErrorCode)(await SaslWorld.LogInAsync(await world.ConnectAsync(SaslWorld.Port), "admin", "mine")).ErrorCode
            );
        });

    [Fact]
    public void A_mechanism_that_the_file_prepares_can_be_enabled_on_a_running_node() =>
        SaslWorld.Run(
            static async world =>
            {
                var admin = new AdminScenario(world, await world.ConnectAsync());
                Assert.Equal((ErrorCode.None, null), await admin.AlterAsync(Broker, "1", ("sasl.enabled.mechanisms", Set, "PLAIN")));
                Assert.Equal(ErrorCode.None, (ErrorCode)(await SaslWorld.LogInAsync(await world.ConnectAsync(SaslWorld.Port))).ErrorCode);
                Assert.Equal((ErrorCode.None, null), await admin.AlterAsync(Broker, "1", ("sasl.enabled.mechanisms", Delete, null)));
            },
            ("sasl.enabled.mechanisms", "SCRAM-SHA-256")
        );

    /// <summary>Earlier versions stored such keys, and clusters depend on them.</summary>
    [Fact]
    public void Keys_that_an_earlier_version_has_stored_stay_in_effect_from_the_start_but_do_not_change_later()
    {
        var stored = new StoredConfigs();
        var config = new DynamicConfig(NodeOptions.Parse([new("node.id", "1")]), stored);
        Store("first");
        config.FixLogins();
        Assert.Equal("first", Rules());
        Store("second");
        Assert.Equal("first", Rules());
        Assert.Contains(stored.Lines, static line => line.Contains("ssl.principal.mapping.rules", StringComparison.Ordinal));

        void Store(string rules)
        {
            var (delta, image) = stored.Store((ConfigResource.Broker(1), "listener.name.ssl.ssl.principal.mapping.rules", rules));
            config.MetadataChanged(delta, image);
        }

        string? Rules() => new ListenerValues(config.Current.Values, "SSL").Text(SslKeys.SslPrincipalMappingRules.Name);
    }
}
