using System.Globalization;
using System.Text;
using Moldau.Protocol;
using Moldau.Runtime.Files;

namespace Moldau.Storage.Checkpoints;

/// <summary>Represents a line of an offset checkpoint. Its topic id is zero if the file does not tell.</summary>
internal readonly record struct CheckpointEntry(TopicPartition Partition, long Offset, Uuid TopicId = default);

/// <summary>
/// Represents Kafka's offset checkpoints: version (0), count, and a line of <c>topic partition offset</c> for each partition. A log
/// directory has four of them.
/// </summary>
/// <remarks>
/// The first entry is <c>moldau:crc32c:CHECKSUM 0 0</c>, over the name of the file and the other entries. No topic has such a name, so Apache
/// Kafka and earlier versions pass over it, and drop it when they write the file. A file without it is taken as it is. In the same way,
/// <c>moldau@ID 0 0</c> has the topic id of the entries after it. A partition may have an entry for each of several topics with its name.
/// The last one is its offset, as in Apache Kafka. A missing log may have two for one topic: its known end, then its high watermark.
/// </remarks>
internal static class OffsetCheckpointFile
{
    private const string ChecksumPrefix = OwnEntries.CheckpointChecksumPrefix,
        TopicPrefix = OwnEntries.CheckpointTopicIdPrefix;

    // Version, count and the prefix.
    private const int HeadBytes = 32;

    /// <summary>Everything below the offset is durable. Recovery starts there.</summary>
    public const string RecoveryPoint = "recovery-point-offset-checkpoint";

    /// <summary>High watermarks.</summary>
    public const string HighWatermark = "replication-offset-checkpoint";

    /// <summary>Log start offsets that differ from the base offset of the first segment.</summary>
    public const string LogStart = "log-start-offset-checkpoint";

    /// <summary>The offsets up to which the cleaner has cleaned logs. Logs that were never cleaned are not in it.</summary>
    public const string Cleaner = "cleaner-offset-checkpoint";

    /// <summary>Replaces the file, with the topic ids that are not zero. Blocking: flushes.</summary>
    public static void Write(IFileSystem files, string directory, string name, List<CheckpointEntry> offsets)
    {
        var text = new StringBuilder(16 + offsets.Count * 32);
        Uuid last = Uuid.Zero;
        foreach ((TopicPartition partition, long offset, Uuid topicId) in offsets)
        {
            if (topicId != last)
                text.Append(CultureInfo.InvariantCulture, $"{TopicPrefix}{last = topicId} 0 0\n");
            text.Append(CultureInfo.InvariantCulture, $"{partition.Topic} {partition.Partition} {offset}\n");
        }

        string entries = text.ToString();
        string head = string.Create(
            CultureInfo.InvariantCulture,
            $"0\n{entries.AsSpan().Count('\n') + 1}\n{ChecksumLine(name, entries)}\n"
        );
        AtomicFile.Write(files, directory, name, head + entries);
    }

    /// <summary>Reads the file, and adds its entries to a list. Returns no offsets if it is absent or empty.</summary>
    /// <exception cref="CheckpointException">The file is damaged.</exception>
    public static Dictionary<TopicPartition, long> Read(
        IFileSystem files,
        string directory,
        string name,
        List<CheckpointEntry>? all = null
    ) => Parse(Path.Join(directory, name), AtomicFile.Read(files, directory, name, Limits.CheckpointBytesMax), all);

    /// <summary>Returns whether another program has run in a directory last: one of the files that every run writes has no checksum.</summary>
    public static bool AreForeign(IFileSystem files, string directory) =>
        IsForeign(files, directory, RecoveryPoint) || IsForeign(files, directory, HighWatermark);

    // The file is whole and has no checksum, as other programs write it.
    private static bool IsForeign(IFileSystem files, string directory, string name)
    {
        string path = Path.Join(directory, name);
        if (!files.FileExists(path))
            return false;
        using IFile file = files.Open(path, FileOpen.Read);
        Span<byte> head = stackalloc byte[HeadBytes];
        if (file.Read(0, head) is var count && (count == 0 || head[..count].Contains((byte)':')))
            return false;
        return CheckpointException.Catch(() => Read(files, directory, name), out _) is not null;
    }

    /// <summary>Parses the content of a file.</summary>
    /// <exception cref="CheckpointException">The content is damaged.</exception>
    public static Dictionary<TopicPartition, long> Parse(string path, string? text, List<CheckpointEntry>? all = null)
    {
        var offsets = new Dictionary<TopicPartition, long>();
        if (string.IsNullOrEmpty(text))
            return offsets;
        var lines = new CheckpointLines(path, text);
        int count = lines.Header();
        Span<Range> parts = stackalloc Range[4];
        (string topic, Uuid topicId) = ("", Uuid.Zero);
        for (int i = 0; i < count; i++)
        {
            string line = lines.Next();
            // One colon suffices, so that a flipped bit does not turn the checksum into the entry of a topic.
            if (line.Contains(':', StringComparison.Ordinal))
            {
                if (i > 0 || line != ChecksumLine(Path.GetFileName(path), lines.Rest))
                    throw new CheckpointException(path, "the checksum is wrong");
                continue;
            }

            if (
                line.AsSpan().Split(parts, ' ') != 3
                || !int.TryParse(line.AsSpan(parts[1]), NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
                || !long.TryParse(line.AsSpan(parts[2]), NumberStyles.None, CultureInfo.InvariantCulture, out long offset)
            )
                throw lines.Malformed(line);
            // The partitions of a topic share its name, which stays in memory.
            if (!line.AsSpan(parts[0]).SequenceEqual(topic))
                topic = line[parts[0]];
            if (topic.StartsWith(TopicPrefix, StringComparison.Ordinal) && Uuid.TryParse(topic[TopicPrefix.Length..], out topicId))
                continue;
            offsets[new TopicPartition(topic, partition)] = offset;
            all?.Add(new(new TopicPartition(topic, partition), offset, topicId));
        }

        lines.End();
        return offsets;
    }

    private static string ChecksumLine(string name, string entries) => $"{ChecksumPrefix}{TextChecksum.Hex(name + entries)} 0 0";
}
