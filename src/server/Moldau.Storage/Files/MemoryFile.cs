using Microsoft.Win32.SafeHandles;
using Moldau.Protocol;

namespace Moldau.Storage.Files;

/// <summary>Represents bytes in memory as a file, for code that reads files.</summary>
public sealed class MemoryFile(ReadOnlyMemory<byte> content) : IRegionFile
{
    /// <inheritdoc/>
    public SafeFileHandle? Handle => null;

    /// <inheritdoc/>
    public int Read(long position, Span<byte> target)
    {
        ReadOnlySpan<byte> rest = content.Span[(int)Math.Min(position, content.Length)..];
        int count = Math.Min(rest.Length, target.Length);
        rest[..count].CopyTo(target);
        return count;
    }

    /// <inheritdoc/>
    public void Release() { }
}
