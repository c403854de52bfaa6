using Moldau.Broker.Quorum.Snapshots;
using Moldau.Fixtures;
using Moldau.Metadata;
using Moldau.Protocol.Messages;
using Moldau.Raft;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;

namespace Moldau.Simulation.Tests.Lies;

/// <summary>Disk lies that make a node's metadata and its logs disagree.</summary>
internal static class MetadataLies
{
    private const string MetadataLog = "__cluster_metadata-0";

    /// <summary>Gets a disk that loses the flushes of the metadata log, and of the promises by which a voter would notice that.</summary>
    public static DiskLie LostFlushes { get; } =
        new()
        {
            LosesFlush = static path =>
                Path.GetExtension(path) == ".promises"
                || (path.Contains(MetadataLog, StringComparison.Ordinal) && Path.GetExtension(path) == ".log"),
        };

    /// <summary>Gets a disk that loses the names in the folder of the metadata log, and the promises beside it.</summary>
    public static DiskLie LostNames { get; } =
        new()
        {
            LosesFlush = static path => Path.GetExtension(path) == ".promises" || path.EndsWith(MetadataLog, StringComparison.Ordinal),
        };

    /// <summary>Gets a disk on which metadata snapshots have no configuration records after a restart.</summary>
    public static DiskLie SnapshotsWithoutConfigs { get; } =
        new()
        {
            Restarted = static disk =>
            {
                foreach (string path in DiskLieCatalog.Find(disk, SnapshotNames.Suffix, MetadataLog))
                    RemoveConfigs(disk, path);
            },
        };

    /// <summary>Returns a disk on which the log in a folder holds, after a restart, what a deleted one of the same name held.</summary>
    public static DiskLie RevivedLogs(string folder) =>
        new()
        {
            Restarted = disk =>
            {
                foreach (string deleted in DiskLieCatalog.Find(disk, ".log", $"/{folder}."))
                {
                    string directory = deleted[..deleted.IndexOf($"/{folder}.", StringComparison.Ordinal)];
                    string successor = $"{directory}/{folder}/{Path.GetFileName(deleted)}";
                    if (!disk.FileExists(successor))
                        continue;
                    using IFile file = disk.Open(deleted, FileOpen.Read);
                    byte[] records = new byte[file.Length];
                    file.Read(0, records);
                    DiskLieCatalog.Change(disk, [successor], _ => records);
                }
            },
        };

    private static void RemoveConfigs(IFileSystem disk, string path)
    {
        if (!SnapshotNames.TryParse(Path.GetFileName(path), out OffsetAndEpoch id))
            return;
        string folder = path[..path.LastIndexOf('/')];
        using SnapshotReader reader = SnapshotReader.Open(disk, folder, id);
        MetadataRecord[] records = [.. reader.Records().Where(static record => record.Message is not ConfigRecord)];
        using SnapshotWriter writer = new(
            disk,
            folder,
            id,
            reader.LastContainedLogTimestampMs,
            reader.KRaftVersion,
            reader.Voters,
            reader.LastContainedLogTimestampMs
        );
        writer.Complete(records);
    }
}
