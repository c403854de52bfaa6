namespace Moldau.Protocol.Compression;

/// <summary>
/// Limits the buffer of each decompression on the current thread, until it is disposed. The size of decompressed data is not known in
/// advance, so the owner of a limit repeats its work with more memory after a <see cref="DecompressionLimitException"/>.
/// </summary>
public readonly ref struct DecompressionLimit
{
    // The codecs ask for a little more room than they may fill, which must not double the buffer.
    private const int SpareBytes = 1024;

    // 0: no limit.
    [ThreadStatic]
    private static int current;

    private readonly int outer;

    private DecompressionLimit(int outer) => this.outer = outer;

    /// <summary>Gets the maximum number of decompressed bytes on this thread.</summary>
    internal static int Bytes => current is var limit and > 0 ? limit : int.MaxValue;

    /// <summary>Sets the limit.</summary>
    /// <param name="bufferBytes">The size of the largest buffer, a power of two.</param>
    public static DecompressionLimit Enter(int bufferBytes)
    {
        Invariant.That(bufferBytes > SpareBytes);
        var limit = new DecompressionLimit(current);
        current = bufferBytes - SpareBytes;
        return limit;
    }

    /// <summary>Restores the previous limit.</summary>
    public void Dispose() => current = outer;
}

/// <summary>The exception for data that may be valid, but does not fit the <see cref="DecompressionLimit"/> of the thread.</summary>
public sealed class DecompressionLimitException(int bytes) : Exception($"the decompressed records exceed {bytes} bytes");
