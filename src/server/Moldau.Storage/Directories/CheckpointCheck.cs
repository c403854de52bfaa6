using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Integrity;
using Moldau.Storage.Manifests;

namespace Moldau.Storage.Directories;

/// <summary>
/// Reads the offset checkpoints of a directory and replaces damaged ones. Recovery points, high watermarks and cleaned offsets are found
/// again, at the cost of reading more. Log start offsets are not, and are in the manifests too. Blocking.
/// </summary>
internal static class CheckpointCheck
{
    // Where the last release without manifests kept a copy of the log start offsets.
    private const string EarlierCopy = OwnFiles.EarlierLogStarts;

    private const string FromLogs = "the offsets are determined from the logs";

    private static readonly string[] Names =
    [
        OffsetCheckpointFile.RecoveryPoint,
        OffsetCheckpointFile.LogStart,
        OffsetCheckpointFile.HighWatermark,
        OffsetCheckpointFile.Cleaner,
    ];

    /// <summary>Reads a checkpoint of a directory that is being opened.</summary>
    public static Dictionary<TopicPartition, long> Open(LogDirectory directory, string name)
    {
        Dictionary<TopicPartition, long> offsets = Read(directory, name, out string? problem);
        if (name == OffsetCheckpointFile.LogStart)
            offsets = RestoreLogStarts(directory, offsets, problem);
        else if (problem is not null)
            Heal(directory, name, problem, FromLogs, []);
        directory.Checkpointed[name] = [.. offsets.Keys];
        return offsets;
    }

    /// <summary>Reads the high watermarks. If they are lost, the recovery points stand in for those of the logs whose folders are missing.</summary>
    public static List<CheckpointEntry> OpenHighWatermarks(LogDirectory directory, Dictionary<TopicPartition, long> recoveryPoints)
    {
        const string Name = OffsetCheckpointFile.HighWatermark;
        List<CheckpointEntry> all = [];
        Dictionary<TopicPartition, long> offsets = Read(directory, Name, out string? problem, all);
        string path = Path.Join(directory.Path, Name);
        bool IsEmpty() => !directory.Files.FileExists(path) || directory.Files.FileLength(path) == 0;
        if (problem is not null || (offsets.Count == 0 && recoveryPoints.Count > 0 && IsEmpty()))
        {
            offsets = recoveryPoints
                .Where(each => !directory.Files.DirectoryExists(Path.Join(directory.Path, $"{each.Key}")))
                .ToDictionary();
            // A recovery point may be uncommitted, so a high watermark of 0 follows it.
            all = [.. offsets.SelectMany(static each => (CheckpointEntry[])[new(each.Key, each.Value), new(each.Key, 0)])];
        }

        if (problem is not null)
            Heal(directory, Name, problem, FromLogs, all);
        directory.Checkpointed[Name] = [.. offsets.Keys];
        return all;
    }

    /// <summary>Rewrites the checkpoints of an open directory that are not as they were written.</summary>
    public static void Scrub(LogDirectory directory)
    {
        foreach (string name in Names)
            Scrub(directory, name);
    }

    private static void Scrub(LogDirectory directory, string name)
    {
        string path = Path.Join(directory.Path, name);
        lock (directory.CheckpointGate)
        {
            string? text = FileHealing.ReadStoredText(directory.Files, path);
            var stored = CheckpointException.Catch(() => OffsetCheckpointFile.Parse(path, text), out string? problem);
            // A write that lacked resources may have replaced the file.
            if (
                stored is not null
                && !directory.Checkpointed[name].SetEquals(stored.Keys)
                && text?.Contains(':', StringComparison.Ordinal) != true
            )
                problem = "partitions are missing";
            if (problem is not null)
                FileHealing.Run(directory, path, problem, "rewritten", () => directory.Checkpoints.Write(name));
        }
    }

    // Apache Kafka creates empty files, and need not have written them all.
    private static Dictionary<TopicPartition, long> Read(
        LogDirectory directory,
        string name,
        out string? problem,
        List<CheckpointEntry>? all = null
    ) => CheckpointException.Catch(() => OffsetCheckpointFile.Read(directory.Files, directory.Path, name, all), out problem) ?? [];

    // Each log would find its start, but the file also tells which logs are tiered, and Apache Kafka reads nothing else.
    private static Dictionary<TopicPartition, long> RestoreLogStarts(
        LogDirectory directory,
        Dictionary<TopicPartition, long> offsets,
        string? problem
    )
    {
        (IFileSystem files, string path) = (directory.Files, Path.Join(directory.Path, OffsetCheckpointFile.LogStart));
        string copy = Path.Join(directory.Path, EarlierCopy);
        if (problem is not null || !files.FileExists(path) || files.FileLength(path) == 0)
        {
            Dictionary<TopicPartition, long> known = files.FileExists(copy)
                ? Read(directory, EarlierCopy, out _)
                : RecordedStarts(directory);
            // A new directory has no such file yet, and may have a log that was moved there by hand.
            if (
                problem is not null
                || known.Keys.Any(directory.Checkpointed[OffsetCheckpointFile.RecoveryPoint].Contains)
                || files.FileExists(copy)
            )
            {
                offsets = known;
                problem ??= "the file is missing or empty";
                List<CheckpointEntry> entries = [.. known.Select(static each => new CheckpointEntry(each.Key, each.Value))];
                Heal(directory, OffsetCheckpointFile.LogStart, problem, "restored from the logs", entries);
            }
        }

        if (files.FileExists(copy))
            files.DeleteFile(copy);
        return offsets;
    }

    private static Dictionary<TopicPartition, long> RecordedStarts(LogDirectory directory)
    {
        Dictionary<TopicPartition, long> starts = [];
        foreach (string name in directory.Files.ListDirectories(directory.Path))
        {
            string folder = Path.Join(directory.Path, name);
            if (
                FolderNames.TryParse(name, out TopicPartition partition)
                && ManifestFile.TopicIdIn(directory.Files.ListFiles(folder)) is { } id
                && Manifest.Parse(ManifestFile.Read(directory.Files, folder, partition, id) ?? "") is { First: >= 0 } recorded
                && recorded.LogStart != recorded.First
            )
                starts[partition] = recorded.LogStart;
        }

        return starts;
    }

    private static void Heal(LogDirectory directory, string name, string problem, string remedy, List<CheckpointEntry> offsets) =>
        FileHealing.Run(directory, Path.Join(directory.Path, name), problem, remedy, () =>
            OffsetCheckpointFile.Write(directory.Files, directory.Path, name, offsets)
        );
}
