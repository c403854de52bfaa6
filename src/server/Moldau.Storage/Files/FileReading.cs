using Moldau.Protocol;

namespace Moldau.Storage.Files;

/// <summary>Reads from files that may return fewer bytes than they have.</summary>
public static class FileReading
{
    /// <summary>Fills a buffer from a position on. Returns the number of bytes, which is lower only if the file ends before.</summary>
    public static int ReadFully(this IRegionFile file, long position, Span<byte> target)
    {
        int read = 0;
        while (read < target.Length && file.Read(position + read, target[read..]) is > 0 and var count)
            read += count;
        return read;
    }
}
