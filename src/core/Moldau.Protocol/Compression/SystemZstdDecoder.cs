using System.Runtime.InteropServices;

namespace Moldau.Protocol.Compression;

/// <summary>
/// Decompresses with the system's libzstd, which nearly every Linux has for its package manager. Uses only functions that are stable since
/// version 1.0.
/// </summary>
internal sealed unsafe partial class SystemZstdDecoder : ZstdDecoder
{
    private const string Library = "libzstd.so.1";
    private const int TargetTooSmall = 70; // ZSTD_error_dstSize_tooSmall; errors are returned as the negative of their code

    private nint context;

    /// <summary>Gets whether the system has the library.</summary>
    public static bool IsAvailable { get; } = OperatingSystem.IsLinux() && NativeLibrary.TryLoad(Library, out _);

    public override bool TryDecompress(ReadOnlySpan<byte> source, Span<byte> target, out int written)
    {
        // Not in the constructor: a decoder is reused, and must work again when there is memory.
        if (context == 0)
            context = ZSTD_createDCtx();
        if (context == 0)
            throw new InsufficientMemoryException("libzstd has no memory for a context");
        nuint result;
        fixed (
            byte* from = source,
                to = target
        )
            result = ZSTD_decompressDCtx(context, to, (nuint)target.Length, from, (nuint)source.Length);
        bool failed = ZSTD_isError(result) != 0;
        written = failed ? 0 : (int)result;
        if (!failed)
            return true;
        if (-(nint)result == TargetTooSmall)
            return false;
        throw RecordCompression.Corrupt(CompressionType.Zstd, Marshal.PtrToStringUTF8(ZSTD_getErrorName(result)) ?? "corrupt data");
    }

    public override void Dispose()
    {
        _ = ZSTD_freeDCtx(context);
        context = 0;
    }

    [LibraryImport(Library)]
    private static partial nint ZSTD_createDCtx();

    [LibraryImport(Library)]
    private static partial nuint ZSTD_freeDCtx(nint context);

    [LibraryImport(Library)]
    private static partial nuint ZSTD_decompressDCtx(nint context, byte* target, nuint targetBytes, byte* source, nuint sourceBytes);

    [LibraryImport(Library)]
    private static partial uint ZSTD_isError(nuint result);

    [LibraryImport(Library)]
    private static partial nint ZSTD_getErrorName(nuint result);
}
