using Moldau.Client.Consuming;
using Moldau.Client.Groups;
using Moldau.Client.Producing;
using Moldau.Client.Security;
using Moldau.Protocol.Compression;

namespace Moldau.Client.Tests;

public sealed class KafkaPropertiesTests
{
    private static readonly ClientOptions Secured = ClientOptions.For("any:1") with
    {
        Security = new ClientSecurity
        {
            Protocol = SecurityProtocol.SaslSsl,
            Tls = new TlsOptions
            {
                TrustStoreCertificates = "ca",
                KeyStoreLocation = "own.pem",
                Protocols = ["TLSv1.3"],
            },
            Sasl = new SaslOptions
            {
                Mechanism = "PLAIN",
                UserName = "alice",
                Password = "a",
            },
        },
    };

    [Theory]
    [InlineData("acks", "2")]
    [InlineData("auto.offset.reset", "by_duration:1 hour")]
    [InlineData("auto.offset.reset", "by_duration:-PT1H")]
    [InlineData("auto.offset.reset", "by_duration:P1M")]
    [InlineData("auto.offset.reset", "begin")]
    [InlineData("partition.assignment.strategy", "com.example.Own")]
    [InlineData("linger.ms", "5 ms")]
    [InlineData("enable.auto.commit", "yes")]
    public void An_invalid_value_is_refused_with_name_and_value(string name, string value)
    {
        KafkaPropertyException refused = Assert.Throws<KafkaPropertyException>(() =>
        {
            KafkaProperties properties = Of((name, value));
            properties.ApplyTo(new ProducerOptions());
            properties.ApplyTo(new ConsumerOptions());
        });
        Assert.StartsWith($"{name}={value}: expected", refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("security.protocol", "TLS")]
    [InlineData("sasl.login.read.timeout.ms", "soon")]
    [InlineData("sasl.login.refresh.window.factor", "2")]
    [InlineData("ssl.endpoint.identification.algorithm", "dns")]
    [InlineData("ssl.enabled.protocols", "TLSv1.2,SSLv3")]
    [InlineData("ssl.protocol", "SSLv3")]
    [InlineData("ssl.protocol", "TLSv1.1")]
    public void An_invalid_value_of_security_is_refused_with_its_key_apart_from_the_reason(string name, string value)
    {
        KafkaPropertyException error = Assert.Throws<KafkaPropertyException>(() => Of((name, value)).ToSecurity());

        Assert.Equal((name, value), (error.Name, error.Value));
        Assert.DoesNotContain(name, error.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void A_malformed_login_module_is_refused_with_its_key_apart_from_the_reason_and_without_its_value()
    {
        var properties = new KafkaProperties(new Dictionary<string, string> { ["sasl.jaas.config"] = "M required password=hunter2" });

        KafkaPropertyException error = Assert.Throws<KafkaPropertyException>(() => properties.ToSecurity());

        Assert.Equal(("sasl.jaas.config", "[hidden]"), (error.Name, error.Value));
        Assert.StartsWith("line 1, column ", error.Reason, StringComparison.Ordinal);
        Assert.Equal($"sasl.jaas.config: {error.Reason}", error.Message);
    }

    [Fact]
    public void A_level_that_the_codec_does_not_support_is_refused() =>
        Assert.Throws<KafkaPropertyException>(() =>
            Of(("compression.type", "zstd"), ("compression.zstd.level", "99")).ApplyTo(new ProducerOptions())
        );

    [Fact]
    public void Names_without_effect_are_listed() =>
        Assert.Equal(
            ["ack", "metrics.recording.level"],
            Of(("metrics.recording.level", "INFO"), ("linger.ms", "1"), ("ack", "1")).UnknownNames
        );

    [Fact]
    public void Properties_replace_options_and_empty_ones_do_not()
    {
        KafkaProperties properties = Of(
            ("client.id", "shop"),
            ("security.protocol", "SSL"),
            ("compression.type", "gzip"),
            ("compression.gzip.level", "9"),
            ("linger.ms", ""),
            ("group.id", "billing"),
            ("enable.auto.commit", "false"),
            ("auto.offset.reset", "by_duration:pt1h30m"),
            ("partition.assignment.strategy", "org.apache.kafka.clients.consumer.CooperativeStickyAssignor, range")
        );
        ClientOptions client = properties.ApplyTo(ClientOptions.For("any:1"));
        ProducerOptions producer = properties.ApplyTo(new ProducerOptions { Linger = TimeSpan.FromSeconds(1) });
        ConsumerOptions consumer = properties.ApplyTo(new ConsumerOptions());
        Assert.Equal(("shop", SecurityProtocol.Ssl), (client.ClientId, client.Security.Protocol));
        Assert.Equal((CompressionType.Gzip, 9, 1), (producer.Compression, producer.CompressionLevel, producer.Linger.TotalSeconds));
        Assert.Equal(("billing", false), (consumer.GroupId, consumer.AutoCommit));
        Assert.Equal((OffsetReset.ByDuration, TimeSpan.FromMinutes(90)), (consumer.OffsetReset, consumer.OffsetResetAge));
        Assert.Collection(
            consumer.Assignors,
            static first => Assert.IsType<CooperativeStickyAssignor>(first),
            static second => Assert.IsType<RangeAssignor>(second)
        );
    }

    [Theory]
    [InlineData("client.id", "shop")]
    [InlineData("security.protocol", "")]
    [InlineData("ssl.keystore.password", "secret")]
    [InlineData("sasl.mechanism", "PLAIN")]
    public void Security_that_the_properties_do_not_name_is_kept(string name, string value)
    {
        ClientSecurity result = Of((name, value)).ApplyTo(Secured).Security;
        Assert.Equal(SecurityProtocol.SaslSsl, result.Protocol);
        Assert.Equal(("ca", "own.pem"), (result.Tls.TrustStoreCertificates, result.Tls.KeyStoreLocation));
        Assert.Equal(["TLSv1.3"], result.Tls.Protocols);
        Assert.Equal(Secured.Security.Sasl, result.Sasl);
    }

    [Fact]
    public void Stores_and_logins_of_the_properties_replace_those_in_another_form()
    {
        ClientSecurity result = Of(
                ("ssl.truststore.location", "ca.crt"),
                ("ssl.keystore.certificate.chain", "chain"),
                ("ssl.keystore.key", "key"),
                ("sasl.jaas.config", "org.apache.kafka.common.security.plain.PlainLoginModule required username=bob password=b;")
            )
            .ApplyTo(Secured)
            .Security;
        Assert.Equal(("ca.crt", "key"), (result.Tls.TrustStoreLocation, result.Tls.KeyStoreKey));
        Assert.Null(result.Tls.TrustStoreCertificates ?? result.Tls.KeyStoreLocation ?? result.Sasl.UserName);
        Assert.Equal((SecurityProtocol.SaslSsl, "PLAIN"), (result.Protocol, result.Sasl.Mechanism));
    }

    private static KafkaProperties Of(params (string Name, string Value)[] properties) =>
        new(properties.Select(static each => new KeyValuePair<string, string>(each.Name, each.Value)));
}
