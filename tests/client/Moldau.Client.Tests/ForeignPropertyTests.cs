using System.Text;
using System.Text.Json;
using Moldau.Client.Clusters;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Security;
using Moldau.Client.Serialization;
using Moldau.Client.Tests.Simulated;
using Moldau.Protocol;
using Moldau.Protocol.Compression;

namespace Moldau.Client.Tests;

/// <summary>Tests the settings of programs that come from Confluent.Kafka and Testcontainers.</summary>
public sealed class ForeignPropertyTests
{
    private static readonly ClientOptions Any = ClientOptions.For("any:1");

    [Fact]
    public void The_names_of_Confluents_configs_are_applied()
    {
        KafkaProperties properties = Of(
            "SecurityProtocol=SaslSsl SaslMechanism=ScramSha512 SaslUsername=alice SaslPassword=a\"b SslCaLocation=ca.pem",
            "SslCertificateLocation=own.pem SslKeyLocation=own.key MessageTimeoutMs=7000 LingerMs=0.5 QueueBufferingMaxKbytes=2",
            "compression.codec=zstd CompressionLevel=7 MaxInFlight=1 MessageMaxBytes=999 FetchWaitMaxMs=7 GroupId=billing",
            "EnableAutoOffsetStore=False ConnectionsMaxIdleMs=0 BOOTSTRAP_SERVERS=a:1"
        );
        ClientSecurity security = properties.ApplyTo(Any).Security;
        ProducerOptions producer = properties.ApplyTo(new ProducerOptions());
        ConsumerOptions consumer = properties.ApplyTo(new ConsumerOptions());
        Assert.Empty(properties.UnknownNames);
        Assert.Equal(("SCRAM-SHA-512", "alice", "a\"b"), (security.Sasl.Mechanism, security.Sasl.UserName, security.Sasl.Password));
        Assert.Equal(
            ("ca.pem", "own.pem", "own.key"),
            (security.Tls.TrustStoreLocation, security.Tls.KeyStoreLocation, security.Tls.KeyLocation)
        );
        Assert.Equal((7, 0.5, 2048), (producer.DeliveryTimeout.TotalSeconds, producer.Linger.TotalMilliseconds, producer.BufferBytes));
        Assert.Equal(
            (CompressionType.Zstd, 7, 1, 999),
            (producer.Compression, producer.CompressionLevel, producer.InFlightMax, producer.RequestBytesMax)
        );
        Assert.Equal(("billing", 7, "a:1"), (consumer.GroupId, consumer.FetchWaitMax.TotalMilliseconds, properties["bootstrap.servers"]));
    }

    [Fact]
    public void The_OAuth_settings_of_Confluent_Cloud_are_applied()
    {
        KafkaProperties properties = Of(
            "SaslMechanism=OAuthBearer SaslOauthbearerMethod=Oidc SaslOauthbearerClientId=id SaslOauthbearerClientSecret=secret",
            "SaslOauthbearerTokenEndpointUrl=file:/token SaslOauthbearerExtensions=logicalCluster=lkc-1,identityPoolId=pool-2"
        );
        SaslOptions sasl = properties.ToSecurity().Sasl;
        Assert.Empty(properties.UnknownNames);
        Assert.Equal(("id", "secret", "file:/token"), (sasl.UserName, sasl.Password, sasl.TokenEndpoint));
        Assert.Equal(
            ("lkc-1", "pool-2"),
            (sasl.ReadLogin()!.Option("extension_logicalCluster"), sasl.ReadLogin()!.Option("extension_identityPoolId"))
        );
    }

    // The partitions that librdkafka 2.16 has chosen among 7 for the keys a, b, c, d and the empty key.
    [Theory]
    [InlineData("Consistent", "44020")]
    [InlineData("murmur2", "56012")]
    [InlineData("Murmur2Random", "56012")]
    [InlineData("fnv1a", "65302")]
    [InlineData("fnv1a_random", "65302")]
    public void A_partitioner_chooses_as_librdkafka_does(string name, string expected)
    {
        IPartitioner partitioner = Of($"Partitioner={name}").ApplyTo(new ProducerOptions()).Partitioner!;
        PartitionMetadata[] partitions =
        [
            .. Enumerable.Range(0, 7).Select(static i => new PartitionMetadata(i, ErrorCode.None, 1, 0, [1], [1], [])),
        ];
        var topic = new TopicMetadata("t", default, ErrorCode.None, false, partitions);
        string[] keys = ["a", "b", "c", "d", ""];
        Assert.Equal(
            expected,
            string.Concat(keys.Select(key => partitioner.Choose(topic, new("t", Encoding.UTF8.GetBytes(key), default))))
        );
    }

    [Fact]
    public void The_default_partitioner_of_librdkafka_has_its_name() =>
        Assert.IsType<LibrdkafkaPartitioner>(Of("partitioner=consistent_random").ApplyTo(new ProducerOptions()).Partitioner);

    [Theory, InlineData("partitioner=crc"), InlineData("partitioner.class=com.example.Own")]
    public void A_partitioner_that_cannot_be_had_is_refused(string setting) =>
        Assert.Throws<KafkaPropertyException>(() => Of(setting).ApplyTo(new ProducerOptions()));

    [Fact]
    public async Task A_client_without_a_host_warns_once_of_what_has_no_effect()
    {
        KafkaProperties properties = Of(
            "message.timeout.ms=1 delivery.timeout.ms=2 EnablePartitionEof=true lingr.ms=1 schema.registry.url=a"
        );
        using var log = new LogCollector();
        await using KafkaClient client = KafkaClient.Create(properties.ApplyTo(Any with { LoggerFactory = log }));
        await using var producer = new Producer(client, properties.ApplyTo(new ProducerOptions()));
        Assert.EndsWith(": enable.partition.eof, lingr.ms, message.timeout.ms", Assert.Single(log.Lines), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("plaintext://host:9092/", "host"), InlineData("PLAINTEXT://[::1]:9092", "::1"), InlineData(" host:9092/ ", "host")]
    public void An_address_may_look_like_a_URL(string address, string host) =>
        Assert.Equal(new HostAndPort(host, 9092), HostAndPort.Parse(Assert.Single(ClientOptions.For(address).BootstrapServers)));

    [Theory, InlineData("SSL://any:1"), InlineData("sasl_ssl://any:1/"), InlineData("SASL_PLAINTEXT://any:1")]
    public void A_scheme_that_the_options_do_not_have_is_refused(string address) =>
        Assert.Contains(
            "security.protocol",
            Assert.Throws<ArgumentException>(() => KafkaClient.Create(address)).Message,
            StringComparison.Ordinal
        );

    [Fact]
    public void JSON_options_without_a_resolver_use_reflection()
    {
        ISerde<Parcel> serde = SerdeSet.Default.WithJson(new JsonSerializerOptions(JsonSerializerDefaults.Web)).Get<Parcel>();
        var bytes = new System.Buffers.ArrayBufferWriter<byte>();
        serde.Serialize(new Parcel(7), bytes, default);
        Assert.Equal("""{"weight":7}""", Encoding.UTF8.GetString(bytes.WrittenSpan));
        Assert.Equal(new Parcel(7), serde.Deserialize(bytes.WrittenMemory, default));
    }

    private static KafkaProperties Of(params string[] lines) =>
        new(
            lines
                .SelectMany(static line => line.Split(' '))
                .Select(static pair => KeyValuePair.Create(pair.Split('=', 2)[0], pair.Split('=', 2)[1]))
        );

    private sealed record Parcel(int Weight);
}
