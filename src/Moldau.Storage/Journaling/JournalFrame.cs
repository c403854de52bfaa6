using System.Buffers.Binary;
using System.Text;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Storage.Journaling;

/// <summary>Represents bytes of a segment in the journal, or the end of all earlier entries of a partition.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="SegmentBase">The base offset of the segment; -1 if the earlier entries of the partition are void.</param>
/// <param name="Position">The position of the bytes in the segment.</param>
/// <param name="Bytes">Complete batches.</param>
internal readonly record struct JournalEntry(TopicPartition Partition, long SegmentBase, int Position, ReadOnlyMemory<byte> Bytes)
{
    /// <summary>Gets whether the earlier entries of the partition are void.</summary>
    public bool Forgets => SegmentBase < 0;
}

/// <summary>Identifies one use of a journal file. Frames of earlier uses stay behind those of the current one.</summary>
/// <param name="JournalId">A random number for each run of a directory, which the marks of its logs have too.</param>
/// <param name="Number">Counts the uses of both files.</param>
internal readonly record struct JournalGeneration(long JournalId, long Number);

/// <summary>
/// Builds and reads frames, the unit that the journal writes and flushes. A frame counts completely or not at all. Numbers are big-endian:
/// <code>
/// frame: CRC-32C of the rest (4), length of the frame (4), version (4), journal id (8), generation (8), entries
/// entry: length of the topic (2), topic, partition (4), base offset of the segment (8), position (4), length (4), bytes
/// </code>
/// </summary>
internal sealed class JournalFrame
{
    public const int HeaderBytes = 28;

    private const int Version = 0,
        EntryFieldBytes = 20;

    private byte[] buffer = [];

    /// <summary>Gets the size of the frame so far.</summary>
    public int Length { get; private set; } = HeaderBytes;

    /// <summary>Gets whether the frame has no entries.</summary>
    public bool IsEmpty => Length == HeaderBytes;

    /// <summary>Removes the entries that were added since the frame had a size; by default all.</summary>
    public void Truncate(int length = HeaderBytes) => Length = length;

    /// <summary>Adds an entry, and returns the space for its bytes.</summary>
    public Span<byte> Add(TopicPartition partition, long segmentBase, int position, int bytes)
    {
        int topicBytes = Encoding.UTF8.GetByteCount(partition.Topic),
            end = Length + sizeof(ushort) + topicBytes + EntryFieldBytes + bytes;
        if (end > buffer.Length)
            Array.Resize(ref buffer, Math.Max(end, 2 * buffer.Length));
        Span<byte> entry = buffer.AsSpan(Length..end);
        BinaryPrimitives.WriteUInt16BigEndian(entry, (ushort)topicBytes);
        Encoding.UTF8.GetBytes(partition.Topic, entry[sizeof(ushort)..]);
        entry = entry[(sizeof(ushort) + topicBytes)..];
        BinaryPrimitives.WriteInt32BigEndian(entry, partition.Partition);
        BinaryPrimitives.WriteInt64BigEndian(entry[4..], segmentBase);
        BinaryPrimitives.WriteInt32BigEndian(entry[12..], position);
        BinaryPrimitives.WriteInt32BigEndian(entry[16..], bytes);
        Length = end;
        return entry[EntryFieldBytes..];
    }

    /// <summary>Adds an entry that makes the earlier ones of a partition void.</summary>
    public void AddForgetting(TopicPartition partition) => Add(partition, -1, 0, 0);

    /// <summary>Writes the header, and returns the frame.</summary>
    public ReadOnlySpan<byte> Seal(JournalGeneration generation)
    {
        Span<byte> frame = buffer.AsSpan(0, Length);
        BinaryPrimitives.WriteInt32BigEndian(frame[4..], Length);
        BinaryPrimitives.WriteInt32BigEndian(frame[8..], Version);
        BinaryPrimitives.WriteInt64BigEndian(frame[12..], generation.JournalId);
        BinaryPrimitives.WriteInt64BigEndian(frame[20..], generation.Number);
        BinaryPrimitives.WriteUInt32BigEndian(frame, Crc32C.Compute(frame[4..]));
        return frame;
    }

    /// <summary>
    /// Reads a journal file up to the first frame that is torn or of another generation. Returns null if it has no frame.
    /// </summary>
    /// <exception cref="IOException">A later version of Moldau has written the file.</exception>
    public static (JournalGeneration Generation, List<JournalEntry> Entries)? ReadAll(ReadOnlyMemory<byte> file, string path)
    {
        if (Check(file.Span, path) is not var (first, _))
            return null;
        List<JournalEntry> entries = [];
        var topics = new HashSet<string>(StringComparer.Ordinal);
        while (Check(file.Span, path) is var (generation, length) && generation == first)
        {
            for (ReadOnlyMemory<byte> rest = file[HeaderBytes..length]; !rest.IsEmpty; )
                entries.Add(ReadEntry(ref rest, topics));
            file = file[length..];
        }

        return (first, entries);
    }

    private static (JournalGeneration Generation, int Length)? Check(ReadOnlySpan<byte> rest, string path)
    {
        int length = rest.Length < HeaderBytes ? 0 : BinaryPrimitives.ReadInt32BigEndian(rest[4..]);
        if (length < HeaderBytes || length > rest.Length || Crc32C.Compute(rest[4..length]) != BinaryPrimitives.ReadUInt32BigEndian(rest))
            return null;
        if (BinaryPrimitives.ReadInt32BigEndian(rest[8..]) != Version)
            throw new IOException($"{path}: a later version of Moldau has left this journal; start that version and stop it cleanly");
        return (new(BinaryPrimitives.ReadInt64BigEndian(rest[12..]), BinaryPrimitives.ReadInt64BigEndian(rest[20..])), length);
    }

    private static JournalEntry ReadEntry(ref ReadOnlyMemory<byte> rest, HashSet<string> topics)
    {
        int topicBytes = BinaryPrimitives.ReadUInt16BigEndian(rest.Span),
            start = sizeof(ushort) + topicBytes + EntryFieldBytes;
        string topic = Encoding.UTF8.GetString(rest.Span.Slice(sizeof(ushort), topicBytes));
        if (!topics.Add(topic))
            topics.TryGetValue(topic, out topic!);
        ReadOnlySpan<byte> fields = rest.Span[(start - EntryFieldBytes)..];
        var entry = new JournalEntry(
            new TopicPartition(topic, BinaryPrimitives.ReadInt32BigEndian(fields)),
            BinaryPrimitives.ReadInt64BigEndian(fields[4..]),
            BinaryPrimitives.ReadInt32BigEndian(fields[12..]),
            rest.Slice(start, BinaryPrimitives.ReadInt32BigEndian(fields[16..]))
        );
        rest = rest[(start + entry.Bytes.Length)..];
        return entry;
    }
}
