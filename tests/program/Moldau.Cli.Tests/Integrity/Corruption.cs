using Microsoft.Win32.SafeHandles;
using Moldau.Processes;

namespace Moldau.Cli.Tests.Integrity;

/// <summary>Damages files in place, also while a node has them open.</summary>
internal static class Corruption
{
    private const int BlockBytes = 4096;

    /// <summary>Returns the segments of a replica, the oldest first.</summary>
    public static string[] Segments(string dataFolder, string partition) =>
        [.. Directory.EnumerateFiles(Path.Join(dataFolder, partition), "*.log").Order(StringComparer.Ordinal)];

    /// <summary>Returns the positions of the batches of a segment, and then its end.</summary>
    public static long[] Positions(string segment)
    {
        long end = 0;
        return [0, .. SegmentFile.Batches(segment).Select(batch => end += batch.LengthBytes)];
    }

    /// <summary>Flips a bit in the last record of a batch, which is counted from 0.</summary>
    public static void FlipInBatch(string segment, int batch) => Flip(segment, Positions(segment)[batch + 1] - 2, 0);

    public static void Flip(string path, long position, int bit)
    {
        using SafeFileHandle file = Open(path);
        Span<byte> one = stackalloc byte[1];
        RandomAccess.Read(file, one, position);
        one[0] ^= (byte)(1 << bit);
        RandomAccess.Write(file, one, position);
    }

    /// <summary>Flips a bit of a file, zeroes a block, shortens the file or deletes it. Returns what was done.</summary>
    public static string Any(string path, Random random)
    {
        long length = new FileInfo(path).Length;
        // Journals and the indexes of active segments are mostly preallocated space.
        double share = Math.Pow(random.NextDouble(), random.Next(1, 5));
        (long position, int bit, int kind) = ((long)(share * length), random.Next(8), random.Next(6));
        if (length == 0 || kind == 0)
        {
            File.Delete(path);
            return "deleted";
        }

        using SafeFileHandle file = Open(path);
        switch (kind)
        {
            case 1:
                RandomAccess.SetLength(file, position);
                return $"shortened from {length} to {position} bytes";
            case 2:
                position -= position % BlockBytes;
                RandomAccess.Write(file, new byte[Math.Min(BlockBytes, length - position)], position);
                return $"block at {position} of {length} bytes zeroed";
            default:
                Flip(path, position, bit);
                return $"bit {bit} at {position} of {length} bytes flipped";
        }
    }

    private static SafeFileHandle Open(string path) =>
        File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
}
