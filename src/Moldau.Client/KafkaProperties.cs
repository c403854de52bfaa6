using System.Globalization;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Groups;
using Moldau.Client.Producing;
using Moldau.Client.Security;
using Moldau.Client.Sharing;
using Moldau.Protocol;
using Moldau.Protocol.Compression;

namespace Moldau.Client;

/// <summary>
/// Represents client properties with Kafka's names, such as <c>linger.ms</c>, and applies them to options. One set may hold properties of
/// clients, producers and consumers. Empty values count as missing. Names of choices may have any letter case, and the spelling of
/// Confluent.Kafka's enums, such as <c>ReadCommitted</c>.
/// </summary>
public sealed class KafkaProperties
{
    private readonly Dictionary<string, string> values;

    /// <summary>Initializes a set of properties.</summary>
    /// <exception cref="ArgumentException">A name occurs twice.</exception>
    public KafkaProperties(IEnumerable<KeyValuePair<string, string>> properties) =>
        values = new(
            properties.Select(static pair => new KeyValuePair<string, string>(pair.Key, pair.Value.Trim())),
            StringComparer.Ordinal
        );

    /// <summary>Gets the names that have an effect.</summary>
    public static IReadOnlyList<string> Names { get; } =
    [
        "bootstrap.servers",
        "client.id",
        "request.timeout.ms",
        "default.api.timeout.ms",
        "socket.connection.setup.timeout.ms",
        "metadata.max.age.ms",
        "retry.backoff.ms",
        "retry.backoff.max.ms",
        "reconnect.backoff.ms",
        "reconnect.backoff.max.ms",
        "connections.max.idle.ms",
        "enable.metrics.push",
        "moldau.follow.cluster.change",
        "security.protocol",
        "sasl.mechanism",
        "sasl.jaas.config",
        "sasl.oauthbearer.token.endpoint.url",
        "sasl.oauthbearer.scope",
        "sasl.kerberos.service.name",
        "sasl.login.connect.timeout.ms",
        "sasl.login.read.timeout.ms",
        "sasl.login.retry.backoff.ms",
        "sasl.login.retry.backoff.max.ms",
        "sasl.login.refresh.window.factor",
        "sasl.login.refresh.window.jitter",
        "sasl.login.refresh.min.period.seconds",
        "sasl.login.refresh.buffer.seconds",
        "sasl.oauthbearer.client.credentials.client.id",
        "sasl.oauthbearer.client.credentials.client.secret",
        "acks",
        "compression.type",
        "linger.ms",
        "batch.size",
        "max.request.size",
        "buffer.memory",
        "max.block.ms",
        "delivery.timeout.ms",
        "transaction.timeout.ms",
        "enable.idempotence",
        "max.in.flight.requests.per.connection",
        "group.id",
        "group.instance.id",
        "group.protocol",
        "group.remote.assignor",
        "auto.offset.reset",
        "isolation.level",
        "client.rack",
        "fetch.min.bytes",
        "fetch.max.bytes",
        "fetch.max.wait.ms",
        "max.partition.fetch.bytes",
        "check.crcs",
        "share.acquire.mode",
        "share.acknowledgement.mode",
        "session.timeout.ms",
        "heartbeat.interval.ms",
        "max.poll.interval.ms",
        "ssl.truststore.location",
        "ssl.truststore.type",
        "ssl.truststore.password",
        "ssl.truststore.certificates",
        "ssl.keystore.location",
        "ssl.keystore.type",
        "ssl.keystore.password",
        "ssl.key.password",
        "ssl.keystore.certificate.chain",
        "ssl.keystore.key",
        "ssl.endpoint.identification.algorithm",
        "ssl.enabled.protocols",
        "ssl.protocol",
        "ssl.cipher.suites",
        "transactional.id",
        "compression.gzip.level",
        "compression.lz4.level",
        "compression.zstd.level",
        "allow.auto.create.topics",
        "enable.auto.commit",
        "auto.commit.interval.ms",
        "max.poll.records",
        "partition.assignment.strategy",
    ];

    /// <summary>Gets the names of Confluent's serializers that Moldau.Client.Schemas reads.</summary>
    internal static IReadOnlyList<string> RegistryNames { get; } =
    [
        "schema.registry.url",
        "basic.auth.credentials.source",
        "basic.auth.user.info",
        "bearer.auth.token",
        "auto.register.schemas",
        "use.latest.version",
        "normalize.schemas",
        "value.subject.name.strategy",
        "max.retries",
        "retries.wait.ms",
        "http.read.timeout.ms",
    ];

    /// <summary>Gets the names in this set that have no effect.</summary>
    public IReadOnlyList<string> UnknownNames =>
        [.. values.Keys.Except(Names, StringComparer.Ordinal).Where(name => !IsBuiltIn(name, values[name])).Order(StringComparer.Ordinal)];

    /// <summary>Gets the value of a property; null if it is missing or empty.</summary>
    public string? this[string name] => values.GetValueOrDefault(name) is { Length: > 0 } text ? text : null;

    /// <summary>Returns the security options.</summary>
    /// <exception cref="FormatException">A property has an invalid value.</exception>
    public ClientSecurity ToSecurity() => ApplyKeysTo(new ClientSecurity());

    /// <summary>Returns options in which the properties replace values. <c>bootstrap.servers</c> is left to the caller.</summary>
    /// <exception cref="FormatException">A property has an invalid value.</exception>
    public ClientOptions ApplyTo(ClientOptions options) =>
        options with
        {
            ClientId = this["client.id"] ?? options.ClientId,
            Security = ApplyKeysTo(options.Security),
            RequestTimeout = GetTime("request.timeout.ms") ?? options.RequestTimeout,
            OperationTimeout = GetTime("default.api.timeout.ms") ?? options.OperationTimeout,
            ConnectTimeout = GetTime("socket.connection.setup.timeout.ms") ?? options.ConnectTimeout,
            MetadataMaxAge = GetTime("metadata.max.age.ms") ?? options.MetadataMaxAge,
            RetryBackoff = GetTime("retry.backoff.ms") ?? options.RetryBackoff,
            RetryBackoffMax = GetTime("retry.backoff.max.ms") ?? options.RetryBackoffMax,
            ReconnectBackoff = GetTime("reconnect.backoff.ms") ?? options.ReconnectBackoff,
            ReconnectBackoffMax = GetTime("reconnect.backoff.max.ms") ?? options.ReconnectBackoffMax,
            MetricsPush = GetFlag("enable.metrics.push") ?? options.MetricsPush,
            FollowClusterChange = GetFlag("moldau.follow.cluster.change") ?? options.FollowClusterChange,
            // As in Java, -1 is no limit.
            ConnectionIdleMax =
                this["connections.max.idle.ms"] == "-1"
                    ? Timeout.InfiniteTimeSpan
                    : GetTime("connections.max.idle.ms", minimum: 1) ?? options.ConnectionIdleMax,
        };

    /// <summary>Returns options in which the properties replace values.</summary>
    /// <exception cref="FormatException">A property has an invalid value.</exception>
    public ProducerOptions ApplyTo(ProducerOptions options)
    {
        ProducerOptions result = ApplyKeysTo(options);
        string level = $"compression.{result.Compression.ToString().ToLowerInvariant()}.level";
        if (this[level] is not { } text)
            return result;
        return
            int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int number)
            && CompressionLevels.IsValid(result.Compression, number)
            ? result with
            {
                CompressionLevel = number,
            }
            : throw new KafkaPropertyException(level, text, "the codec does not support this level");
    }

    /// <summary>Returns options in which the properties replace values.</summary>
    /// <exception cref="FormatException">A property has an invalid value.</exception>
    public ConsumerOptions ApplyTo(ConsumerOptions options)
    {
        ConsumerOptions result = ApplyKeysTo(options);
        if (result.GroupProtocol == GroupProtocol.Consumer || result.HeartbeatInterval < result.SessionTimeout)
            return result;
        throw new KafkaPropertyException(
            "heartbeat.interval.ms",
            $"{result.HeartbeatInterval.TotalMilliseconds}",
            $"must be less than session.timeout.ms, which is {result.SessionTimeout.TotalMilliseconds}"
        );
    }

    /// <summary>Returns options in which the properties replace values.</summary>
    /// <exception cref="FormatException">A property has an invalid value.</exception>
    public ShareConsumerOptions ApplyTo(ShareConsumerOptions options) =>
        options with
        {
            GroupId = this["group.id"] ?? options.GroupId,
            AcknowledgementMode = GetChoice<AcknowledgementMode?>(
                "share.acknowledgement.mode",
                ("implicit", AcknowledgementMode.Implicit),
                ("explicit", AcknowledgementMode.Explicit)
            ) ?? options.AcknowledgementMode,
            AcquireMode = GetChoice<AcquireMode?>(
                "share.acquire.mode",
                ("batch_optimized", AcquireMode.BatchOptimized),
                ("record_limit", AcquireMode.RecordLimit)
            ) ?? options.AcquireMode,
            PollRecordsMax = GetInt("max.poll.records", minimum: 1) ?? options.PollRecordsMax,
            AllowTopicCreation = GetFlag("allow.auto.create.topics") ?? options.AllowTopicCreation,
            Rack = this["client.rack"] ?? options.Rack,
            FetchBytesMin = GetInt("fetch.min.bytes") ?? options.FetchBytesMin,
            FetchBytesMax = GetInt("fetch.max.bytes") ?? options.FetchBytesMax,
            FetchWaitMax = GetTime("fetch.max.wait.ms") ?? options.FetchWaitMax,
            CheckCrcs = GetFlag("check.crcs") ?? options.CheckCrcs,
            PollIntervalMax = GetTime("max.poll.interval.ms", minimum: 1) ?? options.PollIntervalMax,
        };

    private ClientSecurity ApplyKeysTo(ClientSecurity security)
    {
        // An empty ssl.endpoint.identification.algorithm has a meaning of its own, so that empty values are not left out.
        ClientSecurity result = security.With(values.GetValueOrDefault);
        // The format of a file or text is recognized by its content. Without one, other types stand for stores of the system or of a
        // device, such as PKCS11. Of these, the client has only the authorities of the system.
        if (result is { UsesTls: true, Tls: { TrustStoreLocation: null, TrustStoreCertificates: null, TrustedCertificates: null } })
            CheckStoreType("ssl.truststore.type", "Windows-ROOT", "KeychainStore", "KeychainStore-ROOT");
        if (result is { UsesTls: true, Tls: { KeyStoreLocation: null, KeyStoreKey: null, Certificate: null } })
            CheckStoreType("ssl.keystore.type");
        return result;
    }

    private ProducerOptions ApplyKeysTo(ProducerOptions options) =>
        options with
        {
            Acks = GetChoice<Acks?>(
                "acks",
                ("all", Acks.All),
                ("-1", Acks.All),
                ("leader", Acks.Leader),
                ("1", Acks.Leader),
                ("none", Acks.None),
                ("0", Acks.None)
            ) ?? options.Acks,
            Compression =
                this["compression.type"] is not { } name ? options.Compression
                : CompressionNames.TryParse(name.ToLowerInvariant(), out CompressionType? codec) && codec is not null ? codec.Value
                : throw new KafkaPropertyException("compression.type", name, "expected none, gzip, snappy, lz4 or zstd"),
            Linger = GetTime("linger.ms") ?? options.Linger,
            BatchBytes = GetInt("batch.size") ?? options.BatchBytes,
            RequestBytesMax = GetInt("max.request.size", minimum: 1) ?? options.RequestBytesMax,
            BufferBytes = GetLong("buffer.memory", minimum: 1) ?? options.BufferBytes,
            BlockTimeout = GetTime("max.block.ms") ?? options.BlockTimeout,
            DeliveryTimeout = GetTime("delivery.timeout.ms") ?? options.DeliveryTimeout,
            Idempotence = GetFlag("enable.idempotence") ?? options.Idempotence,
            TransactionalId = this["transactional.id"] ?? options.TransactionalId,
            TransactionTimeout = GetTime("transaction.timeout.ms", minimum: 1) ?? options.TransactionTimeout,
            RequestTimeout = GetTime("request.timeout.ms") ?? options.RequestTimeout,
            InFlightMax = GetInt("max.in.flight.requests.per.connection") is { } requests
                ? Math.Clamp(requests, 1, 5)
                : options.InFlightMax,
        };

    private ConsumerOptions ApplyKeysTo(ConsumerOptions options)
    {
        (OffsetReset reset, TimeSpan age) = GetReset() ?? (options.OffsetReset, options.OffsetResetAge);
        return options with
        {
            GroupId = this["group.id"] ?? options.GroupId,
            GroupInstanceId = this["group.instance.id"] ?? options.GroupInstanceId,
            GroupProtocol = GetChoice<GroupProtocol?>(
                "group.protocol",
                ("classic", GroupProtocol.Classic),
                ("consumer", GroupProtocol.Consumer)
            ) ?? options.GroupProtocol,
            RemoteAssignor = this["group.remote.assignor"] ?? options.RemoteAssignor,
            OffsetReset = reset,
            OffsetResetAge = age,
            AutoCommit = GetFlag("enable.auto.commit") ?? options.AutoCommit,
            AutoCommitInterval = GetTime("auto.commit.interval.ms") ?? options.AutoCommitInterval,
            AllowTopicCreation = GetFlag("allow.auto.create.topics") ?? options.AllowTopicCreation,
            PollRecordsMax = GetInt("max.poll.records", minimum: 1) ?? options.PollRecordsMax,
            Assignors = GetAssignors() ?? options.Assignors,
            StatedIsolation = GetChoice<IsolationLevel?>(
                "isolation.level",
                ("read_uncommitted", IsolationLevel.ReadUncommitted),
                ("read_committed", IsolationLevel.ReadCommitted)
            ) ?? options.StatedIsolation,
            Rack = this["client.rack"] ?? options.Rack,
            FetchBytesMin = GetInt("fetch.min.bytes") ?? options.FetchBytesMin,
            FetchBytesMax = GetInt("fetch.max.bytes") ?? options.FetchBytesMax,
            FetchWaitMax = GetTime("fetch.max.wait.ms") ?? options.FetchWaitMax,
            PartitionBytesMax = GetInt("max.partition.fetch.bytes") ?? options.PartitionBytesMax,
            CheckCrcs = GetFlag("check.crcs") ?? options.CheckCrcs,
            SessionTimeout = GetTime("session.timeout.ms", minimum: 1) ?? options.SessionTimeout,
            HeartbeatInterval = GetTime("heartbeat.interval.ms", minimum: 1) ?? options.HeartbeatInterval,
            PollIntervalMax = GetTime("max.poll.interval.ms", minimum: 1) ?? options.PollIntervalMax,
        };
    }

    private (OffsetReset Reset, TimeSpan Age)? GetReset()
    {
        const string name = "auto.offset.reset",
            byDuration = "by_duration:";
        if (this[name] is not { } text)
            return null;
        // The first name is Kafka's, the others are librdkafka's.
        switch (text.ToLowerInvariant())
        {
            case "latest" or "largest" or "end":
                return (OffsetReset.Latest, default);
            case "earliest" or "smallest" or "beginning":
                return (OffsetReset.Earliest, default);
            case "none" or "error":
                return (OffsetReset.None, default);
        }

        if (
            text.StartsWith(byDuration, StringComparison.OrdinalIgnoreCase)
            && JavaDuration.TryParseAge(text.AsSpan(byDuration.Length), out TimeSpan age)
        )
            return (OffsetReset.ByDuration, age);
        throw new KafkaPropertyException(
            name,
            text,
            "expected one of latest, earliest, none, or by_duration: with a duration in days, hours, minutes and seconds such as PT1H30M"
        );
    }

    private IReadOnlyList<IPartitionAssignor>? GetAssignors()
    {
        const string name = "partition.assignment.strategy";
        return this[name]
            ?.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            // Java's client takes the names of its classes.
            .Select<string, IPartitionAssignor>(assignor =>
                assignor[(assignor.LastIndexOf('.') + 1)..].ToLowerInvariant() switch
                {
                    "range" or "rangeassignor" => new RangeAssignor(),
                    "roundrobin" or "roundrobinassignor" => new RoundRobinAssignor(),
                    "cooperative-sticky" or "cooperativesticky" or "cooperativestickyassignor" => new CooperativeStickyAssignor(),
                    _ => throw new KafkaPropertyException(name, assignor, "expected range, roundrobin or cooperative-sticky"),
                }
            )
            .ToArray();
    }

    private void CheckStoreType(string key, params string[] ofSystem)
    {
        string[] known = ["PEM", "PKCS12", "JKS", .. ofSystem];
        if (this[key] is { } type && !Array.Exists(known, type.Spells))
            throw new KafkaPropertyException(key, type, "expected PEM, PKCS12 or JKS: export the store to a file in one of these formats");
    }

    // Java clients need this class for access tokens. Moldau does the same without it.
    private static bool IsBuiltIn(string name, string value) =>
        name == "sasl.login.callback.handler.class"
        && value.StartsWith("org.apache.kafka.common.security.oauthbearer.", StringComparison.Ordinal);

    private long? GetLong(string key, long minimum = 0)
    {
        if (this[key] is not { } text)
            return null;
        return long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long number) && number >= minimum
            ? number
            : throw new KafkaPropertyException(
                key,
                text,
                minimum == 0 ? "expected a whole number" : $"expected a whole number of at least {minimum}"
            );
    }

    internal int? GetInt(string key, long minimum = 0) => GetLong(key, minimum) is { } number ? (int)Math.Min(number, int.MaxValue) : null;

    internal TimeSpan? GetTime(string key, long minimum = 0) =>
        GetLong(key, minimum) is { } number ? TimeSpan.FromMilliseconds(Math.Min(number, int.MaxValue)) : null;

    internal bool? GetFlag(string key) => GetChoice<bool?>(key, ("true", true), ("false", false));

    internal T? GetChoice<T>(string key, params (string Name, T Value)[] choices)
    {
        if (this[key] is not { } text)
            return default;
        foreach ((string name, T value) in choices)
        {
            if (text.Spells(name))
                return value;
        }

        throw new KafkaPropertyException(key, text, $"expected one of {string.Join(", ", choices.Select(static choice => choice.Name))}");
    }
}
