using System.Buffers;
using System.Buffers.Binary;
using Moldau.Protocol.Batches;

namespace Moldau.Streams.Disk;

/// <summary>Represents the place of a block in its table.</summary>
internal readonly record struct BlockPlace(long Position, int Length)
{
    public const int Bytes = sizeof(long) + sizeof(int);

    public static BlockPlace Read(ReadOnlySpan<byte> source) =>
        new(BinaryPrimitives.ReadInt64LittleEndian(source), BinaryPrimitives.ReadInt32LittleEndian(source[sizeof(long)..]));

    public void Write(Span<byte> target)
    {
        BinaryPrimitives.WriteInt64LittleEndian(target, Position);
        BinaryPrimitives.WriteInt32LittleEndian(target[sizeof(long)..], Length);
    }
}

/// <summary>Represents sorted entries that are read and checked together.</summary>
/// <remarks>
/// Format, in little-endian numbers of 32 bits: keys and values, then for each entry its start and twice the length of its key, plus 1 for a
/// tombstone; then the number of entries, and a CRC-32C. That also covers table and position, so that a block in a wrong place is found.
/// </remarks>
internal sealed class Block(byte[] bytes)
{
    public const int SlotBytes = 8,
        TrailerBytes = 8;

    private readonly int slots = bytes.Length - TrailerBytes - (SlotBytes * Number(bytes, bytes.Length - TrailerBytes));

    public int Count { get; } = Number(bytes, bytes.Length - TrailerBytes);

    public int Length => bytes.Length;

    /// <summary>Gets or sets whether the block was read since the cache has last looked at it.</summary>
    public bool IsUsed { get; set; }

    public static uint Checksum(ReadOnlySpan<byte> content, long table, long position) =>
        Crc32C.Append((uint)(table ^ (table >> 32) ^ position), content);

    public static bool IsIntact(byte[] bytes, long table, long position) =>
        bytes.Length >= TrailerBytes
        && Checksum(bytes.AsSpan(..^sizeof(uint)), table, position) == (uint)Number(bytes, bytes.Length - sizeof(uint));

    public ReadOnlyMemory<byte> KeyAt(int index) => new(bytes, StartOf(index), MarkOf(index) >> 1);

    public ReadOnlyMemory<byte> ValueAt(int index)
    {
        int start = StartOf(index) + (MarkOf(index) >> 1);
        return new ReadOnlyMemory<byte>(bytes, start, (index + 1 < Count ? StartOf(index + 1) : slots) - start);
    }

    public bool IsTombstone(int index) => (MarkOf(index) & 1) != 0;

    /// <summary>Returns the block to which an entry of an index refers.</summary>
    public BlockPlace PlaceAt(int index) => BlockPlace.Read(ValueAt(index).Span);

    /// <summary>Returns the index of the first entry from <paramref name="low"/> on that is not below a key; <see cref="Count"/> for none.</summary>
    public int LowerBound(ReadOnlySpan<byte> key, int low = 0)
    {
        for (int high = Count; low < high; )
        {
            int middle = (low + high) >>> 1;
            if (bytes.AsSpan(StartOf(middle), MarkOf(middle) >> 1).SequenceCompareTo(key) < 0)
                low = middle + 1;
            else
                high = middle;
        }

        return low;
    }

    private static int Number(byte[] bytes, int position) => BinaryPrimitives.ReadInt32LittleEndian(bytes.AsSpan(position));

    private int StartOf(int index) => Number(bytes, slots + (index * SlotBytes));

    private int MarkOf(int index) => Number(bytes, slots + (index * SlotBytes) + sizeof(int));
}

/// <summary>Writes the format of <see cref="Block"/>.</summary>
internal sealed class BlockBuilder
{
    private readonly ArrayBufferWriter<byte> content = new();
    private readonly List<(int Start, int Mark)> slots = [];

    public int Length => content.WrittenCount + (slots.Count * Block.SlotBytes) + Block.TrailerBytes;

    public bool IsEmpty => slots.Count == 0;

    public ReadOnlySpan<byte> LastKey => content.WrittenSpan.Slice(slots[^1].Start, slots[^1].Mark >> 1);

    public void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, bool isTombstone = false)
    {
        slots.Add((content.WrittenCount, (key.Length << 1) | (isTombstone ? 1 : 0)));
        content.Write(key);
        content.Write(value);
    }

    public void Add(ReadOnlySpan<byte> key, BlockPlace place)
    {
        Span<byte> value = stackalloc byte[BlockPlace.Bytes];
        place.Write(value);
        Add(key, value);
    }

    /// <summary>Writes the block to a span of its <see cref="Length"/>, and begins the next one.</summary>
    public void Finish(Span<byte> target, long table, long position)
    {
        content.WrittenSpan.CopyTo(target);
        Span<byte> rest = target[content.WrittenCount..];
        foreach ((int start, int mark) in slots)
        {
            BinaryPrimitives.WriteInt32LittleEndian(rest, start);
            BinaryPrimitives.WriteInt32LittleEndian(rest[sizeof(int)..], mark);
            rest = rest[Block.SlotBytes..];
        }

        BinaryPrimitives.WriteInt32LittleEndian(rest, slots.Count);
        BinaryPrimitives.WriteUInt32LittleEndian(rest[sizeof(int)..], Block.Checksum(target[..^sizeof(uint)], table, position));
        content.ResetWrittenCount();
        slots.Clear();
    }
}
