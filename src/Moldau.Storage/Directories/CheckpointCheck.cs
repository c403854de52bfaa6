using Moldau.Protocol;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Integrity;

namespace Moldau.Storage.Directories;

/// <summary>
/// Reads the offset checkpoints of a directory and replaces damaged ones. Recovery points, high watermarks and cleaned offsets are found
/// again, at the cost of reading more. Log start offsets are not, and have a second copy. Blocking.
/// </summary>
internal static class CheckpointCheck
{
    /// <summary>The second copy of the log start offsets, which Apache Kafka ignores. It is written after the first, and only if needed.</summary>
    public const string LogStartCopy = "moldau." + OffsetCheckpointFile.LogStart;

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
        if (name == OffsetCheckpointFile.LogStart && directory.Files.FileExists(Path.Join(directory.Path, LogStartCopy)))
            offsets = CompareWithCopy(directory, offsets, problem);
        else if (problem is not null)
            Heal(directory, name, problem, "the offsets are determined from the logs", offsets);
        else if (name == OffsetCheckpointFile.LogStart && offsets.Count > 0)
            TryCopy(directory, offsets);
        directory.Checkpointed[name] = [.. offsets.Keys];
        return offsets;
    }

    /// <summary>Makes the second copy equal to the log start offsets that were just written.</summary>
    public static void CopyLogStarts(LogDirectory directory, IReadOnlyCollection<KeyValuePair<TopicPartition, long>> offsets)
    {
        string path = Path.Join(directory.Path, LogStartCopy);
        if (offsets.Count > 0)
            OffsetCheckpointFile.Write(directory.Files, directory.Path, LogStartCopy, offsets);
        else if (directory.Files.FileExists(path))
        {
            directory.Files.DeleteFile(path);
            directory.Files.FlushDirectory(directory.Path);
        }
    }

    /// <summary>Rewrites the checkpoints of an open directory that are not as they were written.</summary>
    public static void Scrub(LogDirectory directory, LogStore store)
    {
        foreach (string name in Names)
            Scrub(directory, store, name, name);
        Scrub(directory, store, OffsetCheckpointFile.LogStart, LogStartCopy);
    }

    private static void Scrub(LogDirectory directory, LogStore store, string name, string file)
    {
        string path = Path.Join(directory.Path, file);
        lock (directory.CheckpointGate)
        {
            string? problem;
            try
            {
                string? text = FileHealing.ReadStoredText(directory.Files, path);
                bool isComplete = directory.Checkpointed[name].SetEquals(OffsetCheckpointFile.Parse(path, text).Keys);
                // A write that lacked resources may have replaced the file, or not have reached the copy.
                problem =
                    isComplete || text?.Contains(':', StringComparison.Ordinal) == true || (file != name && directory.LogStartsChanged)
                        ? null
                        : "partitions are missing";
            }
            catch (CheckpointException damaged)
            {
                problem = damaged.Reason;
            }

            if (problem is not null)
                FileHealing.Run(directory, path, problem, "rewritten", () => OffsetCheckpoints.Rewrite(directory, store, name));
        }
    }

    // Apache Kafka creates empty files, and need not have written them all.
    private static Dictionary<TopicPartition, long> Read(LogDirectory directory, string name, out string? problem)
    {
        try
        {
            problem = null;
            return OffsetCheckpointFile.Read(directory.Files, directory.Path, name);
        }
        catch (CheckpointException damaged)
        {
            problem = damaged.Reason;
            return [];
        }
    }

    // An intact first file counts, since another program may have written it.
    private static Dictionary<TopicPartition, long> CompareWithCopy(
        LogDirectory directory,
        Dictionary<TopicPartition, long> offsets,
        string? problem
    )
    {
        string path = Path.Join(directory.Path, OffsetCheckpointFile.LogStart);
        Dictionary<TopicPartition, long> copy = Read(directory, LogStartCopy, out string? copyProblem);
        if (!directory.Files.FileExists(path) || directory.Files.FileLength(path) == 0)
            problem = "the file is missing or empty";
        if (problem is not null)
        {
            string remedy = copyProblem is null ? "restored from its copy" : "logs start with their first segment";
            Heal(directory, OffsetCheckpointFile.LogStart, problem, remedy, offsets = copy);
        }

        if (copyProblem is not null)
            FileHealing.Run(directory, Path.Join(directory.Path, LogStartCopy), copyProblem, "rewritten", () =>
                CopyLogStarts(directory, offsets)
            );
        else if (copy.Count != offsets.Count || copy.Except(offsets).Any())
            TryCopy(directory, offsets);
        return offsets;
    }

    private static void TryCopy(LogDirectory directory, Dictionary<TopicPartition, long> offsets)
    {
        try
        {
            CopyLogStarts(directory, offsets);
        }
        catch (IOException shortage) when (directory.StaysOnlineAfter(shortage))
        {
            directory.LogStartsChanged = true;
        }
    }

    private static void Heal(
        LogDirectory directory,
        string name,
        string problem,
        string remedy,
        Dictionary<TopicPartition, long> offsets
    ) =>
        FileHealing.Run(directory, Path.Join(directory.Path, name), problem, remedy, () =>
            OffsetCheckpointFile.Write(directory.Files, directory.Path, name, offsets)
        );
}
