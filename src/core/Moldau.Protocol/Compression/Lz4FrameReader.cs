using System.Buffers.Binary;
using System.IO.Hashing;
using K4os.Compression.LZ4;
using Moldau.Protocol.Batches;

namespace Moldau.Protocol.Compression;

/// <summary>
/// Reads one LZ4 frame by the rules of Kafka's reader: version 1, independent blocks, no dictionary. Block checksums are verified; content
/// size and content checksum are not. Bytes after the end mark are ignored.
/// </summary>
internal static class Lz4FrameReader
{
    private const uint FrameMagic = 0x184d2204;

    // Maximum compression ratio of an LZ4 block.
    private const int RatioMax = 255;

    public static void Decompress(ReadOnlySpan<byte> source, int bytesMax, PooledBuffer target, bool verifyHeader)
    {
        int start = target.Length;
        int position = ReadHeader(source, verifyHeader, out FrameFlags flags, out int blockBytesMax);
        while (true)
        {
            uint word = BinaryPrimitives.ReadUInt32LittleEndian(Take(source, ref position, 4));
            int length = (int)(word & ~Lz4FrameWriter.StoredBit);
            if (length == 0)
                break;
            if (length > blockBytesMax)
                throw Corrupt($"a block of {length} bytes exceeds the frame's maximum of {blockBytesMax}");
            ReadOnlySpan<byte> block = Take(source, ref position, length);
            if (flags.HasFlag(FrameFlags.BlockChecksum))
            {
                uint checksum = BinaryPrimitives.ReadUInt32LittleEndian(Take(source, ref position, 4));
                if (checksum != XxHash32.HashToUInt32(block))
                    throw Corrupt("wrong block checksum");
            }

            bool stored = (word & Lz4FrameWriter.StoredBit) != 0;
            Block(block, stored, blockBytesMax, bytesMax - (target.Length - start), bytesMax, target);
        }

        if (flags.HasFlag(FrameFlags.ContentChecksum))
            Take(source, ref position, 4);
    }

    private static int ReadHeader(ReadOnlySpan<byte> source, bool verify, out FrameFlags flags, out int blockBytesMax)
    {
        int position = 0;
        if (BinaryPrimitives.ReadUInt32LittleEndian(Take(source, ref position, 4)) != FrameMagic)
            throw Corrupt("no LZ4 frame");
        ReadOnlySpan<byte> descriptor = Take(source, ref position, 2);
        flags = (FrameFlags)descriptor[0];
        int size = descriptor[1];
        if ((flags & FrameFlags.VersionMask) != FrameFlags.Version1)
            throw Corrupt("the frame version is not 1");
        if ((flags & (FrameFlags.Reserved | FrameFlags.Dictionary)) != 0)
            throw Corrupt("reserved flags and dictionaries are not supported");
        if (!flags.HasFlag(FrameFlags.IndependentBlocks))
            throw Corrupt("dependent blocks are not supported");
        if ((size & 0x8f) != 0 || size >> 4 < 4)
            throw Corrupt($"invalid block size 0x{size:x2}");
        blockBytesMax = 1 << (8 + (2 * (size >> 4)));
        if (flags.HasFlag(FrameFlags.ContentSize))
            Take(source, ref position, 8);
        byte checksum = (byte)(XxHash32.HashToUInt32(source[4..position]) >> 8);
        if (Take(source, ref position, 1)[0] != checksum && verify)
            throw Corrupt("wrong frame header checksum");
        return position;
    }

    private static void Block(ReadOnlySpan<byte> block, bool stored, int blockBytesMax, int bytesLeft, int bytesMax, PooledBuffer target)
    {
        if (stored)
        {
            if (block.Length > bytesLeft)
                throw RecordCompression.TooLarge(bytesMax);
            target.Write(block);
            return;
        }

        // One byte more than allowed shows whether the block exceeds the limit.
        long bound = Math.Min(blockBytesMax, (long)block.Length * RatioMax);
        int room = (int)Math.Min(bound, bytesLeft + 1L);
        int written = LZ4Codec.Decode(block, target.GetSpan(room)[..room]);
        if (written > bytesLeft || (written < 0 && room < bound))
            throw RecordCompression.TooLarge(bytesMax);
        if (written < 0)
            throw Corrupt("a corrupt block");
        target.Advance(written);
    }

    private static ReadOnlySpan<byte> Take(ReadOnlySpan<byte> source, ref int position, int count)
    {
        if (count > source.Length - position)
            throw Corrupt("the frame is truncated");
        ReadOnlySpan<byte> taken = source.Slice(position, count);
        position += count;
        return taken;
    }

    private static RecordFormatException Corrupt(string reason) => RecordCompression.Corrupt(CompressionType.Lz4, reason);

    [Flags]
    private enum FrameFlags
    {
        Dictionary = 0x01,
        Reserved = 0x02,
        ContentChecksum = 0x04,
        ContentSize = 0x08,
        BlockChecksum = 0x10,
        IndependentBlocks = 0x20,
        Version1 = 0x40,
        VersionMask = 0xc0,
    }
}
