using Microsoft.Win32.SafeHandles;
using Moldau.Runtime.Files;
using Moldau.Storage.Files;

namespace Moldau.Testing.Disks;

/// <summary>Represents an open file of a <see cref="MemoryFileSystem"/>.</summary>
internal sealed class MemoryFile(MemoryFileContent content, TimeProvider time) : IFile
{
    /// <summary>Gets null: there is nothing that sendfile could read.</summary>
    public SafeFileHandle? Handle => null;

    public long Length => content.Length;

    public int Read(long position, Span<byte> target) => content.Read(position, target);

    public void Write(long position, ReadOnlySpan<byte> source)
    {
        content.Write(position, source);
        content.Modified = time.GetUtcNow();
    }

    public void SetLength(long length)
    {
        content.SetLength(length);
        content.Modified = time.GetUtcNow();
    }

    public void Flush() { }

    public void Dispose() { }
}
