using System.Globalization;

namespace Moldau.Runtime.Files;

/// <summary>Represents the device of a volume, as the system reports it. No member waits for the device.</summary>
public interface IBlockDevice
{
    /// <summary>Gets the reads and writes that have ended, and their bytes; null if they cannot be read.</summary>
    (long Operations, long Bytes)? Counts { get; }

    /// <summary>Gets the time of a read above which Linux throttles writes (<c>wbt_lat_usec</c>); zero if it does not.</summary>
    TimeSpan ReadTarget { get; }
}

/// <summary>Reads the files that Linux has about a device in sysfs.</summary>
/// <param name="folder">The folder of the device or partition.</param>
internal sealed class BlockDevice(string folder) : IBlockDevice
{
    private const int SectorBytes = 512,
        StackedMax = 4;

    public (long Operations, long Bytes)? Counts =>
        Read(Path.Join(folder, "stat")) is [var reads, _, var read, _, var writes, _, var written, ..]
            ? (reads + writes, (read + written) * SectorBytes)
            : null;

    public TimeSpan ReadTarget => TimeSpan.FromMicroseconds(TargetOf(folder, StackedMax));

    /// <summary>Returns the device of a folder; null on other systems, and for a file system that has none.</summary>
    public static BlockDevice? Of(string directory) =>
        OperatingSystem.IsLinux()
        && UnixFiles.DeviceOf(directory) is (var major, var minor)
        && string.Create(CultureInfo.InvariantCulture, $"/sys/dev/block/{major}:{minor}") is var folder
        && Directory.Exists(folder)
            ? new BlockDevice(folder)
            : null;

    // A partition has the queue of its disk, and a logical volume those of the devices below it.
    private static long TargetOf(string device, int depth)
    {
        if ((Read($"{device}/queue/wbt_lat_usec") ?? Read($"{device}/../queue/wbt_lat_usec")) is [> 0 and var target])
            return target;
        try
        {
            return depth > 0 && Directory.Exists($"{device}/slaves")
                ? Directory
                    .GetDirectories($"{device}/slaves")
                    .Select(below => TargetOf(below, depth - 1))
                    .FirstOrDefault(static us => us > 0)
                : 0;
        }
        catch (Exception hidden) when (hidden is IOException or UnauthorizedAccessException)
        {
            return 0;
        }
    }

    // Not through .NET, which would resolve ".." before the link that precedes it.
    private static long[]? Read(string path)
    {
        Span<byte> text = stackalloc byte[512];
        if (UnixFiles.TryReadSmall(path, text) is not (> 0 and var length))
            return null;
        List<long> numbers = [];
        foreach (Range word in text[..length].SplitAny(" \n"u8))
        {
            if (long.TryParse(text[word], NumberStyles.None, CultureInfo.InvariantCulture, out long number))
                numbers.Add(number);
        }

        return [.. numbers];
    }
}
