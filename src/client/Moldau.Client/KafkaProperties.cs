using System.Globalization;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Groups;
using Moldau.Client.Producing;
using Moldau.Client.Security;
using Moldau.Client.Sharing;
using Moldau.Protocol;
using Moldau.Protocol.Compression;
using Moldau.Security.Sasl;

namespace Moldau.Client;

/// <summary>
/// Represents client properties with Kafka's names, such as <c>linger.ms</c>, and applies them to options. One set may hold properties of
/// clients, producers and consumers. Empty values count as missing. Names of choices may have any letter case, and the spelling of
/// Confluent.Kafka's enums, such as <c>ReadCommitted</c>.
/// </summary>
/// <remarks>
/// The names of librdkafka and of Confluent's <c>ClientConfig</c> work too, such as <c>partitioner</c>, <c>SaslUsername</c> and
/// <c>SslCaLocation</c>. A client that gets the options logs a warning with the <see cref="UnknownNames"/>.
/// </remarks>
public sealed class KafkaProperties
{
    /// <summary>What precedes the names <c>ssl.…</c> for a schema registry.</summary>
    internal const string RegistryPrefix = "schema.registry.";

    private readonly Dictionary<string, string> given;
    private readonly Dictionary<string, string> values;
    private readonly bool isExact;

    /// <summary>Initializes a set of properties.</summary>
    /// <exception cref="ArgumentException">A name occurs twice.</exception>
    /// <exception cref="FormatException">A value of librdkafka cannot be translated.</exception>
    public KafkaProperties(IEnumerable<KeyValuePair<string, string>> properties)
        : this(properties, isExact: false) { }

    private KafkaProperties(IEnumerable<KeyValuePair<string, string>> properties, bool isExact)
    {
        this.isExact = isExact;
        given = new(properties.Select(static pair => KeyValuePair.Create(pair.Key, pair.Value?.Trim() ?? "")), StringComparer.Ordinal);
        values = isExact ? given : PropertyNames.Translate(given);
    }

    /// <summary>Gets Kafka's names that have an effect.</summary>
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
        "metadata.cluster.check.enable",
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
        "partitioner.rack.aware",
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
        "moldau.waived.rules",
        .. Names.Where(static name => name.StartsWith("ssl.", StringComparison.Ordinal)).Select(static name => RegistryPrefix + name),
    ];

    /// <summary>Gets the names in this set that have no effect.</summary>
    public IReadOnlyList<string> UnknownNames =>
        [
            .. values
                .Keys.Except(isExact ? Names : [.. Names, .. PropertyNames.OfLibrdkafka], StringComparer.Ordinal)
                .Where(name => !IsBuiltIn(name, values[name]))
                .Order(StringComparer.Ordinal),
        ];

    /// <summary>Gets whether the owner of the set reports the <see cref="UnknownNames"/>, so that its clients do not.</summary>
    internal bool IsReported { get; init; }

    private string? Ignored =>
        !IsReported && UnknownNames.Except(RegistryNames).ToArray() is [_, ..] names ? string.Join(", ", names) : null;

    /// <summary>Gets the value of a property; null if it is missing or empty.</summary>
    public string? this[string name] =>
        (values.GetValueOrDefault(name) ?? given.GetValueOrDefault(name)) is { Length: > 0 } text ? text : null;

    /// <summary>Returns a set that knows only Kafka's names in Kafka's spelling, for a caller that checks or reports the names itself.</summary>
    internal static KafkaProperties Exact(IEnumerable<KeyValuePair<string, string>> properties) =>
        new(properties, isExact: true) { IsReported = true };

    /// <summary>Returns the security options.</summary>
    /// <exception cref="FormatException">A property has an invalid value.</exception>
    public ClientSecurity ToSecurity() => ApplyKeysTo(new ClientSecurity());

    /// <summary>Returns the options of the properties <c>schema.registry.ssl.…</c>; null if there are none.</summary>
    /// <exception cref="FormatException">A property has an invalid value. The message has its name without the prefix.</exception>
    internal TlsOptions? ToRegistryTls() =>
        values.Keys.Any(static name => name.StartsWith($"{RegistryPrefix}ssl.", StringComparison.Ordinal))
            ? new TlsOptions().With(name => values.GetValueOrDefault(RegistryPrefix + name))
            : null;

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
            ClusterCheck = GetFlag("metadata.cluster.check.enable") ?? options.ClusterCheck,
            IgnoredProperties = Ignored ?? options.IgnoredProperties,
            // No limit is -1 in Java, and 0 in librdkafka.
            ConnectionIdleMax =
                this["connections.max.idle.ms"] == "-1" || Foreign("connections.max.idle.ms") == "0"
                    ? Timeout.InfiniteTimeSpan
                    : GetTime("connections.max.idle.ms", minimum: 1) ?? options.ConnectionIdleMax,
        };

    /// <summary>Returns options in which the properties replace values.</summary>
    /// <exception cref="FormatException">A property has an invalid value.</exception>
    public ProducerOptions ApplyTo(ProducerOptions options)
    {
        ProducerOptions result = ApplyKeysTo(options);
        string level = $"compression.{result.Compression.ToString().ToLowerInvariant()}.level";
        if (this[level] is null && Foreign("compression.level") is not (null or "-1") && HasLevels(result.Compression))
            level = "compression.level";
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
            IgnoredProperties = Ignored ?? options.IgnoredProperties,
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
        if (Foreign("ssl.key.location") is { } keyFile)
            result = result with { Tls = result.Tls with { KeyLocation = keyFile } };
        if (result.Sasl.Mechanism != SaslMechanisms.OAuthBearer)
            result = result with { Sasl = WithLogin(result.Sasl) };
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
            Linger = GetLinger() ?? options.Linger,
            Partitioner = GetPartitioner(options.Partitioner),
            Rack = this["client.rack"] ?? options.Rack,
            RackAware = GetFlag("partitioner.rack.aware") ?? options.RackAware,
            IgnoredProperties = Ignored ?? options.IgnoredProperties,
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
            IgnoredProperties = Ignored ?? options.IgnoredProperties,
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

    private static bool HasLevels(CompressionType codec) => codec is not (CompressionType.None or CompressionType.Snappy);

    // Returns a value that only librdkafka's conventions give a meaning.
    private string? Foreign(string name) => isExact ? null : this[name];

    private SaslOptions WithLogin(SaslOptions sasl)
    {
        if (Foreign("sasl.username") is { } user)
            sasl = sasl with { UserName = user };
        return Foreign("sasl.password") is { } password ? sasl with { Password = password, PasswordProvider = null } : sasl;
    }

    // librdkafka takes fractions of a millisecond.
    private TimeSpan? GetLinger() =>
        double.TryParse(Foreign("linger.ms"), NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out double ms)
        && double.IsFinite(ms)
            ? TimeSpan.FromMilliseconds(Math.Min(ms, int.MaxValue))
            : GetTime("linger.ms");

    // A partitioner that is ignored moves keys to other partitions, which a warning cannot undo.
    private IPartitioner? GetPartitioner(IPartitioner? configured)
    {
        if (Foreign("partitioner") is not null)
            return GetChoice("partitioner", NamedPartitioner.All());
        return configured is null && Foreign("partitioner.class") is { } type && !IsBuiltIn("partitioner.class", type)
            ? throw new KafkaPropertyException(
                "partitioner.class",
                type,
                "a Java class cannot be loaded: remove the property, and set ProducerOptions.Partitioner to an IPartitioner that chooses the same partitions"
            )
            : configured;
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

    // Java clients need a class for access tokens, and may name that of their default partitioner. Moldau does the same without them.
    private bool IsBuiltIn(string name, string value) =>
        name switch
        {
            "sasl.login.callback.handler.class" => value.StartsWith(
                "org.apache.kafka.common.security.oauthbearer.",
                StringComparison.Ordinal
            ),
            "partitioner.class" => !isExact && value == "org.apache.kafka.clients.producer.internals.DefaultPartitioner",
            _ => false,
        };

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
