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
/// frame:  common, number² (8), size of the entries if they are compressed, else 0³ (4), entries
/// entry:  length of the topic (2), topic, partition (4), base offset of the segment (8), position (4), length (4),
///         topic id¹ (16), incarnation¹ (8), kind² (1), bytes
/// </code>
/// The marks say from which version on a field exists. Version 0 has no header, and the frames of versions 0 and 1 are not aligned.
/// <see cref="FrameCompression"/> has the format of compressed entries.
/// </summary>
internal sealed class JournalFrame
{
    public const int Version = 3,
        LengthAt = 4,
        VersionAt = 8,
        GenerationAt = 12,
        PositionAt = 28,
        NumberAt = 32,
        FileBytesAt = 32,
        FilesAt = 40,
        DecompressedAt = 40,
        EntriesAt = 44,
        EntryFieldBytes = 45;

    private readonly FrameCompression compression = new();

    // The ranges of the entries that have batches.
    private readonly List<Range> records = [];
    private Memory<byte> buffer,
        compressed;

    /// <summary>Gets the size of the frame so far, without compression.</summary>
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
        BinaryPrimitives.WriteInt64BigEndian(block[FileBytesAt..], fileBytes);
        BinaryPrimitives.WriteInt32BigEndian(block[FilesAt..], files);
        Seal(block[..(FilesAt + sizeof(int))], generation, 0);
    }

    /// <summary>Removes the entries that were added since the frame had a size; by default all.</summary>
    public void Truncate(int length = EntriesAt)
    {
        Length = length;
        while (records is [.., var last] && EntriesAt + last.End.Value > length)
            records.RemoveAt(records.Count - 1);
    }

    /// <summary>Adds an entry, and returns the space for its bytes.</summary>
    public Span<byte> Add(EntryKind kind, TopicPartition partition, LogIncarnation log, long segmentBase, int position, int bytes)
    {
        int topicBytes = Encoding.UTF8.GetByteCount(partition.Topic),
            end = Length + sizeof(ushort) + topicBytes + EntryFieldBytes + bytes;
        Reserve(ref buffer, end);
        if (kind == EntryKind.Records)
            records.Add((end - bytes - EntriesAt)..(end - EntriesAt));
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

    /// <summary>Returns the frame as it is stored, which is compressed if that saves a block. Valid until the frame changes.</summary>
    public PackedFrame Pack()
    {
        Span<byte> entries = buffer.Span[EntriesAt..Length];
        if (Length > Limits.BlockBytes && compression.TryChoose(entries, records))
        {
            Reserve(ref compressed, EntriesAt + FrameCompression.SizeMax(entries.Length));
            int length = EntriesAt + compression.Compress(entries, compressed.Span[EntriesAt..]);
            if (Padded(length) < Padded(Length))
                return new PackedFrame(compressed.Span[..Padded(length)], length, entries.Length);
        }

        return new PackedFrame(buffer.Span[..Padded(Length)], Length, decompressedBytes: 0);
    }

    private static void Reserve(ref Memory<byte> blocks, int bytes)
    {
        if (bytes <= blocks.Length)
            return;
        Memory<byte> larger = DirectFile.Allocate(Padded(Math.Max(bytes, 2 * blocks.Length)));
        blocks.CopyTo(larger);
        blocks = larger;
    }

    /// <summary>Fills the common fields of a frame or a header.</summary>
    public static void Seal(Span<byte> frame, JournalGeneration generation, int position)
    {
        BinaryPrimitives.WriteInt32BigEndian(frame[LengthAt..], frame.Length);
        BinaryPrimitives.WriteInt32BigEndian(frame[VersionAt..], Version);
        BinaryPrimitives.WriteInt64BigEndian(frame[GenerationAt..], generation.JournalId);
        BinaryPrimitives.WriteInt64BigEndian(frame[(GenerationAt + sizeof(long))..], generation.Number);
        BinaryPrimitives.WriteInt32BigEndian(frame[PositionAt..], position);
        BinaryPrimitives.WriteUInt32BigEndian(frame, Crc32C.Compute(frame[LengthAt..]));
    }

    /// <summary>Represents the blocks of a frame whose place is not known yet.</summary>
    public readonly ref struct PackedFrame(Span<byte> blocks, int length, int decompressedBytes)
    {
        private readonly Span<byte> blocks = blocks;

        /// <summary>Gets the size of the blocks.</summary>
        public int Bytes => blocks.Length;

        /// <summary>Completes the frame, and returns its blocks.</summary>
        public ReadOnlySpan<byte> Seal(JournalGeneration generation, int position, long number)
        {
            BinaryPrimitives.WriteInt64BigEndian(blocks[NumberAt..], number);
            BinaryPrimitives.WriteInt32BigEndian(blocks[DecompressedAt..], decompressedBytes);
            JournalFrame.Seal(blocks[..length], generation, position);
            blocks[length..].Clear();
            return blocks;
        }
    }
}
