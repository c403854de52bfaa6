using System.Globalization;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Declarative.Kinds;
using Moldau.Operations.Clusters;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Formats;
using PolicyKeys = Moldau.Metadata.Configuration.PolicyKeys;
using TopicPolicies = Moldau.Metadata.Policies.TopicPolicies;

namespace Moldau.Operations.Checks;

/// <summary>Warns of changes of configs that have no effect or an unintended one, such as deleting unread records.</summary>
internal sealed class ConfigCheck(ChangeCheck check, TopicReaders readers)
{
    public const string Question = "the effect of the change";

    private const string RetentionMs = "retention.ms",
        RetentionBytes = "retention.bytes",
        Policy = "cleanup.policy",
        BrokerPrefix = "log.";

    private static readonly string[] RetentionKeys = [RetentionMs, RetentionBytes, Policy];

    private readonly IClusterAccess cluster = check.Cluster;

    /// <summary>Compares changes with the present configs.</summary>
    /// <param name="resource">The resource that changes.</param>
    /// <param name="changes">The changes.</param>
    /// <param name="factor">The replication factor that a topic gets by the same command.</param>
    public Task RunAsync(ConfigResource resource, IReadOnlyList<ConfigChange> changes, int? factor = null) =>
        check.RunAsync(Question, async () =>
        {
            if (resource.Type is not (ConfigResourceType.Topic or ConfigResourceType.Broker))
                return;
            ValueCheck.WarnOfLimits(check, changes.Select(static each => KeyValuePair.Create(each.Name, each.Value ?? "")));
            if (changes.Any(static each => each.Operation == ConfigOperation.Delete))
                await WarnOfUnsetAsync(resource, changes);
            if (resource.Type == ConfigResourceType.Topic)
                await CheckTopicAsync(resource, changes, factor);
            else
                await CheckBrokersAsync(resource, changes);
        });

    /// <summary>Returns the defaults of a topic's policy, to which its deleted configs return; none if it has no policy.</summary>
    public static async Task<IReadOnlyDictionary<string, string>> PolicyDefaultsAsync(IClusterAccess cluster, string topic)
    {
        var configs = await cluster.Admin.Configs.DescribeTopicsAsync([topic], [PolicyKeys.Stem], cluster.Cancellation);
        if (Find(configs.GetValueOrDefault(topic) ?? [], PolicyKeys.Stem)?.Value?.Split(": ", 2) is [var name, var text])
            return TopicPolicies.Read(name, text).Defaults;
        return new Dictionary<string, string>();
    }

    private async Task WarnOfUnsetAsync(ConfigResource resource, IReadOnlyList<ConfigChange> changes)
    {
        IReadOnlyList<ConfigEntry> present = await cluster.Admin.Configs.DescribeAsync(resource, cancellation: cluster.Cancellation);
        foreach (ConfigChange change in changes.Where(static each => each.Operation == ConfigOperation.Delete))
        {
            if (Find(present, change.Name) is var entry && entry?.Source != SourceOf(resource))
                check.Warn($"{change.Name} is not set there, so {(entry?.Value is { } value ? $"it stays {value}" : "nothing changes")}");
        }
    }

    private async Task CheckTopicAsync(ConfigResource resource, IReadOnlyList<ConfigChange> changes, int? factor)
    {
        if (Find(changes, ValueCheck.MinIsr)?.Value is { } minIsr)
        {
            TopicMetadata topic = (await cluster.Admin.Topics.DescribeAsync([resource.Name], cluster.Cancellation))[0];
            ValueCheck.WarnOfMinIsr(check, minIsr, [(resource.Name, factor ?? FactorOf(topic))]);
        }

        if (!changes.Any(static each => RetentionKeys.Contains(each.Name)))
            return;
        IReadOnlyList<ConfigEntry> present = await cluster.Admin.Configs.DescribeAsync(resource, cancellation: cluster.Cancellation);
        bool Inherits(string key) => Find(changes, key) is { Operation: ConfigOperation.Delete } && OwnValue(present, key) is not null;
        IReadOnlyList<ConfigEntry> defaults = [];
        if (RetentionKeys.Any(Inherits) && (await cluster.Admin.Cluster.DescribeAsync(cluster.Cancellation)).Brokers is [var first, ..])
            defaults = await BrokerSettings.EntriesAsync(cluster, first.Id);
        IReadOnlyDictionary<string, string>? ofPolicy = RetentionKeys.Any(Inherits)
            ? await PolicyDefaultsAsync(cluster, resource.Name)
            : null;
        string? DefaultOf(string key) =>
            ofPolicy?.GetValueOrDefault(key) ?? RetentionRisks.DefaultOf(key, defaults, ConfigSource.DynamicBroker);
        string? Before(string key) => Find(present, key)?.Value;
        string? After(string key) => Inherits(key) ? DefaultOf(key) : Find(changes, key)?.Value ?? Before(key);
        var effect = new Effect(Before, After);
        if (Find(changes, RetentionMs)?.Value is ['-', ..] && Find(changes, RetentionBytes) is null && effect.SizeLimit is { } bytes)
            check.Warn(
                $"{resource.Name} keeps its {RetentionBytes} of {ByteSize.Text(bytes)}, which still deletes old records. Set it to -1 to keep all"
            );
        await WarnOfRetentionAsync([ChangeOf(resource.Name, [effect])]);
    }

    private async Task CheckBrokersAsync(ConfigResource resource, IReadOnlyList<ConfigChange> changes)
    {
        if (
            changes.Any(static each => PolicyKeys.IsKey(each.Name) && each.Operation == ConfigOperation.Set)
            && await PolicyKind.WhyUnenforcedAsync(cluster.Admin, cluster.Cancellation) is { } reason
        )
            check.Warn($"nothing will enforce the policy: {reason}");
        bool isOfAll = resource.Name.Length == 0,
            isInherited = changes.Any(static each =>
                each.Name is ValueCheck.MinIsr or BrokerPrefix + RetentionMs or BrokerPrefix + RetentionBytes or BrokerPrefix + Policy
            );
        if (!isOfAll && !isInherited)
            return;
        Dictionary<int, Effect> effects = [];
        foreach (BrokerEndpoint broker in (await cluster.Admin.Cluster.DescribeAsync(cluster.Cancellation)).Brokers)
        {
            if (!isOfAll && resource.Name != $"{broker.Id}")
                continue;
            IReadOnlyList<ConfigEntry> entries = await BrokerSettings.EntriesAsync(cluster, broker.Id);
            ConfigEntry[] kept = [.. entries.Where(each => isOfAll && each.Source == ConfigSource.DynamicBroker)];
            foreach (ConfigEntry entry in kept.Where(entry => changes.Any(each => each.Name == entry.Name && each.Value != entry.Value)))
                check.Warn(
                    $"broker {broker.Id} keeps its own {entry.Name}. To remove it: moldau config delete broker {entry.Name} --name {broker.Id}"
                );
            effects[broker.Id] = EffectOn(entries, [.. changes.Where(each => Find(kept, each.Name) is null)], SourceOf(resource));
        }

        if (effects.Count == 0)
            check.Unknown("which topics are affected", "the broker is not running");
        else if (isInherited)
            await CheckHeirsAsync(effects, Find(changes, ValueCheck.MinIsr)?.Value);
    }

    private static Effect EffectOn(IReadOnlyList<ConfigEntry> broker, IReadOnlyList<ConfigChange> changes, ConfigSource source)
    {
        Dictionary<string, string?> before = RetentionKeys.ToDictionary(
            static key => key,
            key => RetentionRisks.DefaultOf(key, broker, ConfigSource.DynamicBroker)
        );
        string? After(string key) =>
            Find(changes, BrokerPrefix + key) is { } change
                ? change.Value ?? RetentionRisks.DefaultOf(key, broker, source + 1)
                : before[key];
        return new Effect(key => before[key], After);
    }

    // A topic follows the defaults of each broker that has one of its replicas, unless it has a value of its own.
    private async Task CheckHeirsAsync(Dictionary<int, Effect> effects, string? minIsr)
    {
        int[] BrokersOf(TopicMetadata topic) => [.. topic.Partitions.SelectMany(static each => each.Replicas).Intersect(effects.Keys)];
        TopicMetadata[] topics =
        [
            .. (await cluster.Admin.Topics.ListAsync(cluster.Cancellation)).Where(each => BrokersOf(each).Length > 0),
        ];
        if (topics.Length == 0)
            return;
        IReadOnlyDictionary<string, IReadOnlyList<ConfigEntry>> configs = await cluster.Admin.Configs.DescribeTopicsAsync(
            [.. topics.Select(static each => each.Name)],
            [.. RetentionKeys, ValueCheck.MinIsr],
            cluster.Cancellation
        );
        if (configs.Count < topics.Length)
            check.Unknown(
                $"whether {Numbers.Count(topics.Length - configs.Count, "more topic", "is", "are")} affected",
                "DescribeConfigs on each topic is needed"
            );
        List<(string Name, int Replicas)> heirs = [];
        List<RetentionChange> retentions = [];
        foreach (TopicMetadata topic in topics.Where(each => configs.ContainsKey(each.Name)))
        {
            IReadOnlyList<ConfigEntry> own = configs[topic.Name];
            if (OwnValue(own, ValueCheck.MinIsr) is null)
                heirs.Add((topic.Name, FactorOf(topic)));
            retentions.Add(ChangeOf(topic.Name, [.. BrokersOf(topic).Select(id => effects[id].Under(own))]));
        }

        await WarnOfRetentionAsync(retentions);
        ValueCheck.WarnOfMinIsr(check, minIsr, heirs);
    }

    private async Task WarnOfRetentionAsync(List<RetentionChange> changes)
    {
        // Nothing may be due yet: the schemas of a registry would be lost a week later.
        if (changes.Where(static each => each.BeginsExpiry).Select(static each => each.Topic).ToArray() is [_, ..] expiring)
            check.Warn(
                $"{Policy}=compact has kept the latest record of each key in {Phrases.List(expiring, ChangeCheck.NamesMax)} for ever. "
                    + "With 'delete', retention deletes those records too"
            );
        await new RecordLoss(check, readers).WarnAsync(changes);
        foreach (RetentionChange change in changes)
        {
            if (change.RetentionMs is { } ms)
                await readers.BeforeRetentionAsync(change.Topic, ms);
        }
    }

    private static RetentionChange ChangeOf(string topic, Effect[] effects) =>
        new(
            topic,
            effects.Min(static each => each.Lowered(RetentionMs)),
            effects.Min(static each => each.Lowered(RetentionBytes)),
            effects.Any(static each => each.BeginsCompaction)
        )
        {
            BeginsExpiry = effects.Any(static each => each.BeginsExpiry),
        };

    /// <summary>Returns the source that a value has once it is set for a resource.</summary>
    public static ConfigSource SourceOf(ConfigResource resource) =>
        resource.Type == ConfigResourceType.Topic ? ConfigSource.DynamicTopic
        : resource.Name.Length == 0 ? ConfigSource.DynamicDefaultBroker
        : ConfigSource.DynamicBroker;

    private static int FactorOf(TopicMetadata topic) => topic.Partitions.Select(static each => each.Replicas.Count).DefaultIfEmpty().Min();

    private static ConfigEntry? Find(IReadOnlyList<ConfigEntry> entries, string key) => entries.FirstOrDefault(each => each.Name == key);

    private static ConfigChange? Find(IReadOnlyList<ConfigChange> changes, string key) => changes.FirstOrDefault(each => each.Name == key);

    private static string? OwnValue(IReadOnlyList<ConfigEntry> topic, string key) =>
        Find(topic, key) is { Source: ConfigSource.DynamicTopic } entry ? entry.Value : null;

    // The values of a topic's retention keys around a change.
    private sealed record Effect(Func<string, string?> Before, Func<string, string?> After)
    {
        public bool BeginsCompaction => Has(After, "compact") && !Has(Before, "compact");

        public bool BeginsExpiry =>
            Has(Before, "compact") && !Has(Before, "delete") && (Lowered(RetentionMs) ?? Lowered(RetentionBytes)) is not null;

        public long? SizeLimit => LimitOf(After, RetentionBytes) is < long.MaxValue and var limit ? limit : null;

        public Effect Under(IReadOnlyList<ConfigEntry> topic) =>
            new(key => OwnValue(topic, key) ?? Before(key), key => OwnValue(topic, key) ?? After(key));

        public long? Lowered(string key) => LimitOf(After, key) is var limit && limit < LimitOf(Before, key) ? limit : null;

        private static bool Has(Func<string, string?> configs, string policy) =>
            configs(Policy)?.Contains(policy, StringComparison.Ordinal) == true;

        private static long LimitOf(Func<string, string?> configs, string key) =>
            Has(configs, "delete") && long.TryParse(configs(key), CultureInfo.InvariantCulture, out long limit) && limit >= 0
                ? limit
                : long.MaxValue;
    }
}
