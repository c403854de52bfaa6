using System.Globalization;
using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Storage.Checkpoints;

namespace Moldau.Storage.Scrubbing;

/// <summary>Represents the place at which a pass continues: logs are read in the order of topic and partition.</summary>
/// <param name="Partition">The log.</param>
/// <param name="Offset">The first offset of the log that was not read.</param>
internal sealed record ScrubPosition(TopicPartition Partition, long Offset)
{
    /// <summary>Gets the place before all logs.</summary>
    public static ScrubPosition Start { get; } = new(new TopicPartition("", 0), 0);

    /// <summary>Returns whether a log comes before this place.</summary>
    public bool IsAfter(TopicPartition other) =>
        string.CompareOrdinal(other.Topic, Partition.Topic) is var order && order != 0 ? order < 0 : other.Partition < Partition.Partition;
}

/// <summary>
/// Represents <c>moldau.scrub</c> in a log directory, which Apache Kafka ignores. It is one line with a checksum: pass, start, end, bytes
/// done and in total, findings and, while the pass is incomplete, offset, partition and topic.
/// </summary>
internal static class ScrubFile
{
    public const string Name = OwnFiles.Scrub;

    /// <summary>Reads the file. If it is absent or damaged, the directory counts as never scrubbed. Blocking.</summary>
    public static (ScrubProgress Progress, ScrubPosition? Position) Read(IFileSystem files, string directory, out bool isDamaged)
    {
        isDamaged = false;
        var progress = new ScrubProgress(directory);
        try
        {
            if (AtomicFile.Read(files, directory, Name, Limits.SmallFileBytesMax) is not { } text)
                return (progress, null);
            if (text.Split(' ', 2) is [var checksum, var line] && checksum == TextChecksum.Hex(line))
                return Parse(progress, line.TrimEnd('\n').Split(' '));
        }
        catch (CheckpointException)
        {
            // Too large, which is damage like any other.
        }

        isDamaged = true;
        return (progress, null);
    }

    /// <summary>Replaces the file. Blocking: flushes.</summary>
    public static void Write(IFileSystem files, ScrubProgress progress, ScrubPosition? at)
    {
        string line = string.Create(
            CultureInfo.InvariantCulture,
            $"{progress.Pass} {Ms(progress.Started)} {Ms(progress.Ended)} {progress.BytesDone} {progress.BytesTotal} {progress.Findings}"
        );
        line += at is null
            ? "\n"
            : string.Create(CultureInfo.InvariantCulture, $" {at.Offset} {at.Partition.Partition} {at.Partition.Topic}\n");
        AtomicFile.Write(files, progress.Directory, Name, $"{TextChecksum.Hex(line)} {line}");
    }

    private static (ScrubProgress, ScrubPosition?) Parse(ScrubProgress empty, string[] words)
    {
        ScrubProgress progress = empty with
        {
            Pass = Number(0),
            Started = Time(Number(1)),
            Ended = Time(Number(2)),
            BytesDone = Number(3),
            BytesTotal = Number(4),
            Findings = Number(5),
        };
        return (progress, words.Length < 9 ? null : new ScrubPosition(new TopicPartition(words[8], (int)Number(7)), Number(6)));

        long Number(int word) => long.Parse(words[word], CultureInfo.InvariantCulture);
    }

    private static long Ms(DateTimeOffset? time) => time?.ToUnixTimeMilliseconds() ?? -1;

    private static DateTimeOffset? Time(long ms) => ms < 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(ms);
}
