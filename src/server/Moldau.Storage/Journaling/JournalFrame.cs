using System.Buffers.Binary;
using System.Text;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Runtime.Files;

namespace Moldau.Storage.Journaling;

/// <summary>
/// Builds frames, the unit that the journal writes. A frame counts completely or not at all. It begins in a new block, and is followed by
/// zeros up to the next. Numbers are big-endian:
/// <code>
/// file:   header, frames
/// common: CRC-32C of the rest (4), length (4), version (4), journal id (8), generation (8), position in the file¹ (4)
/// header: common, size of the file (8), number of files² (4)
/// frame:  common, number² (8), entries
/// entry:  length of the topic (2), topic, partition (4), base offset of the segment (8), position (4), length (4),
///         topic id¹ (16), incarnation¹ (8), kind² (1), bytes
/// </code>
/// The marks say from which version on a field exists. Version 0 has no header, and the frames of versions 0 and 1 are not aligned.
/// </summary>
internal sealed class JournalFrame
{
    public const int Version = 2,
        LengthAt = 4,
        VersionAt = 8,
        GenerationAt = 12,
        PositionAt = 28,
        NumberAt = 32,
        EntriesAt = 40,
        EntryFieldBytes = 45;

    private Memory<byte> buffer;

    /// <summary>Gets the size of the frame so far.</summary>
    public int Length { get; private set; } = EntriesAt;

    /// <summary>Gets whether the frame has no entries.</summary>
    public bool IsEmpty => Length == EntriesAt;

    /// <summary>Returns a size with the rest of its last block.</summary>
    public static int Padded(int bytes) => (bytes + Limits.BlockBytes - 1) & -Limits.BlockBytes;

    /// <summary>Returns the most that an entry adds to a frame. Names of topics are ASCII.</summary>
    public static int SizeOfEntry(TopicPartition partition, int bytes) => sizeof(ushort) + partition.Topic.Length + EntryFieldBytes + bytes;

    /// <summary>Fills the first block of a file.</summary>
    public static void WriteHeader(Span<byte> block, JournalGeneration generation, long fileBytes, int files)
    {
        BinaryPrimitives.WriteInt64BigEndian(block[NumberAt..], fileBytes);
        BinaryPrimitives.WriteInt32BigEndian(block[EntriesAt..], files);
        Seal(block[..(EntriesAt + sizeof(int))], generation, 0);
    }

    /// <summary>Removes the entries that were added since the frame had a size; by default all.</summary>
    public void Truncate(int length = EntriesAt) => Length = length;

    /// <summary>Adds an entry, and returns the space for its bytes.</summary>
    public Span<byte> Add(EntryKind kind, TopicPartition partition, LogIncarnation log, long segmentBase, int position, int bytes)
    {
        int topicBytes = Encoding.UTF8.GetByteCount(partition.Topic),
            end = Length + sizeof(ushort) + topicBytes + EntryFieldBytes + bytes;
        if (end > buffer.Length)
        {
            Memory<byte> larger = DirectFile.Allocate(Padded(Math.Max(end, 2 * buffer.Length)));
            buffer.CopyTo(larger);
            buffer = larger;
        }

        Span<byte> entry = buffer.Span[Length..end];
        BinaryPrimitives.WriteUInt16BigEndian(entry, (ushort)topicBytes);
        Encoding.UTF8.GetBytes(partition.Topic, entry[sizeof(ushort)..]);
        entry = entry[(sizeof(ushort) + topicBytes)..];
        BinaryPrimitives.WriteInt32BigEndian(entry, partition.Partition);
        BinaryPrimitives.WriteInt64BigEndian(entry[4..], segmentBase);
        BinaryPrimitives.WriteInt32BigEndian(entry[12..], position);
        BinaryPrimitives.WriteInt32BigEndian(entry[16..], bytes);
        log.TopicId.Write(entry[20..]);
        BinaryPrimitives.WriteInt64BigEndian(entry[36..], log.Number);
        entry[44] = (byte)kind;
        Length = end;
        return entry[EntryFieldBytes..];
    }

    /// <summary>Completes the frame, and returns its blocks.</summary>
    public ReadOnlySpan<byte> Seal(JournalGeneration generation, int position, long number)
    {
        Span<byte> blocks = buffer.Span[..Padded(Length)];
        BinaryPrimitives.WriteInt64BigEndian(blocks[NumberAt..], number);
        Seal(blocks[..Length], generation, position);
        blocks[Length..].Clear();
        return blocks;
    }

    private static void Seal(Span<byte> frame, JournalGeneration generation, int position)
    {
        BinaryPrimitives.WriteInt32BigEndian(frame[LengthAt..], frame.Length);
        BinaryPrimitives.WriteInt32BigEndian(frame[VersionAt..], Version);
        BinaryPrimitives.WriteInt64BigEndian(frame[GenerationAt..], generation.JournalId);
        BinaryPrimitives.WriteInt64BigEndian(frame[(GenerationAt + sizeof(long))..], generation.Number);
        BinaryPrimitives.WriteInt32BigEndian(frame[PositionAt..], position);
        BinaryPrimitives.WriteUInt32BigEndian(frame, Crc32C.Compute(frame[LengthAt..]));
    }
}
