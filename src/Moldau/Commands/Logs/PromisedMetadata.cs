using Moldau.Broker.Quorum.Healing;
using Moldau.Broker.Quorum.Snapshots;
using Moldau.Metadata;
using Moldau.Protocol;
using Moldau.Raft;
using Moldau.Runtime.Files;
using Moldau.Storage;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Inspection;
using Moldau.Storage.Verification;

namespace Moldau.Commands.Logs;

/// <summary>Finds a metadata log that is missing or an older copy. Only <c>moldau.promises</c>, beside its folder, shows that.</summary>
internal static class PromisedMetadata
{
    private const string Recovery = "the quorum repairs it; the only voter does not start";

    /// <summary>Returns the losses in the directories of a node, unless the findings have damage in these files. Blocking.</summary>
    public static IEnumerable<Finding> FindLosses(IFileSystem files, string[] directories, IEnumerable<Finding> findings)
    {
        // The promises stay behind if an operator moves the folder.
        string[] homes = Array.FindAll(directories, each => files.DirectoryExists(FolderIn(each)));
        return (homes.Length > 0 ? homes : directories).Select(each => FindLoss(files, each, findings)).OfType<Finding>();
    }

    private static string FolderIn(string directory) => Path.Join(directory, $"{TopicNames.ClusterMetadata}-0");

    private static Finding? FindLoss(IFileSystem files, string directory, IEnumerable<Finding> findings)
    {
        string folder = FolderIn(directory),
            properties = Path.Join(directory, MetaProperties.FileName);
        if (
            findings.Any(each => each.IsDamage && (each.Damage.Path == properties || Path.GetDirectoryName(each.Damage.Path) == folder))
            || MetaProperties.Read(files, directory) is not { } node
        )
            return null;
        using var promises = new PromiseFile(files, directory, new ReplicaKey(node.NodeId, node.DirectoryId ?? Uuid.Zero));
        Promises? known = promises.Read(out _);
        if (known?.MayBeShort != false && MarkerFile.Promised.Exists(files, directory))
            return Kept(promises.Path, "the end of the acknowledged metadata is lost");
        OffsetAndEpoch acknowledged = known?.Acknowledged ?? default,
            end = files.DirectoryExists(folder) ? EndOf(files, folder, acknowledged) : default;
        if (acknowledged.Offset == 0 || end.CompareTo(acknowledged) >= 0)
            return null;
        return Kept(folder, $"the folder is missing or an older copy: it lacks the acknowledged records from offset {end.Offset} on");
    }

    private static Finding Kept(string path, string problem) =>
        new(new FileDamage(path, null, problem), IsDamage: true, StartOutcome.Kept, Recovery, LengthAfter: null);

    private static OffsetAndEpoch EndOf(IFileSystem files, string folder, OffsetAndEpoch acknowledged)
    {
        OffsetAndEpoch[] snapshots = [.. SnapshotNames.In(files, folder)];
        LogSurvey log = LogSurvey.OfSegments(files, folder, new EpochWitnesses([], [.. snapshots, acknowledged]));
        return log.Pieces.Select(static piece => piece.End).Concat(snapshots).Aggregate(default(OffsetAndEpoch), OffsetAndEpoch.Later);
    }
}
