using System.Buffers.Binary;
using System.Text;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Storage.Journaling;

/// <summary>Represents an intact frame in a journal file. <see cref="JournalFrame"/> has the format.</summary>
/// <param name="Position">The position in the file.</param>
/// <param name="Bytes">The whole frame.</param>
internal readonly record struct StoredFrame(int Position, ReadOnlyMemory<byte> Bytes)
{
    /// <summary>The size of the fields that begin a frame in every version.</summary>
    public const int CommonBytes = JournalFrame.PositionAt;

    // The entries of version 2 begin where the size of compressed ones is now. No frame of any version is shorter.
    private const int EntriesAtInVersion2 = JournalFrame.DecompressedAt;

    // An LZ4 block yields less than 256 times its size.
    private const int ExpansionMax = 256;

    private const int EntryFieldBytesOfVersion0 = 20,
        EntryFieldBytesOfVersion1 = 44;

    /// <summary>Gets the version of the format.</summary>
    public int Version => BinaryPrimitives.ReadInt32BigEndian(Bytes.Span[JournalFrame.VersionAt..]);

    public JournalGeneration Generation => GenerationOf(Bytes.Span);

    /// <summary>Gets the position after the frame.</summary>
    public int End => Position + Bytes.Length;

    /// <summary>Gets the position of the next frame.</summary>
    public int NextPosition => Version < 2 ? End : JournalFrame.Padded(End);

    /// <summary>Gets the number of frames that the journal has written before this one; null for a header, and before version 2.</summary>
    public long? Number => Version >= 2 && Position > 0 ? BinaryPrimitives.ReadInt64BigEndian(Bytes.Span[JournalFrame.NumberAt..]) : null;

    /// <summary>Gets the number of files that the ring has had durably, if this is a header that tells it; otherwise 0.</summary>
    public int Files => Version >= 2 && Position == 0 ? BinaryPrimitives.ReadInt32BigEndian(Bytes.Span[JournalFrame.FilesAt..]) : 0;

    /// <summary>Gets the size of the entries if they are compressed; otherwise 0.</summary>
    public int DecompressedBytes =>
        Version >= 3 && Position > 0 ? BinaryPrimitives.ReadInt32BigEndian(Bytes.Span[JournalFrame.DecompressedAt..]) : 0;

    /// <summary>Gets the size that the file has had durably, if this is its header; otherwise null.</summary>
    public long? FileBytes =>
        Version > 0 && Position == 0 ? BinaryPrimitives.ReadInt64BigEndian(Bytes.Span[JournalFrame.FileBytesAt..]) : null;

    /// <summary>Returns the generation that a header claims.</summary>
    public static JournalGeneration GenerationOf(ReadOnlySpan<byte> header) =>
        new(
            BinaryPrimitives.ReadInt64BigEndian(header[JournalFrame.GenerationAt..]),
            BinaryPrimitives.ReadInt64BigEndian(header[(JournalFrame.GenerationAt + sizeof(long))..])
        );

    /// <summary>Returns the frame at a position; null if there is no intact one that was written for that position.</summary>
    public static StoredFrame? At(ReadOnlyMemory<byte> file, int position)
    {
        ReadOnlySpan<byte> rest = file.Span[position..];
        int length = rest.Length < EntriesAtInVersion2 ? 0 : BinaryPrimitives.ReadInt32BigEndian(rest[JournalFrame.LengthAt..]);
        if (length < EntriesAtInVersion2 || length > rest.Length)
            return null;
        var frame = new StoredFrame(position, file.Slice(position, length));
        if (
            frame.Version is > 0 and <= JournalFrame.Version
            && BinaryPrimitives.ReadInt32BigEndian(rest[JournalFrame.PositionAt..]) != position
        )
            return null;
        return Crc32C.Compute(rest[JournalFrame.LengthAt..length]) == BinaryPrimitives.ReadUInt32BigEndian(rest) ? frame : null;
    }

    /// <summary>Returns the next intact frame with the version and generation of this one; null if there is none.</summary>
    public StoredFrame? Next(ReadOnlyMemory<byte> file)
    {
        ReadOnlySpan<byte> sameFields = Bytes.Span[JournalFrame.VersionAt..CommonBytes];
        for (int from = NextPosition; from + CommonBytes <= file.Length; from++)
        {
            int skipped = file.Span[(from + JournalFrame.VersionAt)..].IndexOf(sameFields);
            if (skipped < 0)
                break;
            if (At(file, from += skipped) is { } next)
                return next;
        }

        return null;
    }

    /// <summary>Returns the first intact frame of any generation, in a file that does not begin with one; null if there is none.</summary>
    public static StoredFrame? FindAny(ReadOnlyMemory<byte> file)
    {
        ReadOnlySpan<byte> bytes = file.Span;
        for (int at = 1; at + CommonBytes <= bytes.Length; at++)
        {
            bool isPlausible =
                BinaryPrimitives.ReadUInt32BigEndian(bytes[(at + JournalFrame.VersionAt)..]) <= JournalFrame.Version
                && GenerationOf(bytes[at..]) is { JournalId: >= JournalMark.IdMin, Number: >= 0 and <= uint.MaxValue };
            if (isPlausible && At(file, at) is { } frame)
                return frame;
        }

        return null;
    }

    /// <summary>Returns whether damaged bytes of version 0 may have been a frame that makes the entries of a topic's partition void.</summary>
    public static bool MayHaveForgotten(ReadOnlySpan<byte> damaged, string topic)
    {
        // Such an entry has a frame of its own.
        int size = CommonBytes + sizeof(ushort) + Encoding.UTF8.GetByteCount(topic) + EntryFieldBytesOfVersion0;
        return damaged.Length == size || (damaged.Length > size && !IsOneFrame(damaged));
    }

    /// <summary>Returns the entries.</summary>
    /// <param name="topics">The names of the topics so far, which are shared.</param>
    /// <exception cref="IOException">The checksum is right, but the entries cannot be decompressed.</exception>
    public List<JournalEntry> Entries(HashSet<string> topics)
    {
        List<JournalEntry> entries = [];
        ReadOnlyMemory<byte> rest = FileBytes is not null ? default : Bytes[Layout.EntriesAt..];
        if (DecompressedBytes != 0)
            rest = Decompress(rest.Span);
        while (!rest.IsEmpty)
            entries.Add(ReadEntry(ref rest, topics));
        return entries;
    }

    private (int EntriesAt, int FieldBytes) Layout =>
        Version switch
        {
            0 => (CommonBytes, EntryFieldBytesOfVersion0),
            1 => (JournalFrame.NumberAt, EntryFieldBytesOfVersion1),
            2 => (EntriesAtInVersion2, JournalFrame.EntryFieldBytes),
            _ => (JournalFrame.EntriesAt, JournalFrame.EntryFieldBytes),
        };

    // No disk causes such a failure. The directory goes offline and keeps its journal, because the records may still be got from it.
    private byte[] Decompress(ReadOnlySpan<byte> parts)
    {
        bool isPlausible = DecompressedBytes > 0 && DecompressedBytes / ExpansionMax <= parts.Length;
        byte[] entries = new byte[isPlausible ? DecompressedBytes : 0];
        return isPlausible && FrameCompression.TryDecompress(parts, entries)
            ? entries
            : throw new IOException($"frame {Number} of the journal has a valid checksum, but cannot be decompressed");
    }

    // Either the length field is intact, or nothing else is damaged.
    private static bool IsOneFrame(ReadOnlySpan<byte> damaged)
    {
        Span<byte> length = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(length, damaged.Length);
        return damaged[JournalFrame.LengthAt..].StartsWith(length)
            || Crc32C.Append(Crc32C.Compute(length), damaged[JournalFrame.VersionAt..]) == BinaryPrimitives.ReadUInt32BigEndian(damaged);
    }

    private JournalEntry ReadEntry(ref ReadOnlyMemory<byte> rest, HashSet<string> topics)
    {
        int topicBytes = BinaryPrimitives.ReadUInt16BigEndian(rest.Span);
        string topic = Encoding.UTF8.GetString(rest.Span.Slice(sizeof(ushort), topicBytes));
        if (!topics.Add(topic))
            topics.TryGetValue(topic, out topic!);
        rest = rest[(sizeof(ushort) + topicBytes)..];
        ReadOnlySpan<byte> fields = rest.Span[..Layout.FieldBytes];
        long segmentBase = BinaryPrimitives.ReadInt64BigEndian(fields[4..]);
        var entry = new JournalEntry(
            Version >= 2 ? (EntryKind)fields[^1]
                : segmentBase < 0 ? EntryKind.Forget
                : EntryKind.Records,
            new TopicPartition(topic, BinaryPrimitives.ReadInt32BigEndian(fields)),
            Version == 0
                ? new LogIncarnation(Generation.JournalId, 0, Uuid.Zero)
                : new LogIncarnation(Generation.JournalId, BinaryPrimitives.ReadInt64BigEndian(fields[36..]), Uuid.Read(fields[20..])),
            segmentBase,
            BinaryPrimitives.ReadInt32BigEndian(fields[12..]),
            rest.Slice(fields.Length, BinaryPrimitives.ReadInt32BigEndian(fields[16..]))
        );
        rest = rest[(fields.Length + entry.Bytes.Length)..];
        return entry;
    }
}
