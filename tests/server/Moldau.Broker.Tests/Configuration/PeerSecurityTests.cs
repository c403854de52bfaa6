using Moldau.Broker.Configuration;
using Moldau.Client.Security;
using Moldau.Metadata;
using Moldau.Metadata.Image;

namespace Moldau.Broker.Tests.Configuration;

public sealed class PeerSecurityTests
{
    [Fact]
    public void Connections_to_other_nodes_use_the_current_keys_of_the_listener_and_keep_the_last_valid_ones()
    {
        var stored = new StoredConfigs();
        var config = new DynamicConfig(
            NodeOptions.Parse([
                new("node.id", "1"),
                new("security.inter.broker.protocol", "SSL"),
                new("ssl.truststore.location", "/first"),
            ]),
            stored
        );
        var security = new PeerSecurity(config, introduction: default);
        ClientSecurity first = security.ToBrokers;
        Assert.Equal((SecurityProtocol.Ssl, "/first"), (first.Protocol, first.Tls.TrustStoreLocation));
        Assert.Same(first, security.ToBrokers);

        Change("listener.name.ssl.ssl.truststore.location", "/second");
        Assert.Equal("/second", security.ToBrokers.Tls.TrustStoreLocation);

        Change("listener.name.ssl.ssl.enabled.protocols", "SSLv9");
        Assert.Equal("/second", security.ToBrokers.Tls.TrustStoreLocation);

        void Change(string name, string value)
        {
            (MetadataDelta delta, MetadataImage image) = stored.Store((ConfigResource.Broker(1), name, value));
            config.MetadataChanged(delta, image);
        }
    }

    [Fact]
    public void A_change_that_removes_the_protocol_of_a_listener_is_ignored_from_the_start()
    {
        var stored = new StoredConfigs();
        var config = new DynamicConfig(NodeOptions.Parse([new("node.id", "1"), new("security.inter.broker.protocol", "SSL")]), stored);
        (MetadataDelta delta, MetadataImage image) = stored.Store(
            (ConfigResource.Broker(1), "listener.security.protocol.map", "OTHER:PLAINTEXT")
        );
        config.MetadataChanged(delta, image);
        Assert.Equal(SecurityProtocol.Ssl, new PeerSecurity(config, introduction: default).ToBrokers.Protocol);
    }

    [Theory]
    [InlineData("oauthbearer.")]
    [InlineData("")]
    public void Nodes_log_in_with_the_keys_of_the_mechanism_or_the_listener(string mechanism)
    {
        NodeConfiguration configuration = NodeConfiguration.Load(
            $"""
            node.id=1
            process.roles=broker,controller
            log.dirs=/data
            listeners=INSIDE://:9092,CONTROLLER://:9093
            advertised.listeners=INSIDE://localhost:9092
            controller.listener.names=CONTROLLER
            controller.quorum.voters=1@localhost:9093
            inter.broker.listener.name=INSIDE
            listener.security.protocol.map=INSIDE:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT
            listener.name.inside.sasl.enabled.mechanisms=OAUTHBEARER
            listener.name.inside.sasl.mechanism.inter.broker.protocol=OAUTHBEARER
            listener.name.inside.sasl.kerberos.service.name=kafka
            listener.name.inside.{mechanism}sasl.oauthbearer.token.endpoint.url=https://idp.example/token
            listener.name.inside.{mechanism}sasl.oauthbearer.client.credentials.client.id=node
            listener.name.inside.{mechanism}sasl.oauthbearer.client.credentials.client.secret=secret
            listener.name.inside.{mechanism}sasl.oauthbearer.scope=cluster
            sasl.oauthbearer.scope=other
            """,
            []
        );
        SaslOptions login = NodeSecurity.ToBrokers(configuration.Options.Values).Sasl;
        Assert.Equal(
            ("https://idp.example/token", "node", "secret", "cluster"),
            (login.TokenEndpoint, login.UserName, login.Password, login.Scope)
        );
        Assert.Empty(configuration.Warnings);
    }
}
