using System.Buffers.Binary;
using Moldau.Protocol.Batches;
using Snappier;

namespace Moldau.Protocol.Compression;

/// <summary>
/// Snappy in the format of the xerial library: a 16-byte header (8-byte magic number, version, lowest compatible version), then blocks with
/// an int32 length.
/// Data without the magic number is one raw block. As in Java, the version numbers are not checked.
/// </summary>
internal static class SnappyCodec
{
    private const int HeaderBytes = 16;

    // Block size of Java's writer.
    private const int BlockBytes = 32 * 1024;

    // Maximum compression ratio: one element of 3 bytes decompresses to at most 64. A block that declares more is corrupt.
    private const int RatioMax = 22;

    private static ReadOnlySpan<byte> Header => [0x82, 0x53, 0x4e, 0x41, 0x50, 0x50, 0x59, 0, 0, 0, 0, 1, 0, 0, 0, 1];

    private static ReadOnlySpan<byte> Magic => Header[..8];

    public static void Compress(ReadOnlySpan<byte> source, PooledBuffer target)
    {
        target.Write(Header);
        do
        {
            ReadOnlySpan<byte> block = source[..Math.Min(source.Length, BlockBytes)];
            source = source[block.Length..];
            Span<byte> room = target.GetSpan(4 + Snappy.GetMaxCompressedLength(block.Length));
            int length = Snappy.Compress(block, room[4..]);
            BinaryPrimitives.WriteInt32BigEndian(room, length);
            target.Advance(4 + length);
        } while (!source.IsEmpty);
    }

    public static void Decompress(ReadOnlySpan<byte> source, int bytesMax, PooledBuffer target)
    {
        if (source.Length < HeaderBytes || !source.StartsWith(Magic))
        {
            Block(source, bytesMax, bytesMax, target);
            return;
        }

        int start = target.Length;
        int position = HeaderBytes;
        // As in Java, fewer than four bytes at the end are ignored.
        while (source.Length - position >= 4)
        {
            // Another stream may follow. Its magic number is then at the position of a block length.
            if (source[position..].StartsWith(Magic[..4]))
            {
                position += HeaderBytes;
                if (position > source.Length)
                    throw RecordCompression.Corrupt(CompressionType.Snappy, "a stream header is truncated");
                continue;
            }

            int length = BinaryPrimitives.ReadInt32BigEndian(source[position..]);
            position += 4;
            if (length <= 0 || length > source.Length - position)
                throw RecordCompression.Corrupt(
                    CompressionType.Snappy,
                    $"a block has {length} bytes, but {source.Length - position} are left"
                );
            Block(source.Slice(position, length), bytesMax - (target.Length - start), bytesMax, target);
            position += length;
        }
    }

    private static void Block(ReadOnlySpan<byte> block, int bytesLeft, int bytesMax, PooledBuffer target)
    {
        try
        {
            int length = block.IsEmpty ? -1 : Snappy.GetUncompressedLength(block);
            if (length < 0 || length > (long)block.Length * RatioMax)
                throw RecordCompression.Corrupt(CompressionType.Snappy, "a block declares more bytes than it can contain");
            if (length > bytesLeft)
                throw RecordCompression.TooLarge(bytesMax);
            if (!Snappy.TryDecompress(block, target.GetSpan(length)[..length], out int written) || written != length)
                throw RecordCompression.Corrupt(CompressionType.Snappy, "the length of a block differs from the declared length");
            target.Advance(length);
        }
        catch (InvalidDataException e)
        {
            throw RecordCompression.Corrupt(CompressionType.Snappy, "a corrupt block", e);
        }
    }
}
