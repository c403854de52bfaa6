using Moldau.Configuration;

namespace Moldau.Broker.Tests.Configuration;

/// <summary>Java callback handlers of SASL in a Kafka file, which decide who may log in.</summary>
public sealed class CallbackHandlerTests
{
    private const string Kafka = "org.apache.kafka.common.security.",
        Strimzi = "io.strimzi.kafka.oauth.server.JaasServerOauthValidatorCallbackHandler";
    private const string OfServer = "sasl.server.callback.handler.class",
        OfLogin = "sasl.login.callback.handler.class",
        Validator = "sasl.oauthbearer.jwt.validator.class";

    private const string File = """
        node.id=1
        process.roles=broker,controller
        log.dirs=/data
        listeners=PLAINTEXT://:9092,CLIENTS://:9094,CONTROLLER://:9093
        advertised.listeners=PLAINTEXT://localhost:9092,CLIENTS://localhost:9094
        controller.listener.names=CONTROLLER
        controller.quorum.voters=1@localhost:9093
        listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,CLIENTS:SASL_PLAINTEXT
        listener.name.clients.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="secret";
        """;

    [Theory]
    [InlineData("OAUTHBEARER", "listener.name.clients.oauthbearer.", Strimzi)]
    [InlineData("OAUTHBEARER", "listener.name.clients.oauthbearer.", "com.example.OAuthBearerValidatorCallbackHandler")]
    [InlineData("OAUTHBEARER", "listener.name.clients.oauthbearer.", Kafka + "plain.internals.PlainServerCallbackHandler")]
    [InlineData("OAUTHBEARER", "listener.name.clients.", Strimzi)]
    [InlineData("OAUTHBEARER", "", Strimzi)]
    [InlineData("PLAIN", "listener.name.clients.plain.", "com.example.LdapCallbackHandler")]
    [InlineData("SCRAM-SHA-512", "listener.name.clients.scram-sha-512.", "com.example.VaultCallbackHandler")]
    [InlineData("GSSAPI", "listener.name.clients.gssapi.", "com.example.TicketCallbackHandler")]
    public void A_node_does_not_start_without_the_handler_that_should_check_its_clients(string mechanism, string prefix, string handler)
    {
        string expected = $"Invalid value {handler} for configuration {prefix}{OfServer}: Moldau cannot run this Java class; ";
        Assert.StartsWith(expected, Refusal(mechanism, $"{prefix}{OfServer}={handler}"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_foreign_handler_is_refused_also_where_the_node_could_check_signatures() =>
        Assert.Contains(
            Strimzi,
            Refusal(
                "OAUTHBEARER",
                $"listener.name.clients.oauthbearer.{OfServer}={Strimzi}\nsasl.oauthbearer.jwks.endpoint.url=https://idp.example/keys\nsasl.oauthbearer.expected.issuer=x\nsasl.oauthbearer.expected.audience=y"
            ),
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("oauthbearer.OAuthBearerValidatorCallbackHandler")]
    [InlineData("oauthbearer.secured.OAuthBearerValidatorCallbackHandler")]
    public void The_handler_for_signed_tokens_needs_the_keys_of_the_issuer(string handler) =>
        Assert.StartsWith(
            "Missing configuration sasl.oauthbearer.jwks.endpoint.url: ",
            Refusal("OAUTHBEARER", $"listener.name.clients.oauthbearer.{OfServer}={Kafka}{handler}"),
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("PLAIN", "listener.name.clients.plain.", "plain.internals.PlainServerCallbackHandler")]
    [InlineData("SCRAM-SHA-256", "listener.name.clients.scram-sha-256.", "scram.internals.ScramServerCallbackHandler")]
    [InlineData("GSSAPI", "listener.name.clients.gssapi.", "authenticator.SaslServerCallbackHandler")]
    [InlineData(
        "OAUTHBEARER",
        "listener.name.clients.oauthbearer.",
        "oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler"
    )]
    [InlineData("PLAIN,SCRAM-SHA-256", "", "plain.internals.PlainServerCallbackHandler")]
    public void The_handlers_of_Kafka_are_accepted(string mechanisms, string prefix, string handler) =>
        Assert.Empty(Load(mechanisms, $"{prefix}{OfServer}={Kafka}{handler}").Warnings);

    [Theory]
    [InlineData("listener.name.clients.oauthbearer.")]
    [InlineData("listener.name.clients.")]
    [InlineData("")]
    public void A_node_does_not_start_without_the_class_that_should_validate_tokens(string prefix)
    {
        string expected =
            $"Invalid value com.example.RulesOfOurs for configuration {prefix}{Validator}: Moldau cannot run this Java class; ";
        Assert.StartsWith(expected, Refusal("OAUTHBEARER", $"{prefix}{Validator}=com.example.RulesOfOurs"), StringComparison.Ordinal);
        Assert.Empty(Load("OAUTHBEARER", $"{prefix}{Validator}={Kafka}oauthbearer.BrokerJwtValidator").Warnings);
        Assert.Empty(Load("PLAIN", $"{prefix}{Validator}=com.example.RulesOfOurs").Warnings);
    }

    [Theory]
    [InlineData("io.strimzi.kafka.oauth.client.JaasClientOauthLoginCallbackHandler", false)]
    [InlineData(Kafka + "oauthbearer.OAuthBearerLoginCallbackHandler", false)]
    [InlineData(Kafka + "oauthbearer.internals.unsecured.OAuthBearerUnsecuredLoginCallbackHandler", true)]
    public void Nodes_that_log_in_with_tokens_need_an_endpoint_instead_of_a_Java_class(string handler, bool isUnsecured)
    {
        string login =
            $"inter.broker.listener.name=CLIENTS\nsasl.mechanism.inter.broker.protocol=OAUTHBEARER\nlistener.name.clients.oauthbearer.{OfLogin}={handler}";
        Assert.Empty(Load("OAUTHBEARER", $"{login}\nsasl.oauthbearer.token.endpoint.url=https://idp.example/token").Warnings);
        if (isUnsecured)
            Load("OAUTHBEARER", login);
        else
            Assert.StartsWith(
                "Missing configuration listener.name.clients.oauthbearer.sasl.oauthbearer.token.endpoint.url: ",
                Refusal("OAUTHBEARER", login),
                StringComparison.Ordinal
            );
    }

    private static string Refusal(string mechanisms, string lines) => Assert.Throws<ConfigException>(() => Load(mechanisms, lines)).Message;

    private static NodeConfiguration Load(string mechanisms, string lines) =>
        NodeConfiguration.Load($"{File}\nsasl.enabled.mechanisms={mechanisms}\n{lines}\n", []);
}
