using Moldau.Protocol.Batches;

namespace Moldau.Protocol.Compression;

/// <summary>
/// Compresses and decompresses the records of a batch in the formats of Kafka's clients. Thread-safe.
/// Decompression of any input either throws <see cref="RecordFormatException"/> or returns at most the given number of bytes.
/// </summary>
public static class RecordCompression
{
    /// <summary>Appends the compressed form of <paramref name="source"/> to <paramref name="target"/>.</summary>
    /// <param name="type">The codec. <see cref="CompressionType.None"/> copies the bytes.</param>
    /// <param name="level">The level, see <see cref="CompressionLevels"/>.</param>
    public static void Compress(CompressionType type, int level, ReadOnlySpan<byte> source, PooledBuffer target)
    {
        Invariant.That(CompressionLevels.IsValid(type, level));
        switch (type)
        {
            case CompressionType.None:
                target.Write(source);
                break;
            case CompressionType.Gzip:
                GzipCodec.Compress(source, level, target);
                break;
            case CompressionType.Snappy:
                SnappyCodec.Compress(source, target);
                break;
            case CompressionType.Lz4:
                Lz4FrameWriter.Compress(source, level, target);
                break;
            case CompressionType.Zstd:
                ZstdCodec.Compress(source, level, target);
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(type), type, "unknown compression type");
        }
    }

    /// <summary>Appends the decompressed form of <paramref name="source"/> to <paramref name="target"/>.</summary>
    /// <param name="type">The codec of the batch attributes. Unknown codecs are refused.</param>
    /// <param name="source">All compressed bytes.</param>
    /// <param name="bytesMax">Maximum number of decompressed bytes.</param>
    /// <param name="target">Receives the bytes. Contains a part of them after an exception.</param>
    /// <param name="legacy">Whether the data comes from a message with magic 0, whose LZ4 frames have a wrong header checksum
    /// (KAFKA-3160).</param>
    /// <exception cref="RecordFormatException">The data is corrupt (<see cref="RecordFormatError.Compression"/>) or exceeds the limit
    /// (<see cref="RecordFormatError.TooLarge"/>).</exception>
    /// <exception cref="DecompressionLimitException">The data exceeds a lower <see cref="DecompressionLimit"/>.</exception>
    public static void Decompress(CompressionType type, ReadOnlySpan<byte> source, int bytesMax, PooledBuffer target, bool legacy = false)
    {
        int limit = Math.Min(bytesMax, DecompressionLimit.Bytes);
        try
        {
            DecompressUpTo(type, source, limit, target, legacy);
        }
        catch (RecordFormatException e) when (e.Error == RecordFormatError.TooLarge && limit < bytesMax)
        {
            throw new DecompressionLimitException(limit);
        }
    }

    private static void DecompressUpTo(CompressionType type, ReadOnlySpan<byte> source, int bytesMax, PooledBuffer target, bool legacy)
    {
        switch (type)
        {
            case CompressionType.None:
                if (source.Length > bytesMax)
                    throw TooLarge(bytesMax);
                target.Write(source);
                break;
            case CompressionType.Gzip:
                GzipCodec.Decompress(source, bytesMax, target);
                break;
            case CompressionType.Snappy:
                SnappyCodec.Decompress(source, bytesMax, target);
                break;
            case CompressionType.Lz4:
                Lz4FrameReader.Decompress(source, bytesMax, target, verifyHeader: !legacy);
                break;
            case CompressionType.Zstd:
                ZstdCodec.Decompress(source, bytesMax, target);
                break;
            default:
                throw Corrupt(type, "unknown compression codec");
        }
    }

    internal static RecordFormatException Corrupt(CompressionType type, string reason, Exception? inner = null) =>
        new(RecordFormatError.Compression, $"{type.KafkaName()}: {reason}", inner);

    internal static RecordFormatException TooLarge(int bytesMax) =>
        new(RecordFormatError.TooLarge, $"the decompressed records exceed {bytesMax} bytes");
}
