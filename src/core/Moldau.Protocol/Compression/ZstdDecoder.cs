using Moldau.Protocol.Batches;
using ZstdSharp;

namespace Moldau.Protocol.Compression;

/// <summary>Decompresses Zstandard frames. Not thread-safe; instances are reused.</summary>
internal abstract class ZstdDecoder : IDisposable
{
    /// <summary>
    /// Creates a decoder with the system's library if it is available, since it takes a sixth less time and no JIT compilation. Otherwise
    /// uses the managed one.
    /// </summary>
    public static ZstdDecoder Create() => SystemZstdDecoder.IsAvailable ? new SystemZstdDecoder() : new ManagedZstdDecoder();

    /// <summary>Decompresses all frames into the target. Returns false if the target is too small.</summary>
    /// <exception cref="RecordFormatException">The frames are corrupt.</exception>
    public abstract bool TryDecompress(ReadOnlySpan<byte> source, Span<byte> target, out int written);

    public abstract void Dispose();
}

/// <summary>Decompresses with ZstdSharp.</summary>
internal sealed class ManagedZstdDecoder : ZstdDecoder
{
    private readonly Decompressor context = new();

    public override bool TryDecompress(ReadOnlySpan<byte> source, Span<byte> target, out int written)
    {
        try
        {
            return context.TryUnwrap(source, target, out written);
        }
        catch (ZstdException e)
        {
            throw RecordCompression.Corrupt(CompressionType.Zstd, e.Message, e);
        }
    }

    public override void Dispose() => context.Dispose();
}
