using System.Collections.Concurrent;
using Moldau.Broker.Configuration;
using Moldau.Broker.Publishing;
using Moldau.Metadata;
using Moldau.Metadata.Features;
using Moldau.Metadata.Image;

namespace Moldau.Broker.Sharing;

/// <summary>Resolves the configuration of share groups. Thread-safe.</summary>
internal sealed class ShareGroupSettings(DynamicConfig config, MetadataCache metadata)
{
    /// <summary>The level of <c>share.version</c> with dead letter queues (KIP-1191).</summary>
    private const short WithDeadLetters = 2;

    private static readonly Dictionary<string, string> Nothing = [];

    // Most groups have no values of their own.
    private volatile Known? known;

    /// <summary>Gets how long groups wait for the tier.</summary>
    public TierTimeouts Tier { get; } = TierTimeouts.Of(config);

    /// <summary>Returns whether <c>share.version</c> has dead letter queues.</summary>
    public static bool HasDeadLetters(MetadataImage image) => image.Features.Level(FeatureCatalog.ShareVersion) >= WithDeadLetters;

    /// <summary>Returns the configuration of a group.</summary>
    public ShareSettings Of(string groupId)
    {
        MetadataImage image = metadata.Image;
        Known? current = known;
        if (current?.IsOf(image) != true)
            known = current = new Known(image.Configs, image.Features, image.Cluster, Read(image, Nothing));
        IReadOnlyDictionary<string, string> own = image.Configs.Of(new ConfigResource(ConfigResourceType.Group, groupId));
        return own.Count == 0 ? current.Default : current.Groups.GetOrAdd(groupId, _ => Read(image, own));
    }

    private ShareSettings Read(MetadataImage image, IReadOnlyDictionary<string, string> own)
    {
        var group = ShareSettings.From(config.LayersOf(image.Configs).Group(own), config.Current.Values, HasDeadLetters(image));
        return group with { Limits = group.Limits with { CountsUnfinished = image.Cluster.JoinsShareRanges() } };
    }

    private sealed record Known(ConfigurationsImage Configs, FeaturesImage Features, ClusterImage Cluster, ShareSettings Default)
    {
        public ConcurrentDictionary<string, ShareSettings> Groups { get; } = new(StringComparer.Ordinal);

        public bool IsOf(MetadataImage image) =>
            ReferenceEquals(Configs, image.Configs) && ReferenceEquals(Features, image.Features) && ReferenceEquals(Cluster, image.Cluster);
    }
}
