using System.Numerics;
using Moldau.Protocol;
using Moldau.Replication.Registering;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Directories;
using Moldau.Storage.Files;
using Moldau.Storage.Logs;
using Moldau.Storage.Manifests;

namespace Moldau.Storage.Integrity;

/// <summary>Keeps <c>partition.metadata</c> and the name of the <see cref="ManifestFile"/> equal: a wrong id would make the log a stray. Blocking.</summary>
internal static class TopicIdCheck
{
    // Two random ids are this close once in 10^26 times. A character of the file has six bits.
    private const int DamagedBitsMax = 8;

    /// <summary>Determines the topic id of a log that is being opened, whose segments are known.</summary>
    public static void Open(LogState log, IReadOnlyList<string> names)
    {
        Uuid? stored = PartitionMetadataFile.Read(log.Files, log.Folder, out string? problem);
        bool isMetadata = log.Partition == WellKnown.ClusterMetadata;
        Uuid? known = isMetadata ? (stored is null && problem is null ? null : Uuid.ClusterMetadata) : ManifestFile.TopicIdIn(names);
        log.TopicId = known ?? stored ?? Uuid.Zero;
        // The file of a log without records may not have been flushed yet.
        bool isTorn = stored is null && Array.TrueForAll(log.Segments, static segment => segment.Size == 0);
        if (known is null && problem is not null && !isTorn)
        {
            // The log may be renamed to -stray, and the node must not lead with an empty one.
            log.Directory.Runs.Add(LossSign.TopicUnknown, log.Folder);
            log.Directory.Report(new DamagedFile(PathOf(log), problem, false, "the topic of the log is unknown"));
        }
        else if (known is not null && isTorn)
            Rewrite(log);
        else if (known is not null && known != stored)
            Heal(log, problem ?? ProblemOf(stored));
    }

    /// <summary>Checks the file of an open log. Called with <see cref="LogState.SwapGate"/> held.</summary>
    public static void Scrub(LogState log)
    {
        Uuid id;
        lock (log.Gate)
            id = log.TopicId;
        if (id == Uuid.Zero)
            return;
        // The scrubber reads what the disk has, and a log without records has had no flush.
        if (log.Flush.HasNewTopicId && log.End.Offset == 0)
            log.Files.FlushIfPresent(PathOf(log));
        string? text = FileHealing.ReadStoredText(log.Files, PathOf(log));
        Uuid? stored = CheckpointException.Catch(() => PartitionMetadataFile.Parse(PathOf(log), text), out string? problem);
        if (stored != id)
            Heal(log, problem ?? ProblemOf(stored));
    }

    /// <summary>
    /// Gives a log the id of the topic with its name if its own differs in a few bits only. The file was then damaged while it had no manifest,
    /// as in a log of Apache Kafka or of an earlier release.
    /// </summary>
    public static void Correct(LogState log, Uuid expected)
    {
        Uuid wrong = log.TopicId;
        int bits =
            BitOperations.PopCount((ulong)(wrong.MostSignificant ^ expected.MostSignificant))
            + BitOperations.PopCount((ulong)(wrong.LeastSignificant ^ expected.LeastSignificant));
        if (wrong == Uuid.Zero || bits is 0 or > DamagedBitsMax)
            return;
        lock (log.SwapGate)
        {
            lock (log.Flush.Gate)
            {
                log.Files.DeleteFile(ManifestFile.PathOf(log.Folder, wrong));
                lock (log.Gate)
                    log.TopicId = expected;
                log.Manifest.Rewrite();
            }

            Heal(log, ProblemOf(wrong));
        }
    }

    private static string PathOf(LogState log) => Path.Join(log.Folder, PartitionMetadataFile.Name);

    private static string ProblemOf(Uuid? stored) => stored is null ? "the topic id is missing" : $"the topic id {stored} is wrong";

    private static void Heal(LogState log, string problem) =>
        FileHealing.Run(log, PathOf(log), problem, $"rewritten with the id {log.TopicId}", () => Rewrite(log));

    private static void Rewrite(LogState log) =>
        AtomicFile.Write(log.Files, log.Folder, PartitionMetadataFile.Name, PartitionMetadataFile.Format(log.TopicId));
}
