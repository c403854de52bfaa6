using System.Buffers;
using System.Buffers.Binary;
using System.IO.Compression;
using System.IO.Hashing;

namespace Moldau.Protocol.Compression;

/// <summary>
/// Gzip on top of the platform's deflate. The platform's gzip reader neither detects a missing trailer nor reports where a member ends,
/// so this class reads the members itself: header, deflate data, CRC and length. As in Java, bytes after the last member are ignored.
/// </summary>
internal static class GzipCodec
{
    private const int TrailerBytes = 8;

    // The same header as Java's: no flags, no time, extra flags 0, unknown operating system.
    private static ReadOnlySpan<byte> Header => [0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff];

    public static void Compress(ReadOnlySpan<byte> source, int level, PooledBuffer target)
    {
        target.Write(Header);
        Span<byte> room = target.GetSpan(checked((int)DeflateEncoder.GetMaxCompressedLength(source.Length)));
        Invariant.That(DeflateEncoder.TryCompress(source, room, out int written, level), "the room is the most that deflate needs");
        target.Advance(written);

        WriteTrailer(source, target.GetSpan(TrailerBytes));
        target.Advance(TrailerBytes);
    }

    public static void Decompress(ReadOnlySpan<byte> source, int bytesMax, PooledBuffer target)
    {
        int start = target.Length;
        int position = 0;
        do
        {
            int header = GzipHeader.Length(source[position..]);
            if (header == 0)
            {
                if (position == 0)
                    throw RecordCompression.Corrupt(CompressionType.Gzip, "no gzip header");
                return;
            }

            position += header;
            position += Inflate(source[position..], bytesMax - (target.Length - start), bytesMax, target);
        } while (position < source.Length);
    }

    /// <summary>Decompresses the deflate data of one member and checks the trailer. Returns the total size of both.</summary>
    private static int Inflate(ReadOnlySpan<byte> source, int bytesLeft, int bytesMax, PooledBuffer target)
    {
        int start = target.Length;
        int position = 0;
        using var decoder = new DeflateDecoder();
        // Initial size that fits most batches. Corrupt data allocates no more than this.
        target.GetSpan((int)Math.Clamp(source.Length * 4L, 256, bytesLeft + 256L));
        OperationStatus status;
        do
        {
            Span<byte> room = target.GetSpan(1);
            int left = bytesLeft - (target.Length - start);
            // One byte more than allowed shows whether the stream continues beyond the limit.
            status = decoder.Decompress(source[position..], room.Length > left ? room[..(left + 1)] : room, out int read, out int written);
            if (written > left)
                throw RecordCompression.TooLarge(bytesMax);
            position += read;
            target.Advance(written);
        } while (status == OperationStatus.DestinationTooSmall);

        if (status == OperationStatus.NeedMoreData)
            throw RecordCompression.Corrupt(CompressionType.Gzip, "the deflate data is truncated");
        if (status == OperationStatus.InvalidData)
            throw RecordCompression.Corrupt(CompressionType.Gzip, "corrupt deflate data");

        Span<byte> trailer = stackalloc byte[TrailerBytes];
        WriteTrailer(target.Span[start..], trailer);
        if (!source[position..].StartsWith(trailer))
            throw RecordCompression.Corrupt(CompressionType.Gzip, "checksum or length of the content is wrong or missing");
        return position + TrailerBytes;
    }

    private static void WriteTrailer(ReadOnlySpan<byte> content, Span<byte> trailer)
    {
        BinaryPrimitives.WriteUInt32LittleEndian(trailer, Crc32.HashToUInt32(content));
        BinaryPrimitives.WriteUInt32LittleEndian(trailer[4..], (uint)content.Length);
    }
}
