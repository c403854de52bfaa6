using Microsoft.Win32.SafeHandles;
using Moldau.Protocol;

namespace Moldau.Storage.Files;

/// <summary>Represents a function that reads at a position as a file, for code that reads files.</summary>
internal sealed class FileView(Func<long, Span<byte>, int> read) : IRegionFile
{
    public SafeFileHandle? Handle => null;

    public int Read(long position, Span<byte> target) => read(position, target);

    public void Release() { }
}
