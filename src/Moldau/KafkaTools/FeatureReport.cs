using Moldau.Metadata.Control;
using Moldau.Metadata.Features;
using Moldau.Protocol.Messages;

namespace Moldau.KafkaTools;

/// <summary>Prints feature levels for <c>kafka-storage</c>.</summary>
internal static class FeatureReport
{
    private static readonly string[] KafkaOrder =
    [
        FeatureCatalog.KRaftVersion,
        FeatureCatalog.TransactionVersion,
        FeatureCatalog.GroupVersion,
        FeatureCatalog.ElrVersion,
        FeatureCatalog.ShareVersion,
        FeatureCatalog.StreamsVersion,
    ];

    public static void PrintMapping(string? release)
    {
        release ??= MetadataVersion.Latest.Name;
        if (!MetadataVersion.TryParse(release, out MetadataVersion version))
            throw new ToolUsageException(
                $"Unknown metadata.version '{release}'. Use {MetadataVersion.Minimum} to {MetadataVersion.Latest}."
            );
        Console.WriteLine($"metadata.version={version.Level} ({release})");
        foreach (Feature feature in FeatureCatalog.All.OrderBy(static each => Array.IndexOf(KafkaOrder, each.Name)))
            Console.WriteLine($"{feature.Name}={feature.DefaultLevel(version)}");
    }

    public static void PrintDependencies(string argument)
    {
        if (argument.Split('=', 2, StringSplitOptions.TrimEntries) is not [var name, var text])
            throw new ToolUsageException($"Invalid feature format: {argument}. Expected NAME=LEVEL, such as group.version=1");
        short level = ToolLine.ParseNumber<short>(text, "--feature");
        if (!FeatureCatalog.Supported.TryGetValue(name, out LevelRange range))
            throw new ToolUsageException($"Unknown feature: {name}");
        if (!range.Contains(level))
            throw new ToolUsageException($"Feature level {level} is not supported for feature {name}, which has the levels {range}");
        Console.WriteLine(
            FeatureCatalog.Find(name) switch
            {
                null => $"{name}={level} ({new MetadataVersion(level)}) has no dependencies.",
                { RequiredMetadataVersion: > 0 and var required } when level > 0 =>
                    $"{name}={level} requires:\n    metadata.version={required} ({new MetadataVersion(required)})",
                _ => $"{name}={level} has no dependencies.",
            }
        );
    }

    /// <summary>Prints the first records of a new cluster. Unlike Kafka, leaves out the SCRAM records, because their keys are secrets.</summary>
    public static void PrintBootstrap(MetadataVersion version, IReadOnlyDictionary<string, short> levels)
    {
        IEnumerable<string> records = BootstrapMetadata
            .Records(version, levels)
            .Select(static each => each.Message)
            .OfType<FeatureLevelRecord>()
            .Select(static each =>
                $"ApiMessageAndVersion(FeatureLevelRecord(name='{each.Name}', featureLevel={each.FeatureLevel}) at version 0)"
            );
        Console.WriteLine(
            $"Bootstrap metadata: BootstrapMetadata(records=[{string.Join(", ", records)}], "
                + $"metadataVersionLevel={version.Level}, source=format command)"
        );
    }
}
