using Moldau.Protocol.Batches;
using ZstdSharp;

namespace Moldau.Protocol.Compression;

/// <summary>
/// Zstandard. Frames are decompressed directly into the target in one call, so that the window of a frame needs no separate memory,
/// whatever size it declares.
/// Several frames and skippable frames may follow each other. Any other bytes after a frame are an error.
/// </summary>
internal static class ZstdCodec
{
    // Contexts of higher levels take tens of megabytes and are not cached.
    private const int CachedLevelMax = 9;

    // Initial target size. If it is too small, everything is decompressed again. Log text compresses to a twentieth, so the minimum is the
    // default maximum size of a batch.
    // Pages of the pooled array that are never written take no physical memory.
    private const int ExpectedRatio = 8;
    private const int InitialBytesMin = 1024 * 1024;

    private static readonly ContextCache<Compressor> Compressors = new(() => new Compressor());
    private static readonly ContextCache<ZstdDecoder> Decoders = new(ZstdDecoder.Create);

    public static void Compress(ReadOnlySpan<byte> source, int level, PooledBuffer target)
    {
        Compressor context = Compressors.Rent();
        context.Level = level;
        int room = Compressor.GetCompressBound(source.Length);
        target.Advance(context.Wrap(source, target.GetSpan(room)));
        if (level <= CachedLevelMax)
            Compressors.Return(context);
        else
            context.Dispose();
    }

    public static void Decompress(ReadOnlySpan<byte> source, int bytesMax, PooledBuffer target)
    {
        ZstdDecoder decoder = Decoders.Rent();
        try
        {
            Decompress(decoder, source, bytesMax, target);
        }
        finally
        {
            Decoders.Return(decoder);
        }
    }

    /// <summary>Decompresses with a given decoder.</summary>
    internal static void Decompress(ZstdDecoder decoder, ReadOnlySpan<byte> source, int bytesMax, PooledBuffer target)
    {
        if (source.IsEmpty)
            throw RecordCompression.Corrupt(CompressionType.Zstd, "no zstd frame");
        // The upper bound follows from the block headers. A few bytes can declare blocks of 128 KiB each, so it does not determine the
        // initial size.
        ulong bound = Bound(source);
        int roomMax = (int)Math.Min(bound, (ulong)bytesMax);
        long room = Math.Min(roomMax, Math.Max(InitialBytesMin, source.Length * (long)ExpectedRatio));
        while (true)
        {
            if (decoder.TryDecompress(source, target.GetSpan((int)room)[..(int)room], out int written))
            {
                target.Advance(written);
                return;
            }

            if (room == roomMax)
            {
                throw bound > (ulong)bytesMax
                    ? RecordCompression.TooLarge(bytesMax)
                    : RecordCompression.Corrupt(CompressionType.Zstd, "the content exceeds the size that the blocks declare");
            }

            room = Math.Min(roomMax, room * 2);
        }
    }

    private static ulong Bound(ReadOnlySpan<byte> source)
    {
        try
        {
            return Decompressor.GetDecompressedSize(source);
        }
        catch (ZstdException e)
        {
            throw RecordCompression.Corrupt(CompressionType.Zstd, e.Message, e);
        }
    }
}
