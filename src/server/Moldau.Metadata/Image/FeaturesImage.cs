using System.Collections.Immutable;
using Moldau.Metadata.Features;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Image;

/// <summary>Represents the finalized features of the cluster. Immutable.</summary>
public sealed record FeaturesImage
{
    /// <summary>The image before the first feature record.</summary>
    public static readonly FeaturesImage Empty = new();

    /// <summary>Gets the level of metadata.version; null before its first record.</summary>
    public MetadataVersion? MetadataVersion { get; init; }

    /// <summary>Gets the levels of all other features that are at level 1 or above, by name.</summary>
    public ImmutableSortedDictionary<string, short> Finalized { get; init; } =
        ImmutableSortedDictionary.Create<string, short>(StringComparer.Ordinal);

    /// <summary>Gets the level of metadata.version, which must be set in a log that is not empty.</summary>
    /// <exception cref="MetadataReplayException">The log has not set metadata.version.</exception>
    public MetadataVersion VersionOrThrow =>
        MetadataVersion ?? throw new MetadataReplayException("the metadata log has not set metadata.version");

    /// <summary>Returns the level of a feature other than metadata.version; 0 if it is disabled.</summary>
    public short Level(string feature) => Finalized.GetValueOrDefault(feature);

    internal FeaturesImage Replay(FeatureLevelRecord record)
    {
        if (record.Name == Features.MetadataVersion.FeatureName)
        {
            var version = new MetadataVersion(record.FeatureLevel);
            if (!version.IsSupported)
                throw new UnsupportedFeatureLevelException(
                    record.Name,
                    record.FeatureLevel,
                    FeatureCatalog.Supported[record.Name].ToString()
                );
            return this with { MetadataVersion = version };
        }

        // kraft.version is stored in control records; a feature record for it has no meaning (KIP-853).
        if (record.Name == FeatureCatalog.KRaftVersion)
            return this;
        return this with
        {
            Finalized = record.FeatureLevel == 0 ? Finalized.Remove(record.Name) : Finalized.SetItem(record.Name, record.FeatureLevel),
        };
    }
}
