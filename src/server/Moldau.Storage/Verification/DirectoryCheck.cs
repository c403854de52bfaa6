using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Directories;
using Moldau.Storage.Inspection;

namespace Moldau.Storage.Verification;

/// <summary>Checks a log directory: its own files, then the folder of each log.</summary>
internal sealed class DirectoryCheck(IFileSystem files, string directory, FindingList findings)
{
    private readonly Dictionary<TopicPartition, PartitionCheck> partitions = [];

    public string Folder => directory;

    /// <summary>Gets the <c>meta.properties</c>, or null.</summary>
    public MetaProperties? Properties { get; private set; }

    /// <summary>Gets the checks of the logs.</summary>
    public IReadOnlyDictionary<TopicPartition, PartitionCheck> Partitions => partitions;

    /// <summary>Runs the check. <paramref name="progress"/> receives the current file and the bytes read in its folder.</summary>
    public void Run(bool deep, Action<string, long> progress)
    {
        CheckProperties();
        bool isClosed = CleanShutdownFile.Exists(files, directory);
        if (!isClosed)
            findings.Note(
                Path.Join(directory, CleanShutdownFile.Name),
                "the file is missing: the node was not stopped cleanly",
                Response.Kept("logs are recovered from their recovery points")
            );
        Offsets(OffsetCheckpointFile.Cleaner);
        foreach (string name in files.ListDirectories(directory))
        {
            string path = Path.Join(directory, name);
            if (name.EndsWith(FolderNames.DeleteSuffix, StringComparison.Ordinal))
                findings.Note(path, "the log of a deleted partition", Response.Removed("after file.delete.delay.ms"));
            else if (FolderNames.TryParseFuture(name, out _))
                findings.Note(path, "the copy of an interrupted move", Response.Kept("until the node starts with all its log directories"));
            else if (name == LogDirectory.TierCacheFolder)
                findings.Note(path, "copies of remote segments", Response.Kept("the node fetches them again"));
            else if (!FolderNames.TryParse(name, out TopicPartition partition))
                findings.Note(path, "not the folder of a log", Response.Kept("the node ignores it"));
            else
            {
                var check = new PartitionCheck(files, path, findings);
                check.Run(isClosed && partition != WellKnown.ClusterMetadata, deep, progress);
                partitions.Add(partition, check);
            }
        }

        CheckOffsets(OffsetCheckpointFile.RecoveryPoint, "recovery point", Response.Ignored("the log's own end is used"));
        CheckOffsets(OffsetCheckpointFile.HighWatermark, "high watermark", Response.Ignored("the log's end is used"));
        CheckOffsets(OffsetCheckpointFile.LogStart, "log start", Response.Ignored("the log is reset and starts there, empty"));
    }

    private void CheckProperties()
    {
        string path = Path.Join(directory, MetaProperties.FileName);
        if (!findings.Read(path, () => Properties = MetaProperties.Read(files, directory), Response.Kept("the log directory goes offline")))
            return;
        if (Properties is null)
            findings.Damage(
                path,
                "the file is missing: the cluster and node of the directory are unknown",
                Response.Kept("the node does not start with it until it is formatted")
            );
        else if (Properties.DirectoryId is null)
            findings.Note(path, "no directory.id: the file is older than directory ids", Response.Kept());
    }

    private void CheckOffsets(string name, string what, Response untouched)
    {
        foreach ((TopicPartition partition, long offset) in Offsets(name))
        {
            if (partitions.TryGetValue(partition, out PartitionCheck? log) && offset > log.EndOffset)
                findings.Damage(
                    Path.Join(directory, name),
                    $"the {what} of {partition} is {offset}, its log ends at {log.EndOffset}",
                    untouched
                );
        }
    }

    private IReadOnlyDictionary<TopicPartition, long> Offsets(string name)
    {
        string path = Path.Join(directory, name);
        IReadOnlyDictionary<TopicPartition, long> offsets = new Dictionary<TopicPartition, long>();
        findings.Read(path, () => offsets = SmallFiles.Offsets(files, path), Response.Ignored("the offsets are determined from the logs"));
        return offsets;
    }
}
