using System.Buffers.Binary;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;

namespace Moldau.Tiering.Objects;

/// <summary>
/// Encodes the sizes of compressed chunks for a manifest, as one zstd frame. It contains, big-endian: the count (4 bytes); if there are
/// several, the smallest size without the last (4), a width (1), and each size but the last minus the smallest (width); the last size (4).
/// </summary>
internal static class ChunkSizes
{
    // The plugin's limit.
    private const int EncodedBytesMax = 10 << 20;
    private const int HeadBytes = 9;

    public static byte[] Encode(ReadOnlySpan<int> sizes)
    {
        using var plain = new PooledBuffer();
        Write(plain, sizes.Length, sizeof(int));
        if (sizes.Length > 1)
            WriteDifferences(plain, sizes[..^1]);
        if (sizes.Length > 0)
            Write(plain, sizes[^1], sizeof(int));
        using var frame = new PooledBuffer();
        RecordCompression.Compress(CompressionType.Zstd, CompressionLevels.ZstdDefault, plain.Span, frame);
        return frame.Span.ToArray();
    }

    /// <exception cref="InvalidDataException">The frame is damaged.</exception>
    public static int[] Decode(ReadOnlySpan<byte> frame)
    {
        using var plain = new PooledBuffer();
        try
        {
            RecordCompression.Decompress(CompressionType.Zstd, frame, EncodedBytesMax, plain);
        }
        catch (RecordFormatException failure)
        {
            throw new InvalidDataException($"the sizes of the chunks cannot be decompressed: {failure.Message}", failure);
        }

        ReadOnlySpan<byte> bytes = plain.Span;
        int count = bytes.Length < sizeof(int) ? -1 : Read(bytes[..4]);
        return (count, bytes.Length) switch
        {
            (0, 4) => [],
            (1, 8) => [Read(bytes[4..])],
            (> 1, > HeadBytes) when bytes[8] is >= 1 and <= 4 && bytes.Length == HeadBytes + ((count - 1L) * bytes[8]) + 4 => ReadSeveral(
                bytes,
                count
            ),
            _ => throw new InvalidDataException($"{bytes.Length} bytes are not the sizes of {count} chunks"),
        };
    }

    private static void WriteDifferences(PooledBuffer target, ReadOnlySpan<int> sizes)
    {
        (int least, int most) = (int.MaxValue, 0);
        foreach (int size in sizes)
            (least, most) = (Math.Min(least, size), Math.Max(most, size));
        int width = (int.Log2(most - least) / 8) + 1;
        Write(target, least, sizeof(int));
        Write(target, width, 1);
        foreach (int size in sizes)
            Write(target, size - least, width);
    }

    private static int[] ReadSeveral(ReadOnlySpan<byte> bytes, int count)
    {
        int least = Read(bytes[4..8]),
            width = bytes[8];
        int[] sizes = new int[count];
        for (int i = 0; i < count - 1; i++)
            sizes[i] = least + Read(bytes.Slice(HeadBytes + (i * width), width));
        sizes[^1] = Read(bytes[^4..]);
        return sizes;
    }

    private static void Write(PooledBuffer target, int value, int width)
    {
        Span<byte> bytes = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(bytes, value);
        target.Write(bytes[^width..]);
    }

    private static int Read(ReadOnlySpan<byte> bytes)
    {
        int value = 0;
        foreach (byte next in bytes)
            value = (value << 8) | next;
        return value;
    }
}
