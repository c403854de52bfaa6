using System.Collections.Concurrent;
using Moldau.Broker.Publishing;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;

namespace Moldau.Broker.Configuration;

/// <summary>
/// Resolves the configuration of groups. The sources in order of precedence: the group, this broker (dynamic), all brokers (dynamic), the
/// node's file, Kafka's defaults. Thread-safe.
/// </summary>
internal sealed class GroupSettings(DynamicConfig config, MetadataCache metadata)
{
    private static readonly Dictionary<string, string> Nothing = [];

    // Each heartbeat needs the values of its group several times.
    private volatile Known? known;

    /// <summary>Returns the current values of a group.</summary>
    public ConfigValues Of(string group)
    {
        ConfigurationsImage image = metadata.Image.Configs;
        Known? current = known;
        if (current is null || !ReferenceEquals(current.Image, image))
            known = current = new Known(image, config.LayersOf(image).Group(Nothing));
        IReadOnlyDictionary<string, string> own = image.Of(ConfigResource.Group(group));
        return own.Count == 0 ? current.Default : current.Groups.GetOrAdd(group, _ => config.LayersOf(image).Group(own));
    }

    private sealed record Known(ConfigurationsImage Image, ConfigValues Default)
    {
        public ConcurrentDictionary<string, ConfigValues> Groups { get; } = new(StringComparer.Ordinal);
    }
}
