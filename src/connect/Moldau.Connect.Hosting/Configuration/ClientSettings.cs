using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Connect.Configuration;

namespace Moldau.Connect.Hosting.Configuration;

/// <summary>
/// Represents the properties of a connector's Kafka clients: the worker's behind <c>producer.</c>, <c>consumer.</c> or <c>admin.</c>, and
/// above them the connector's behind <c>producer.override.</c> and so on (KIP-458).
/// </summary>
/// <param name="worker">The worker's properties.</param>
/// <param name="connector">The connector's resolved configuration.</param>
internal sealed class ClientSettings(WorkerConfig worker, Properties connector)
{
    /// <summary>The three kinds of clients.</summary>
    public const string Producer = "producer",
        Consumer = "consumer",
        Admin = "admin";

    /// <summary>Gets the kinds of clients.</summary>
    public static IReadOnlyList<string> Kinds { get; } = [Producer, Consumer, Admin];

    /// <summary>Returns the settings of a connector without overrides.</summary>
    public static ClientSettings OfWorker(WorkerConfig worker) => new(worker, new Dictionary<string, string>());

    /// <summary>Reads client properties.</summary>
    /// <exception cref="ConfigException">A property is invalid. Its key begins with <paramref name="prefix"/>.</exception>
    public static T Read<T>(string prefix, Properties values, Func<KafkaProperties, T> read)
    {
        try
        {
            // The worker reports the other keys itself. A client would warn of the worker's own, and apply those of librdkafka.
            return read(new KafkaProperties(values.Where(static pair => KafkaProperties.Names.Contains(pair.Key))));
        }
        catch (KafkaPropertyException e)
        {
            throw new ConfigException(prefix + e.Name, e.Reason);
        }
        catch (FormatException e)
        {
            // The addresses are not read by KafkaProperties.
            throw new ConfigException(prefix + "bootstrap.servers", e.Message);
        }
    }

    /// <summary>Returns an error for each override that the worker's policy does not allow.</summary>
    public IEnumerable<ConfigProblem> Forbidden() =>
        from kind in Kinds
        from key in Overrides(kind).Keys
        where !worker.Overrides.Allows(key)
        select new ConfigProblem($"{kind}.override.{key}", $"the worker's {worker.Overrides} does not allow it");

    /// <summary>Checks the values.</summary>
    /// <exception cref="ConfigException">A value is invalid.</exception>
    public void Check()
    {
        foreach (string kind in Kinds)
            Client(kind, "");
        ProducerOptions(new());
        ConsumerOptions("");
    }

    /// <summary>Returns how one kind of client connects.</summary>
    public ClientOptions Client(string kind, string clientId) =>
        Read(kind, properties => properties.ApplyTo(ClusterOf(properties) with { ClientId = clientId }));

    /// <summary>Returns the options of a producer.</summary>
    public ProducerOptions ProducerOptions(ProducerOptions defaults) =>
        Read(Producer, properties => properties.ApplyTo(defaults) with { TransactionalId = defaults.TransactionalId });

    /// <summary>Returns the options of a sink's consumer.</summary>
    /// <param name="connectorName">The name of the sink.</param>
    /// <param name="batchRecords">Its <see cref="Sinks.SinkConnector.BatchRecords"/>.</param>
    public ConsumerOptions ConsumerOptions(string connectorName, int? batchRecords = null) =>
        Read(Consumer, properties =>
            properties.ApplyTo(ConsumerDefaults(connectorName, batchRecords, properties)) with
            {
                AutoCommit = false,
            }
        );

    private ClientOptions ClusterOf(KafkaProperties properties) =>
        properties["bootstrap.servers"] is { } servers
            ? ClientOptions.For(servers)
            : new() { BootstrapServers = worker.Client.BootstrapServers };

    private ConsumerOptions ConsumerDefaults(string connectorName, int? batchRecords, KafkaProperties properties) =>
        new()
        {
            GroupId = $"connect-{connectorName}",
            OffsetReset = OffsetReset.Earliest,
            IsolationLevel = IsolationLevel.ReadUncommitted,
            CommitStart = true,
            PollRecordsMax = Math.Max(batchRecords ?? 0, new ConsumerOptions().PollRecordsMax),
            // A task that has moved from a dead worker gets its partitions only when its earlier consumer has timed out.
            SessionTimeout = properties["heartbeat.interval.ms"] is null
                ? worker.Group.SessionTimeout
                : new ConsumerOptions().SessionTimeout,
            HeartbeatInterval = worker.Group.HeartbeatInterval,
        };

    private Properties Overrides(string kind) => ConnectConfig.WithPrefix(connector, $"{kind}.override.");

    private T Read<T>(string kind, Func<KafkaProperties, T> read)
    {
        // As in Kafka, only the admin client inherits the worker's own credentials. It does not take them to another cluster.
        bool inherits = kind == Admin && !Overrides(kind).ContainsKey("bootstrap.servers");
        Dictionary<string, string> merged = inherits ? new(worker.Resolved) : [];
        merged.Remove("client.id");
        foreach ((string key, string value) in ConnectConfig.WithPrefix(worker.Resolved, $"{kind}.").Concat(Overrides(kind)))
            merged[key] = value;
        return Read(connector.Count == 0 ? $"{kind}." : $"{kind}.override.", merged, read);
    }
}
