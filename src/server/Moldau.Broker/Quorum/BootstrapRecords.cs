using Moldau.Broker.Quorum.Snapshots;
using Moldau.Metadata;
using Moldau.Metadata.Control;
using Moldau.Metadata.Features;
using Moldau.Raft;
using Moldau.Runtime.Files;
using Moldau.Storage.Files;

namespace Moldau.Broker.Quorum;

/// <summary>Reads the initial records of a new cluster as formatting has written them: feature levels and SCRAM credentials.</summary>
internal static class BootstrapRecords
{
    /// <summary>The file of the records before Kafka 4.4, in the metadata directory.</summary>
    public const string LegacyFile = "bootstrap.checkpoint";

    /// <summary>
    /// Reads the records from the first checkpoint of the metadata log, or from the legacy file. Without either, the cluster starts at the
    /// newest metadata.version without other features, as in Kafka.
    /// </summary>
    /// <exception cref="MetadataLogCorruptException">A file is damaged.</exception>
    public static IReadOnlyList<MetadataRecord> Read(IFileSystem files, string metadataDirectory, SnapshotStore snapshots)
    {
        if (snapshots.Contains(OffsetAndEpoch.Bootstrap))
        {
            using SnapshotReader checkpoint = snapshots.Open(OffsetAndEpoch.Bootstrap);
            // Kafka before 4.4 writes only the voters into the checkpoint.
            if (checkpoint.Records().ToList() is { Count: > 0 } records)
                return records;
        }

        if (!files.FileExists(Path.Join(metadataDirectory, LegacyFile)))
            return [BootstrapMetadata.Records(MetadataVersion.Latest)[0]];
        using SnapshotReader legacy = SnapshotReader.OpenFile(files, Path.Join(metadataDirectory, LegacyFile), OffsetAndEpoch.Bootstrap);
        return [.. legacy.Records()];
    }
}
