using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Protocol;
using Moldau.Security;
using Moldau.ServiceSupport.Patterns;
using MirrorSource = Moldau.Metadata.Configuration.MirrorSource;
using TopicKeys = Moldau.Metadata.Configuration.TopicKeys;
using TopicNames = Moldau.Metadata.TopicNames;

namespace Moldau.Declarative.Kinds;

/// <summary>Represents the topics of a cluster, with the configs of some.</summary>
internal sealed class ExistingTopics(ResourceTarget target, Dictionary<string, TopicMetadata> all)
{
    private const int TopicsPerRequest = 500;

    private readonly Dictionary<string, IReadOnlyList<ConfigEntry>> configs = [];
    private Dictionary<TopicPartition, int> targetSizes = [];

    public IReadOnlyDictionary<string, TopicMetadata> All => all;

    /// <summary>Returns whether a topic is one of Kafka itself.</summary>
    public static bool IsOfKafka(string name) =>
        TopicNames.IsInternal(name) || name is TopicNames.RemoteLogMetadata or TopicNames.ClusterMetadata;

    /// <param name="target">The cluster.</param>
    /// <param name="needsConfigs">Selects the topics whose configs are read.</param>
    public static async Task<ExistingTopics> ReadAsync(ResourceTarget target, Func<string, bool> needsConfigs)
    {
        var topics = new ExistingTopics(
            target,
            (await target.Admin.Topics.ListAsync(target.Cancellation)).ToDictionary(static each => each.Name)
        );
        await topics.ReadConfigsAsync(topics.All.Keys.Where(needsConfigs));
        try
        {
            if (await target.MayAsync(AclOperation.Describe))
                topics.targetSizes = (await target.Admin.Replicas.ListReassignmentsAsync(target.Cancellation)).ToDictionary(
                    static move => move.Partition,
                    static move => move.Replicas.Count - move.Removing.Count
                );
        }
        catch (KafkaException refusal) when (refusal.Code == ErrorCode.ClusterAuthorizationFailed)
        {
            // A topic all of whose partitions are being moved then seems to have more replicas.
        }

        return topics;
    }

    /// <summary>Reads the configs of further topics.</summary>
    public async Task ReadConfigsAsync(IEnumerable<string> names)
    {
        foreach (string[] some in names.Where(name => !configs.ContainsKey(name)).ToArray().Chunk(TopicsPerRequest))
        {
            foreach ((string name, var entries) in await target.Admin.Configs.DescribeKeysAsync(some, keys: null, target.Cancellation))
                configs[name] =
                [
                    .. entries.Where(static entry => entry.Source == ConfigSource.DynamicTopic || RetentionRisks.Concerns(entry.Name)),
                ];
        }
    }

    /// <summary>Returns the configs that are set for a topic, and those that decide its retention.</summary>
    /// <exception cref="ResourceException">The caller may not read them.</exception>
    public IReadOnlyList<ConfigEntry> ConfigsOf(string topic) =>
        configs.GetValueOrDefault(topic) ?? throw new ResourceException($"reading the topic '{topic}' needs describe-configs on it");

    /// <summary>As <see cref="ConfigsOf"/>, but returns none if the caller may not read them.</summary>
    public IReadOnlyList<ConfigEntry> KnownConfigsOf(string topic) => configs.GetValueOrDefault(topic, []);

    /// <summary>Returns the mirror that keeps a topic read-only; null if there is none, or the topic's configs were not read.</summary>
    public string? MirrorOf(string topic) =>
        MirrorSource
            .Parse(configs.GetValueOrDefault(topic)?.FirstOrDefault(static each => each.Name == TopicKeys.MirrorSource.Name)?.Value)
            ?.Mirror;

    /// <summary>
    /// Returns what tells the records of a topic from later ones. A restore brings back the id, and shows only in higher leader epochs.
    /// </summary>
    public string IdOfRecords(string topic) =>
        $"{all[topic].Id}:"
        + string.Join(':', all[topic].Partitions.OrderBy(static each => each.Number).Select(static each => each.LeaderEpoch));

    /// <summary>Returns the leader of the first partition, whose restart changes <see cref="IdOfRecords"/> anyway; negative for none.</summary>
    public int? FirstLeaderOf(string topic) => all[topic].Partitions.MinBy(static each => each.Number)?.LeaderId;

    /// <summary>Returns the lowest number of replicas that a partition has, or will have after its reassignment.</summary>
    public int ReplicasOf(string topic) =>
        all[topic]
            .Partitions.Select(each => targetSizes.GetValueOrDefault(new TopicPartition(topic, each.Number), each.Replicas.Count))
            .DefaultIfEmpty()
            .Min();

    /// <summary>Returns the names within a scope, without the topics of Kafka itself, of the built-in services and of mirrors.</summary>
    public async Task<string[]> OfUsersAsync(Scope scope)
    {
        string? audit = await target.SettingAsync("moldau.audit.topic");
        return
        [
            .. from topic in all.Values
            where !topic.IsInternal && !IsOfKafka(topic.Name) && !ServiceTopics.Contains(topic.Name, audit)
            where scope.Includes("topic", topic.Name) && MirrorOf(topic.Name) is null
            select topic.Name,
        ];
    }
}
