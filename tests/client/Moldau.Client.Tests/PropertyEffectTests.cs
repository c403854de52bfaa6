using System.Collections;
using System.Reflection;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Sharing;

namespace Moldau.Client.Tests;

/// <summary>Tests that each name of <see cref="KafkaProperties.Names"/> changes the options of all kinds of clients that have it in Kafka.</summary>
public sealed class PropertyEffectTests
{
    private const string Client = "client",
        Producer = "producer",
        Consumer = "consumer",
        Share = "share",
        Consumers = "consumer share",
        Tls = "security.protocol=SSL",
        OAuth = "sasl.mechanism=OAUTHBEARER";

    // These are no options: callers read the first one, and the others are checked.
    private static readonly string[] Others = ["bootstrap.servers", "ssl.truststore.type", "ssl.keystore.type"];

    private static readonly (string Setting, string Kinds, string? Needs)[] Effects =
    [
        .. Of(
            Client,
            "client.id=a default.api.timeout.ms=7 socket.connection.setup.timeout.ms=7 metadata.max.age.ms=7 retry.backoff.ms=7",
            "retry.backoff.max.ms=7 reconnect.backoff.ms=7 reconnect.backoff.max.ms=7 connections.max.idle.ms=7 enable.metrics.push=false",
            "security.protocol=SSL sasl.mechanism=PLAIN sasl.oauthbearer.token.endpoint.url=file:/token sasl.oauthbearer.scope=a",
            "sasl.kerberos.service.name=a sasl.login.connect.timeout.ms=7 sasl.login.read.timeout.ms=7 sasl.login.retry.backoff.ms=7",
            "sasl.login.retry.backoff.max.ms=7 sasl.login.refresh.window.factor=0.6 sasl.login.refresh.window.jitter=0.1",
            "sasl.login.refresh.min.period.seconds=7 sasl.login.refresh.buffer.seconds=7 ssl.truststore.location=a ssl.truststore.password=a",
            "ssl.truststore.certificates=a ssl.keystore.location=a ssl.keystore.password=a ssl.key.password=a ssl.keystore.key=a",
            "ssl.keystore.certificate.chain=a ssl.endpoint.identification.algorithm= ssl.enabled.protocols=TLSv1.3 ssl.protocol=TLSv1.2",
            "ssl.cipher.suites=TLS_AES_128_GCM_SHA256 moldau.follow.cluster.change=true metadata.cluster.check.enable=false"
        ),
        ("sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username=a password=b;", Client, null),
        ("sasl.oauthbearer.client.credentials.client.id=a", Client, OAuth),
        ("sasl.oauthbearer.client.credentials.client.secret=a", Client, OAuth),
        ("request.timeout.ms=7", "client producer", null),
        ("client.rack=a", "producer consumer share", null),
        ("partitioner.rack.aware=true", Producer, "client.rack=a"),
        .. Of(
            Producer,
            "acks=1 compression.type=lz4 linger.ms=7 batch.size=7 max.request.size=7 buffer.memory=7 max.block.ms=7 delivery.timeout.ms=7",
            "transaction.timeout.ms=7 enable.idempotence=false max.in.flight.requests.per.connection=1 transactional.id=a"
        ),
        ("compression.gzip.level=7", Producer, "compression.type=gzip"),
        ("compression.lz4.level=7", Producer, "compression.type=lz4"),
        ("compression.zstd.level=7", Producer, "compression.type=zstd"),
        .. Of(
            Consumer,
            "group.instance.id=a group.protocol=consumer group.remote.assignor=a auto.offset.reset=earliest isolation.level=read_committed",
            "max.partition.fetch.bytes=7 session.timeout.ms=7000 heartbeat.interval.ms=7 enable.auto.commit=false auto.commit.interval.ms=7",
            "partition.assignment.strategy=roundrobin"
        ),
        .. Of(
            Consumers,
            "group.id=a fetch.min.bytes=7 fetch.max.bytes=7 fetch.max.wait.ms=7 check.crcs=false max.poll.interval.ms=7",
            "allow.auto.create.topics=false max.poll.records=7"
        ),
        .. Of(Share, "share.acquire.mode=record_limit share.acknowledgement.mode=explicit"),
    ];

    public static TheoryData<string, string, string?> Settings => [.. Effects];

    [Fact]
    public void Every_known_name_is_tested() =>
        Assert.Equal(
            KafkaProperties.Names.Order(StringComparer.Ordinal),
            Effects.Select(static each => each.Setting.Split('=')[0]).Concat(Others).Order(StringComparer.Ordinal)
        );

    [Theory, MemberData(nameof(Settings))]
    public void A_known_name_changes_the_options_of_its_kinds_of_clients(string setting, string kinds, string? needs)
    {
        Dictionary<string, string> before = Apply(needs),
            after = Apply(needs, setting);
        Assert.Equal(kinds, string.Join(' ', before.Keys.Where(kind => before[kind] != after[kind])));
    }

    [Theory, InlineData("ssl.truststore.type"), InlineData("ssl.keystore.type")]
    public void A_type_of_store_that_cannot_be_read_is_refused(string name)
    {
        Assert.All(["PEM", "pkcs12", "JKS"], type => Assert.Equal(Apply(Tls), Apply(Tls, $"{name}={type}")));
        Assert.Throws<KafkaPropertyException>(() => Apply(Tls, $"{name}=PKCS11"));
    }

    [Theory]
    [InlineData("ssl.keystore.type=PKCS11", null, null)]
    [InlineData("ssl.keystore.type=PFX", Tls, "ssl.keystore.location=a.pfx")]
    [InlineData("ssl.truststore.type=JCEKS", Tls, "ssl.truststore.location=a.jks")]
    [InlineData("ssl.truststore.type=Windows-ROOT", Tls, null)]
    public void Another_type_of_store_is_accepted_where_it_does_not_matter(string type, string? protocol, string? store) =>
        Assert.Equal(Apply(protocol, store), Apply(protocol, store, type));

    [Theory]
    [InlineData("security.protocol", "Plaintext=PLAINTEXT Ssl=SSL SaslPlaintext=SASL_PLAINTEXT SaslSsl=SASL_SSL")]
    [InlineData("sasl.mechanism", "Gssapi=GSSAPI Plain=PLAIN ScramSha256=SCRAM-SHA-256 ScramSha512=SCRAM-SHA-512 OAuthBearer=OAUTHBEARER")]
    [InlineData("ssl.endpoint.identification.algorithm", "None= Https=https")]
    [InlineData("acks", "None=0 Leader=1 All=-1")]
    [InlineData("compression.type", "None=none Gzip=gzip Snappy=snappy Lz4=lz4 Zstd=zstd")]
    [InlineData("auto.offset.reset", "Latest=latest Earliest=earliest Error=none smallest=earliest by_duration:pt1h=by_duration:PT1H")]
    [InlineData("isolation.level", "ReadUncommitted=read_uncommitted ReadCommitted=read_committed")]
    [InlineData("partition.assignment.strategy", "Range=range RoundRobin=roundrobin CooperativeSticky=cooperative-sticky")]
    [InlineData("group.protocol", "Classic=classic Consumer=consumer")]
    [InlineData("share.acquire.mode", "RecordLimit=record_limit")]
    [InlineData("enable.idempotence", "False=false")]
    public void Confluents_spellings_mean_the_same_as_Kafkas(string name, string pairs)
    {
        foreach (string[] pair in pairs.Split(' ').Select(static pair => pair.Split('=')))
        {
            string[] spellings =
            [
                pair[0],
                pair[0].ToUpperInvariant(),
                $" {pair[0].ToLowerInvariant()}\t",
                pair[1].ToUpperInvariant(),
                pair[1].ToLowerInvariant(),
            ];
            Assert.All(spellings, spelling => Assert.Equal(Apply($"{name}={pair[1]}"), Apply($"{name}={spelling}")));
        }
    }

    private static IEnumerable<(string, string, string?)> Of(string kinds, params string[] lines) =>
        lines.SelectMany(static line => line.Split(' ')).Select(setting => (setting, kinds, (string?)null));

    private static Dictionary<string, string> Apply(params string?[] settings)
    {
        var properties = new KafkaProperties(
            settings
                .OfType<string>()
                .Select(static setting => setting.Split('=', 2))
                .Select(static pair => KeyValuePair.Create(pair[0], pair[1]))
        );
        return new()
        {
            [Client] = Describe(properties.ApplyTo(ClientOptions.For("any:1"))),
            [Producer] = Describe(properties.ApplyTo(new ProducerOptions())),
            [Consumer] = Describe(properties.ApplyTo(new ConsumerOptions())),
            [Share] = Describe(properties.ApplyTo(new ShareConsumerOptions { GroupId = "g" })),
        };
    }

    // By fields, because ToString leaves out secrets.
    private static string Describe(object? value) =>
        value switch
        {
            IEnumerable items and not string => string.Join(',', items.Cast<object>().Select(Describe)),
            not (null or Enum) when value.GetType() is var type && type.Assembly == typeof(KafkaProperties).Assembly =>
                $"{type.Name}({Describe(type.GetFields(BindingFlags.Instance | BindingFlags.NonPublic).Select(field => field.GetValue(value)))})",
            _ => $"{value}",
        };
}
