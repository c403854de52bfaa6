using System.Buffers;
using Moldau.Protocol;

namespace Moldau.Storage.Files;

/// <summary>Copies bytes from one file to another, or to the same place of the same file.</summary>
internal static class FileCopy
{
    /// <summary>Copies a region to a position. Returns the number of bytes, which is lower if the source ends early. Blocking.</summary>
    public static int Run(FileRegion source, IFile target, long position)
    {
        byte[] window = ArrayPool<byte>.Shared.Rent(Limits.ScanWindowBytes);
        try
        {
            int done = 0;
            while (done < source.Length)
            {
                int read = source.File.Read(source.Position + done, window.AsSpan(0, Math.Min(window.Length, source.Length - done)));
                if (read == 0)
                    break;
                target.Write(position + done, window.AsSpan(0, read));
                done += read;
            }

            return done;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(window);
        }
    }
}
