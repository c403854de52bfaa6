using System.Globalization;
using Moldau.Protocol;

namespace Moldau.Client.Admin;

/// <summary>
/// Defines the internal topics of Moldau's built-in services: their names, partitions, replication factor and configuration. To brokers
/// and to other clients they are ordinary topics.
/// </summary>
public static class ServiceTopics
{
    /// <summary>The topic of the schema registry.</summary>
    public const string Schemas = "_schemas";

    /// <summary>The topic of the definitions of tables.</summary>
    public const string TableDefinitions = "_moldau_tables";

    /// <summary>The topic in which workers publish the status of their tables.</summary>
    public const string TableStatus = "_moldau_table_status";

    /// <summary>The number of partitions of <see cref="TableStatus"/>.</summary>
    public const int TableStatusPartitions = 16;

    /// <summary>The topic of the definitions and positions of mirrors, to which no client can write.</summary>
    internal const string Mirrors = "_moldau_mirrors";

    private const int Replicas = 3;

    /// <summary>
    /// Creates topics of this class, with three replicas, also while brokers are down. They get fewer only in a smaller cluster whose
    /// <c>default.replication.factor</c> and <c>offsets.topic.replication.factor</c> are lower too. The result has the error of each topic.
    /// </summary>
    /// <exception cref="ArgumentException">A name is not one of this class.</exception>
    /// <exception cref="KafkaException">The cluster does not answer.</exception>
    public static async Task<IReadOnlyList<TopicCreation>> CreateAsync(
        AdminClient admin,
        IEnumerable<string> names,
        CancellationToken cancellation = default
    )
    {
        NewTopic[] topics =
        [
            .. names.Select(name => Find(name) ?? throw new ArgumentException($"'{name}' is not the topic of a service", nameof(names))),
        ];
        ClusterDescription cluster = await admin.Cluster.DescribeAsync(cancellation);
        int brokers = cluster.Brokers.Count + cluster.Fenced.Count;
        IReadOnlyList<ConfigEntry> settings = brokers < Replicas ? await ReadSettingsAsync(admin, cluster, cancellation) : [];
        short replicas = ReplicationFactor(brokers, key => settings.FirstOrDefault(entry => entry.Name == key)?.Value);
        return await admin.Topics.CreateAsync(
            [.. topics.Select(topic => topic with { ReplicationFactor = replicas })],
            cancellation: cancellation
        );
    }

    /// <summary>Returns whether a name is that of a service's topic.</summary>
    /// <param name="name">The name.</param>
    /// <param name="auditTopic">The value of <c>moldau.audit.topic</c>; null if it is not set or unknown.</param>
    internal static bool Contains(string name, string? auditTopic = null) => Find(name, auditTopic) is not null;

    /// <summary>Returns the definition of a service's topic, without its replication factor; null for other topics.</summary>
    /// <inheritdoc cref="Contains"/>
    internal static NewTopic? Find(string name, string? auditTopic = null) =>
        name switch
        {
            Schemas => Define(name, 1, ("cleanup.policy", "compact")),
            // Small segments, because readers go through the active one, which is never compacted.
            TableDefinitions => Define(name, 1, ("cleanup.policy", "compact"), ("segment.bytes", "1048576")),
            TableStatus => Define(name, TableStatusPartitions, ("cleanup.policy", "compact"), ("segment.bytes", "1048576")),
            Mirrors => Define(name, 1, ("cleanup.policy", "compact"), ("segment.bytes", "8388608"), (OwnKeys.WriteMode, "mirror")),
            // Its records have no keys, which compaction requires.
            _ when name == auditTopic => Define(name, 1, ("cleanup.policy", "delete")),
            _ => null,
        };

    /// <summary>Returns the replication factor of a service's topic.</summary>
    /// <param name="brokers">The number of registered brokers, running or not.</param>
    /// <param name="setting">
    /// Returns the value of a broker's key; null if it is unknown. The configured replication factors tell the size of a new cluster whose
    /// brokers have not all registered yet.
    /// </param>
    internal static short ReplicationFactor(int brokers, Func<string, string?> setting)
    {
        int configured = Math.Max(Number("default.replication.factor"), Number("offsets.topic.replication.factor"));
        return (short)Math.Clamp(Math.Max(brokers, configured), 1, Replicas);

        int Number(string key) => int.TryParse(setting(key), CultureInfo.InvariantCulture, out int value) ? value : 0;
    }

    private static NewTopic Define(string name, int partitions, params (string Key, string Value)[] configs) =>
        new(name, partitions) { Configs = configs.ToDictionary() };

    private static async Task<IReadOnlyList<ConfigEntry>> ReadSettingsAsync(
        AdminClient admin,
        ClusterDescription cluster,
        CancellationToken cancellation
    )
    {
        if (cluster.Brokers is not [var broker, ..])
            return [];
        try
        {
            var resource = new ConfigResource(ConfigResourceType.Broker, broker.Id.ToString(CultureInfo.InvariantCulture));
            return await admin.Configs.DescribeAsync(resource, cancellation: cancellation);
        }
        catch (KafkaException e) when (e is not KafkaTimeoutException)
        {
            // The caller may create topics without the permission to read the configuration of brokers.
            return [];
        }
    }
}
