using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Runtime.Files;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Directories;
using Moldau.Storage.Inspection;
using Moldau.Storage.Integrity;

namespace Moldau.Storage.Verification;

/// <summary>Reports the progress of a verification.</summary>
/// <param name="Path">The current file.</param>
/// <param name="Bytes">The bytes of segments read so far.</param>
public readonly record struct VerifyProgress(string Path, long Bytes);

/// <summary>
/// Checks the log directories of a stopped node, and reports damage and what a start would do about it. Writes nothing. To find out what a
/// start does, the start is run on a file system that keeps changes in memory.
/// </summary>
public static class LogDirectoryVerifier
{
    /// <summary>Runs the verification. All directories of a node are passed together, so that they can be compared.</summary>
    /// <param name="files">The file system.</param>
    /// <param name="directories">The log directories.</param>
    /// <param name="scheduler">Runs the blocking work.</param>
    /// <param name="clusterId">The expected cluster id; null if the directories only have to agree.</param>
    /// <param name="deep">Whether to decompress every batch.</param>
    /// <param name="progress">Receives the progress.</param>
    /// <exception cref="DiskException">A node is using a directory.</exception>
    public static async Task<VerifyReport> RunAsync(
        IFileSystem files,
        IReadOnlyList<string> directories,
        IScheduler scheduler,
        string? clusterId = null,
        bool deep = false,
        IProgress<VerifyProgress>? progress = null
    )
    {
        List<IDisposable> held = [];
        try
        {
            // Locking would create the file. Without it no node has used the directory.
            foreach (string path in directories.Select(static each => Path.Join(each, DataFileNames.Lock)).Where(files.FileExists))
                held.Add(files.Lock(path));
            return await VerifyAsync(files, directories, scheduler, clusterId, deep, progress);
        }
        finally
        {
            foreach (IDisposable hold in held)
                hold.Dispose();
        }
    }

    private static async Task<VerifyReport> VerifyAsync(
        IFileSystem files,
        IReadOnlyList<string> directories,
        IScheduler scheduler,
        string? clusterId,
        bool deep,
        IProgress<VerifyProgress>? progress
    )
    {
        FindingList findings = [];
        List<DirectoryCheck> checks = [];
        files = JournalCheck.Replay(files, directories, findings);
        foreach (string directory in directories)
        {
            var check = new DirectoryCheck(files, directory, findings);
            long before = checks.Sum(static earlier => earlier.Partitions.Values.Sum(static log => log.Bytes));
            check.Run(deep, (path, bytes) =>
                progress?.Report(new VerifyProgress(path, before + check.Partitions.Values.Sum(static log => log.Bytes) + bytes))
            );
            checks.Add(check);
        }

        CompareDirectories(checks, clusterId, findings);
        Dictionary<Uuid, string>? topics = ReadTopics(files, checks);
        CompareTopics(topics, checks, findings);
        StartForecast start = await StartForecast.RunAsync(files, directories, scheduler);
        KeyValuePair<TopicPartition, PartitionCheck>[] logs = [.. checks.SelectMany(static check => check.Partitions)];
        AddReported(start, logs, findings);
        AddVanished(start, topics, findings);
        Finding[] complete =
        [
            .. findings
                .Select(start.Of)
                .OrderBy(static finding => finding.Damage.Path, StringComparer.Ordinal)
                .ThenBy(static finding => finding.Damage.Position ?? -1),
        ];
        LogLoss[] losses =
        [
            .. logs.Select(log => new LogLoss(log.Key, log.Value.EndOffset, start.EndOffset(log.Key) ?? log.Value.EndOffset))
                .Where(static loss => loss.EndOffsetAfter < loss.EndOffset),
        ];
        return new VerifyReport(
            directories.Count,
            logs.Length,
            logs.Sum(static log => log.Value.Segments),
            logs.Sum(static log => log.Value.Bytes),
            complete,
            losses,
            start.Messages
        );
    }

    // A start compares files with the manifests and their copies. For an index it may name the wrong one of the two.
    private static void AddReported(StartForecast start, KeyValuePair<TopicPartition, PartitionCheck>[] logs, FindingList findings)
    {
        HashSet<string> known = [.. findings.Where(static each => each.IsDamage).Select(static each => each.Damage.Path)];
        foreach ((string path, string problem, _, string remedy) in start.DamagedFiles)
        {
            if (problem != Recovery.IndexRebuild.Misfit && known.Add(path))
                findings.Damage(path, problem, Response.Kept(remedy));
        }

        foreach ((string path, DamagedRange range) in logs.SelectMany(log => start.DamageOf(log.Key, log.Value.Checksums)))
        {
            var damage = new FileDamage(path, range.Position, $"{range.Problem}: offsets {range.From} to {range.To - 1}");
            if (range.Kind == DamageKind.Foreign || !known.Contains(path))
                findings.Damage(damage, SegmentCheck.WhenLogIsKept);
        }
    }

    // After a crash, the checkpoint may still have the partitions of a deleted topic.
    private static void AddVanished(StartForecast start, Dictionary<Uuid, string>? topics, FindingList findings)
    {
        foreach (FoundLog log in start.Vanished)
        {
            (Uuid id, long end) = (log.Checkpoints.TopicId, log.Checkpoints.HighWatermark);
            string problem = $"its log is in none of these directories, and had committed records below offset {end}";
            if (topics is null || (id == Uuid.Zero ? topics.ContainsValue(log.Partition.Topic) : topics.ContainsKey(id)))
                findings.Damage(log.Folder, problem, SegmentCheck.WhenLogIsKept);
        }
    }

    private static void CompareDirectories(List<DirectoryCheck> checks, string? clusterId, FindingList findings)
    {
        MetaProperties? first = checks.Select(static check => check.Properties).FirstOrDefault(static properties => properties is not null);
        var ids = new Dictionary<Uuid, string>();
        var owners = new Dictionary<TopicPartition, string>();
        Response notBoth = Response.Kept("the node does not start with both");
        foreach (DirectoryCheck check in checks)
        {
            string path = check.Folder;
            string file = Path.Join(path, MetaProperties.FileName);
            if (check.Properties is { } properties)
            {
                if (properties.ClusterId != (clusterId ?? first!.ClusterId))
                    findings.Damage(
                        file,
                        $"the directory belongs to cluster {properties.ClusterId}, not to {clusterId ?? first!.ClusterId}",
                        Response.Kept("the node does not start with it")
                    );
                if (properties.NodeId != first!.NodeId)
                    findings.Damage(
                        file,
                        $"the directory belongs to node {properties.NodeId.Value}, another to node {first.NodeId.Value}",
                        notBoth
                    );
                if (properties.DirectoryId is { } id && !ids.TryAdd(id, path))
                    findings.Damage(file, $"the directory has the same id as {ids[id]}", notBoth);
            }

            foreach (TopicPartition partition in check.Partitions.Keys)
            {
                if (!owners.TryAdd(partition, path))
                    findings.Damage(
                        Path.Join(path, partition.ToString()),
                        $"the log is also in {owners[partition]}",
                        Response.Kept("the node does not start until one of the two is moved away")
                    );
            }
        }
    }

    private static Dictionary<Uuid, string>? ReadTopics(IFileSystem files, List<DirectoryCheck> checks) =>
        checks.Find(static check => check.Partitions.ContainsKey(WellKnown.ClusterMetadata))?.Folder is { } home
            ? MetadataTopics.Read(files, Path.Join(home, WellKnown.ClusterMetadata.ToString()))
            : null;

    // The folder name has the topic of a log, and a file in it the topic id. The metadata log, if the node has one, shows which ids exist.
    private static void CompareTopics(Dictionary<Uuid, string>? topics, List<DirectoryCheck> checks, FindingList findings)
    {
        var ids = new Dictionary<string, Uuid>(StringComparer.Ordinal);
        Response notServed = Response.Kept("the log is not served");
        foreach (DirectoryCheck check in checks)
        {
            foreach ((TopicPartition partition, PartitionCheck log) in check.Partitions)
            {
                if (log.TopicId is not { } id || partition == WellKnown.ClusterMetadata)
                    continue;
                string file = Path.Join(check.Folder, partition.ToString(), PartitionMetadataFile.Name);
                string? known = topics?.GetValueOrDefault(id);
                if (topics is not null && known is null)
                    findings.Damage(file, $"a stray log: the cluster's metadata has no topic with the id {id}", notServed);
                else if (topics is not null && known != partition.Topic)
                    findings.Damage(file, $"the id {id} is that of topic {known}", notServed);
                else if (topics is null && !ids.TryAdd(partition.Topic, id) && ids[partition.Topic] != id)
                    findings.Damage(file, $"the id {id} is not that of the topic's other partitions, {ids[partition.Topic]}", notServed);
            }
        }
    }
}
