using Moldau.Metadata.Features;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Control;

/// <summary>
/// Creates the initial records of a new cluster. <c>storage format</c> writes them into the first checkpoint, and the first active
/// controller copies them into the log.
/// </summary>
public static class BootstrapMetadata
{
    /// <summary>Returns the feature level records: metadata.version first, then all other features above level 0 by name.</summary>
    /// <param name="version">The cluster's metadata.version.</param>
    /// <param name="levels">The levels of features that differ from the defaults of the version; 0 omits a feature.</param>
    public static IReadOnlyList<MetadataRecord> Records(MetadataVersion version, IReadOnlyDictionary<string, short>? levels = null)
    {
        var records = new List<MetadataRecord> { Level(MetadataVersion.FeatureName, version.Level) };
        foreach (Feature feature in FeatureCatalog.All)
        {
            // kraft.version has its own control record.
            if (feature.Name == FeatureCatalog.KRaftVersion)
                continue;
            short level = levels?.TryGetValue(feature.Name, out short given) == true ? given : feature.DefaultLevel(version);
            if (level > 0)
                records.Add(Level(feature.Name, level));
        }

        return records;
    }

    /// <summary>Returns the level of a feature in bootstrap records; 0 if they do not contain it.</summary>
    internal static short LevelOf(IReadOnlyList<MetadataRecord> records, string feature)
    {
        foreach (MetadataRecord record in records)
        {
            if (record.Message is FeatureLevelRecord level && level.Name == feature)
                return level.FeatureLevel;
        }

        return 0;
    }

    private static MetadataRecord Level(string name, short level) => new(new FeatureLevelRecord { Name = name, FeatureLevel = level }, 0);
}
