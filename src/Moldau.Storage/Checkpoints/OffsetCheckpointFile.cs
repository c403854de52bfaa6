using System.Globalization;
using System.Text;
using Moldau.Protocol;
using Moldau.Storage.Files;

namespace Moldau.Storage.Checkpoints;

/// <summary>
/// Represents Kafka's offset checkpoints: version (0), count, and a line of <c>topic partition offset</c> for each partition. A log
/// directory has four of them.
/// </summary>
internal static class OffsetCheckpointFile
{
    /// <summary>Everything below the offset is durable. Recovery starts there.</summary>
    public const string RecoveryPoint = "recovery-point-offset-checkpoint";

    /// <summary>High watermarks.</summary>
    public const string HighWatermark = "replication-offset-checkpoint";

    /// <summary>Log start offsets that differ from the base offset of the first segment.</summary>
    public const string LogStart = "log-start-offset-checkpoint";

    /// <summary>The offsets up to which the cleaner has cleaned logs. Logs that were never cleaned are not in it.</summary>
    public const string Cleaner = "cleaner-offset-checkpoint";

    /// <summary>Replaces the file. Blocking: flushes.</summary>
    public static void Write(
        IFileSystem files,
        string directory,
        string name,
        IReadOnlyCollection<KeyValuePair<TopicPartition, long>> offsets
    )
    {
        var text = new StringBuilder(16 + offsets.Count * 32);
        text.Append("0\n").Append(CultureInfo.InvariantCulture, $"{offsets.Count}\n");
        foreach ((TopicPartition partition, long offset) in offsets)
            text.Append(CultureInfo.InvariantCulture, $"{partition.Topic} {partition.Partition} {offset}\n");
        AtomicFile.Write(files, directory, name, text.ToString());
    }

    /// <summary>Reads the file. Returns no offsets if it is absent or empty.</summary>
    /// <exception cref="CheckpointException">The file is damaged.</exception>
    public static Dictionary<TopicPartition, long> Read(IFileSystem files, string directory, string name)
    {
        var offsets = new Dictionary<TopicPartition, long>();
        string? text = AtomicFile.Read(files, directory, name, Limits.CheckpointBytesMax);
        if (string.IsNullOrEmpty(text))
            return offsets;
        var lines = new CheckpointLines(Path.Join(directory, name), text);
        int count = lines.Header();
        Span<Range> parts = stackalloc Range[4];
        string topic = "";
        for (int i = 0; i < count; i++)
        {
            string line = lines.Next();
            if (
                line.AsSpan().Split(parts, ' ') != 3
                || !int.TryParse(line.AsSpan(parts[1]), NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
                || !long.TryParse(line.AsSpan(parts[2]), NumberStyles.None, CultureInfo.InvariantCulture, out long offset)
            )
                throw lines.Malformed(line);
            // The partitions of a topic share its name, which stays in memory.
            if (!line.AsSpan(parts[0]).SequenceEqual(topic))
                topic = line[parts[0]];
            offsets[new TopicPartition(topic, partition)] = offset;
        }

        lines.End();
        return offsets;
    }
}
