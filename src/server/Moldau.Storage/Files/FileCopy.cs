using System.Buffers;
using Moldau.Protocol;
using Moldau.Runtime.Files;

namespace Moldau.Storage.Files;

/// <summary>Copies bytes from one file to another, or to the same place of the same file.</summary>
internal static class FileCopy
{
    /// <summary>Copies a region to a position. Returns the number of bytes, which is lower if the source ends early. Blocking.</summary>
    public static int Run(FileRegion source, IFile target, long position)
    {
        using IMemoryOwner<byte> buffer = MemoryPool<byte>.Shared.Rent(Limits.ScanWindowBytes);
        Span<byte> window = buffer.Memory.Span;
        int done = 0;
        while (done < source.Length)
        {
            int read = source.File.Read(source.Position + done, window[..Math.Min(window.Length, source.Length - done)]);
            if (read == 0)
                break;
            target.Write(position + done, window[..read]);
            done += read;
        }

        return done;
    }
}
