using Moldau.Broker.Configuration;
using Moldau.Broker.Requests.Authentication;
using Moldau.Configuration;
using Moldau.Metadata.Configuration;

namespace Moldau.Broker.Tests.Configuration;

/// <summary>A key for one listener whose name is misspelt would leave the listener without its protection.</summary>
public sealed class ListenerKeyNameTests
{
    private const string File = """
        node.id=1
        process.roles=broker,controller
        log.dirs=/data
        listeners=CLIENTS://:9092,INSIDE://:9094,CONTROLLER://:9093
        advertised.listeners=CLIENTS://localhost:9092,INSIDE://localhost:9094
        controller.listener.names=CONTROLLER
        controller.quorum.voters=1@localhost:9093
        inter.broker.listener.name=INSIDE
        listener.security.protocol.map=CLIENTS:SASL_SSL,INSIDE:PLAINTEXT,CONTROLLER:PLAINTEXT,OUTSIDE:SSL
        sasl.enabled.mechanisms=SCRAM-SHA-512
        """;

    [Theory]
    [InlineData("listener.name.client.ssl.client.auth", "listener.name.clients.ssl.client.auth")]
    [InlineData("listener.name.client.max.connections", "listener.name.clients.max.connections")]
    [InlineData("listener.name.clients-9092.scram-sha-512.sasl.jaas.config", "listener.name.clients.scram-sha-512.sasl.jaas.config")]
    [InlineData("listener.name.ssl.client.auth", "listener.name.inside.ssl.client.auth")]
    [InlineData("listener.name.clients.ssl.client.auht", "listener.name.clients.ssl.client.auth")]
    [InlineData("listener.name.clients.SSL.Client.Auth", "listener.name.clients.ssl.client.auth")]
    [InlineData("listener.name.clients.ssl_client_auth", "listener.name.clients.ssl.client.auth")]
    [InlineData("listener.name.client.ssl.clientauth", "listener.name.clients.ssl.client.auth")]
    [InlineData("listener.name.clients.scram-sha512.sasl.jaas.config", "listener.name.clients.scram-sha-512.sasl.jaas.config")]
    [InlineData("listener.name.clients.oauth.sasl.jaas.config", "listener.name.clients.oauthbearer.sasl.jaas.config")]
    [InlineData("listener.name.clients.plain.sasl.jaas.confg", "listener.name.clients.plain.sasl.jaas.config")]
    [InlineData("listener.name.clients.plain.ssl.client.auth", "listener.name.clients.ssl.client.auth")]
    [InlineData("listener.name.clients.scram-sha-512.sasl.enabled.mechanisms", "listener.name.clients.sasl.enabled.mechanisms")]
    [InlineData("listeners.name.clients.ssl.client.auth", "listener.name.clients.ssl.client.auth")]
    [InlineData("listener.names.clients.ssl.client.auth", "listener.name.clients.ssl.client.auth")]
    [InlineData("listener.clients.ssl.client.auth", "listener.name.clients.ssl.client.auth")]
    [InlineData("Listener.Name.clients.plain.sasl.jaas.config", "listener.name.clients.plain.sasl.jaas.config")]
    [InlineData("LISTENER_NAME_CLIENTS_SSL_CLIENT_AUTH", "listener.name.clients.ssl.client.auth")]
    public void A_misspelt_key_of_a_listener_is_an_error_that_names_the_nearest(string name, string nearest) =>
        Assert.Equal(
            $"Unknown configuration {name}: did you mean {nearest}?",
            Assert.Throws<ConfigException>(() => NodeConfiguration.Load($"{File}\n{name}=1\n", [])).Message
        );

    [Theory]
    [InlineData("listener.name.clients.ssl.client.auth=required")]
    [InlineData("  listener.name.CLIENTS.ssl.client.auth = required ")]
    [InlineData("listener.name.Clients.Scram-Sha-512.connections.max.reauth.ms=5")]
    [InlineData("listener.name.controller.ssl.client.auth=required")]
    [InlineData("listener.name.inside.max.connections=5")]
    [InlineData("listener.name.inside.moldau.anonymous.principal=User:node")]
    [InlineData("inter.broker.listener.name= inside \nlistener.name.inside.ssl.client.auth=none")]
    public void Valid_keys_of_a_listener_are_accepted_in_any_letter_case_and_with_blanks(string line) =>
        Assert.Empty(NodeConfiguration.Load($"{File}\n{line}\n", []).Warnings);

    [Fact]
    public void A_broker_may_have_keys_for_the_listener_of_the_controllers() =>
        Assert.Empty(
            NodeConfiguration
                .Load(
                    """
                    node.id=4
                    process.roles=broker
                    log.dirs=/data
                    listeners=PLAINTEXT://:9092
                    advertised.listeners=PLAINTEXT://localhost:9092
                    controller.listener.names=CONTROLLER
                    controller.quorum.voters=1@localhost:9093
                    listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:SSL
                    listener.name.controller.ssl.truststore.location=/ca.crt
                    """,
                    []
                )
                .Warnings
        );

    [Fact]
    public void Keys_for_a_listener_that_only_other_nodes_have_are_accepted_with_a_warning() =>
        Assert.Equal(
            ["listener.name.outside.ssl.client.auth has no effect: this node has no listener OUTSIDE"],
            NodeConfiguration.Load($"{File}\nlistener.name.outside.ssl.client.auth=required\n", []).Warnings
        );

    [Fact]
    public void Without_a_protocol_map_keys_for_the_default_listeners_of_Kafka_are_accepted_with_a_warning() =>
        Assert.Equal(
            ["listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config has no effect: this node has no listener SASL_SSL"],
            NodeConfiguration
                .Load(
                    """
                    node.id=1
                    process.roles=broker,controller
                    log.dirs=/data
                    listeners=PLAINTEXT://:9092,CONTROLLER://:9093
                    controller.listener.names=CONTROLLER
                    controller.quorum.voters=1@localhost:9093
                    listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;
                    """,
                    []
                )
                .Warnings
        );

    [Fact]
    public void Blanks_after_the_value_for_a_listener_are_ignored()
    {
        ConfigValues values = NodeConfiguration
            .Load(
                $"{File}\nlistener.name.clients.ssl.keystore.location=/node.pem \nlistener.name.clients.scram-sha-512.ssl.truststore.location=/ca.pem\t\nlistener.name.inside.moldau.anonymous.principal=User:node \n",
                []
            )
            .Options.Values;
        var clients = new ListenerValues(values, "CLIENTS");
        Assert.Equal("/node.pem", clients.Text("ssl.keystore.location"));
        Assert.Equal("/ca.pem", clients.Text("ssl.truststore.location", "SCRAM-SHA-512"));
        Assert.Equal("User:node", PlaintextAuthenticator.Of(values, "INSIDE").Principal.Text);
    }
}
