using System.Collections.Immutable;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Image;

/// <summary>Represents the dynamic configurations by resource. Immutable.</summary>
public sealed record ConfigurationsImage
{
    /// <summary>An image without configurations.</summary>
    public static readonly ConfigurationsImage Empty = new();

    private static readonly ImmutableSortedDictionary<string, string> NoConfigs = ImmutableSortedDictionary.Create<string, string>(
        StringComparer.Ordinal
    );

    /// <summary>Gets the resources that have dynamic values.</summary>
    public ImmutableSortedDictionary<ConfigResource, ImmutableSortedDictionary<string, string>> Resources { get; init; } =
        ImmutableSortedDictionary<ConfigResource, ImmutableSortedDictionary<string, string>>.Empty;

    /// <summary>Returns the dynamic values of a resource; empty if there are none.</summary>
    public ImmutableSortedDictionary<string, string> Of(ConfigResource resource) => Resources.GetValueOrDefault(resource, NoConfigs);

    internal ConfigurationsImage Replay(ConfigRecord record)
    {
        var resource = new ConfigResource((ConfigResourceType)record.ResourceType, record.ResourceName);
        ImmutableSortedDictionary<string, string> configs = Of(resource);
        configs = record.Value is null ? configs.Remove(record.Name) : configs.SetItem(record.Name, record.Value);
        return this with { Resources = configs.IsEmpty ? Resources.Remove(resource) : Resources.SetItem(resource, configs) };
    }

    internal ConfigurationsImage WithoutTopic(string topic) => this with { Resources = Resources.Remove(ConfigResource.Topic(topic)) };
}
