using Moldau.Metadata.Control;
using Moldau.Protocol;

namespace Moldau.Metadata.Configuration.Rules;

/// <summary>Provides the controller with the rules of the declared configuration keys, and with the values of the node's file.</summary>
/// <param name="file">The values set in the node's file.</param>
/// <param name="keys">The keys of the node; null for <see cref="ConfigCatalog.Broker"/>.</param>
public sealed class CatalogConfigRules(IReadOnlyDictionary<string, string> file, ConfigCatalog? keys = null) : IConfigRules
{
    private static readonly Dictionary<string, string> Nothing = [];

    private readonly ConfigLayers atStart = new(file, catalog: keys);
    private ConfigValues? topicsAtStart;

    /// <inheritdoc/>
    public ApiError Validate(
        ConfigResource resource,
        IReadOnlyDictionary<string, string> proposed,
        IReadOnlyDictionary<string, string> current
    ) =>
        resource.Type switch
        {
            ConfigResourceType.Topic => TopicRules.Check(
                resource.Name,
                WithoutStoredUnknown(ConfigCatalog.Topic, proposed, current),
                atStart
            ),
            ConfigResourceType.Broker => BrokerRules.Check(resource.Name, proposed, current, atStart),
            ConfigResourceType.Group => GroupRules.Check(
                resource.Name,
                WithoutStoredUnknown(ConfigCatalog.Group, proposed, current),
                current,
                atStart
            ),
            ConfigResourceType.ClientMetrics => ClientMetricsRules.Check(
                resource.Name,
                WithoutStoredUnknown(ConfigCatalog.ClientMetrics, proposed, current)
            ),
            _ => new ApiError(ErrorCode.InvalidRequest, $"Unknown resource type {resource.Type}"),
        };

    /// <inheritdoc/>
    public ApiError ValidateTiering(
        IReadOnlyDictionary<string, string> proposed,
        IReadOnlyDictionary<string, string> current,
        IReadOnlyDictionary<string, string> cluster
    ) => TierRules.CheckTopic(proposed, current, new ConfigLayers(file, cluster));

    /// <inheritdoc/>
    /// <remarks>
    /// As in Kafka, only lists of topics and brokers can be appended to and subtracted from; those of groups and subscriptions are
    /// replaced.
    /// </remarks>
    public bool IsList(ConfigResourceType type, string name) =>
        type is ConfigResourceType.Topic or ConfigResourceType.Broker && Find(type, name) is { Type: ConfigType.List };

    /// <inheritdoc/>
    public string? Default(ConfigResourceType type, string name) => Find(type, name)?.DefaultText;

    /// <inheritdoc/>
    public string? StaticTopicConfig(string name) =>
        ConfigCatalog.Topic.TryGet(name, out ConfigKey? key) ? (topicsAtStart ??= atStart.Topic(Nothing)).Text(key) : null;

    /// <inheritdoc/>
    public IReadOnlyList<EffectiveConfig> EffectiveTopicConfigs(
        IReadOnlyDictionary<string, string> topic,
        IReadOnlyDictionary<string, string> node,
        IReadOnlyDictionary<string, string> cluster
    )
    {
        var layers = new ConfigLayers(file, cluster, node);
        return
        [
            .. ConfigCatalog
                .Topic.Keys.Where(key => !key.IsListedOnlyIfSet || topic.ContainsKey(key.Name))
                .Select(key => Effective(key, topic, layers)),
        ];
    }

    // As in Kafka, keys that an older version has stored are not checked, so that they do not block other changes.
    private static IReadOnlyDictionary<string, string> WithoutStoredUnknown(
        ConfigCatalog catalog,
        IReadOnlyDictionary<string, string> proposed,
        IReadOnlyDictionary<string, string> current
    ) =>
        proposed
            .Where(pair => catalog.TryGet(pair.Key, out _) || current.GetValueOrDefault(pair.Key) != pair.Value)
            .ToDictionary(StringComparer.Ordinal);

    private static EffectiveConfig Effective(ConfigKey key, IReadOnlyDictionary<string, string> topic, ConfigLayers layers)
    {
        // As in Kafka, a CreateTopics response repeats the text of the request. DescribeConfigs returns the canonical form.
        if (topic.TryGetValue(key.Name, out string? own))
            return Show(key, own, ConfigSource.Topic);
        return layers.Fallback(key) is { } finding
            ? Show(key, finding.Text, finding.Source)
            : Show(key, key.DefaultText, ConfigSource.Default);
    }

    private static EffectiveConfig Show(ConfigKey key, string? value, ConfigSource source) =>
        new(key.Name, key.IsSensitive ? null : value, (sbyte)source, key.IsSensitive, false);

    private ConfigKey? Find(ConfigResourceType type, string name)
    {
        ConfigCatalog? catalog = type switch
        {
            ConfigResourceType.Topic => ConfigCatalog.Topic,
            ConfigResourceType.Broker => atStart.Catalog,
            ConfigResourceType.Group => ConfigCatalog.Group,
            ConfigResourceType.ClientMetrics => ConfigCatalog.ClientMetrics,
            _ => null,
        };
        return catalog is not null && catalog.TryGet(name, out ConfigKey? key) ? key : null;
    }
}
