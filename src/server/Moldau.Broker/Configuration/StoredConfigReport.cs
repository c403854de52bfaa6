using Microsoft.Extensions.Logging;
using Moldau.Broker.Publishing;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;
using Moldau.Protocol;

namespace Moldau.Broker.Configuration;

/// <summary>
/// Warns of dynamic configurations that do not work as their user expects: invalid values, which another version or program may have
/// stored, and keys without effect. Logged at the start of the node and when a value is set; values that override those of the file only
/// at the start.
/// </summary>
/// <param name="nodeId">The id of this node.</param>
/// <param name="incarnation">The incarnation id of this run. The metadata is complete once it contains the registration with this
/// id.</param>
/// <param name="logger">Receives the warnings.</param>
/// <param name="listeners">The names of this node's listeners; null if they are not known.</param>
/// <param name="given">The configuration of the node; null if it is not known.</param>
internal sealed class StoredConfigReport(
    int nodeId,
    Uuid incarnation,
    ILogger logger,
    IReadOnlyCollection<string>? listeners = null,
    DynamicConfig? given = null
) : IMetadataObserver
{
    private bool isStarted;

    public void MetadataChanged(MetadataDelta delta, MetadataImage image)
    {
        if (!isStarted && image.Cluster.Broker(nodeId)?.IncarnationId != incarnation)
            return;
        ConfigurationsImage before = isStarted ? delta.Image.Configs : MetadataImage.Empty.Configs;
        IEnumerable<ConfigResource> changed = isStarted ? delta.ChangedConfigs() : image.Configs.Resources.Keys;
        if (!isStarted && given is not null)
            ReportOverridden(given.LayersOf(image.Configs));
        isStarted = true;
        List<(string Name, KeyEffect Effect)> effects = [];
        foreach (ConfigResource resource in changed.Where(Concerns))
        {
            foreach ((string name, string text) in image.Configs.Of(resource).Except(before.Of(resource)))
            {
                ConfigKey? key = Find(resource, name);
                effects.Add((name, IsOfForeignListener(resource, name) ? KeyEffect.None : key?.Effect ?? KeyEffect.None));
                if (key is not null && key.Takes(text) && LimitedValues.Note(key, text, isDynamic: true) is { } note)
                    logger.ConfigLimited(Describe(resource), note);
                if (key?.Objection(text) is { } reason)
                    logger.ConfigUnreadable(
                        Describe(resource),
                        name,
                        key.IsSensitive ? "[hidden]" : text,
                        reason,
                        Consequence(resource, name),
                        Remedy(resource, name)
                    );
            }
        }

        foreach (string note in EffectNotes.Together(effects))
            logger.ConfigWithoutEffect(note);
    }

    // With ELR the cluster always has a value of min.insync.replicas: its first start stores that of the controller's file.
    private void ReportOverridden(ConfigLayers layers)
    {
        foreach ((string name, string text, string dynamicName, string dynamicText, ConfigSource source) in OverriddenValue.In(layers))
        {
            bool isSecret = DynamicKeys.Find(name) is not { IsSensitive: false };
            logger.ConfigOverridden(
                isSecret ? name : $"{name}={text}",
                isSecret ? "another value" : $"{dynamicName}={dynamicText}",
                source == ConfigSource.Broker ? $"moldau config delete broker {dynamicName} --name {nodeId}"
                    : name == TopicDefaultKeys.MinInsyncReplicas.Name ? $"moldau config set cluster {name}={text}"
                    : $"moldau config delete cluster {dynamicName}"
            );
        }
    }

    private bool Concerns(ConfigResource resource) =>
        resource.Type != ConfigResourceType.Broker
        || resource == ConfigResource.ClusterDefault
        || resource == ConfigResource.Broker(nodeId);

    // Kafka accepts keys for listeners that a broker does not have. Their names may be misspelt.
    private bool IsOfForeignListener(ConfigResource resource, string name) =>
        resource == ConfigResource.Broker(nodeId)
        && ListenerPrefix.ListenerOf(name) is { } listener
        && listeners?.Contains(listener, StringComparer.OrdinalIgnoreCase) == false;

    private static ConfigKey? Find(ConfigResource resource, string name)
    {
        if (resource.Type == ConfigResourceType.Broker)
            return DynamicKeys.Find(name);
        ConfigCatalog catalog = resource.Type switch
        {
            ConfigResourceType.Topic => ConfigCatalog.Topic,
            ConfigResourceType.Group => ConfigCatalog.Group,
            _ => ConfigCatalog.ClientMetrics,
        };
        return catalog.TryGet(name, out ConfigKey? key) ? key : null;
    }

    private static string Describe(ConfigResource resource) =>
        resource.Type switch
        {
            ConfigResourceType.Topic => $"topic {resource.Name}",
            ConfigResourceType.Group => $"group {resource.Name}",
            ConfigResourceType.Broker => resource.Name.Length == 0 ? "all brokers" : $"broker {resource.Name}",
            _ => $"client metrics subscription {resource.Name}",
        };

    private static string Consequence(ConfigResource resource, string name) =>
        resource.Type switch
        {
            ConfigResourceType.Topic when DeletionKeys.Contains(name) =>
                "Records of the topic are neither deleted nor compacted until the value is corrected",
            ConfigResourceType.Broker when DeletionKeys.Contains(name) =>
                "The value is ignored, and records of topics that inherit it are neither deleted nor compacted until it is corrected",
            _ => "The value is ignored until it is corrected",
        };

    private static string Remedy(ConfigResource resource, string name) =>
        resource.Type switch
        {
            ConfigResourceType.Topic => $"moldau config set topic {name}=VALUE --name {resource.Name}",
            ConfigResourceType.Group => $"moldau config set group {name}=VALUE --name {resource.Name}",
            ConfigResourceType.Broker => resource.Name.Length == 0
                ? $"moldau config set cluster {name}=VALUE"
                : $"moldau config set broker {name}=VALUE --name {resource.Name}",
            _ => $"moldau config set client-metrics {name}=VALUE --name {resource.Name}",
        };
}
