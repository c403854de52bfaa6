using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Moldau.Load.Compare.Runs;

/// <summary>What is asked of the disk between measurements.</summary>
internal static partial class Disk
{
    private const int DontNeed = 4;

    /// <summary>Waits until what was written before is on the disk, so that nobody measures how it gets there.</summary>
    public static void Settle() => Sync();

    /// <summary>
    /// Waits until small writes reach the disk quickly again, for a while at most: blocks that a file system has freed may be told to the
    /// disk long after the files are gone, and whoever syncs then waits for a tenth of a second.
    /// </summary>
    public static async Task CalmAsync(string folder, TimeSpan wait)
    {
        string path = Path.Combine(folder, "probe");
        using (SafeFileHandle file = File.OpenHandle(path, FileMode.Create, FileAccess.Write))
        {
            long began = Stopwatch.GetTimestamp(),
                calmSince = began;
            while (Stopwatch.GetElapsedTime(calmSince) < Limits.DiskCalm && Stopwatch.GetElapsedTime(began) < wait)
            {
                long before = Stopwatch.GetTimestamp();
                RandomAccess.Write(file, "probe"u8, 0);
                RandomAccess.FlushToDisk(file);
                if (Stopwatch.GetElapsedTime(before) > Limits.QuickSync)
                    calmSince = Stopwatch.GetTimestamp();
                await Task.Delay(TimeSpan.FromMilliseconds(1));
            }
        }

        File.Delete(path);
    }

    /// <summary>Returns how many writes the disks of the machine have completed, by all programs.</summary>
    public static long Writes() =>
        Directory
            .EnumerateDirectories("/sys/block")
            // Not partitions, loops or mappings, whose writes reach one of these too.
            .Where(static disk => Directory.Exists(Path.Combine(disk, "device")))
            .Select(static disk => File.ReadAllText(Path.Combine(disk, "stat")).Split(' ', StringSplitOptions.RemoveEmptyEntries)[4])
            .Sum(static writes => long.Parse(writes, CultureInfo.InvariantCulture));

    /// <summary>Drops files from the page cache. They must be on the disk already.</summary>
    public static void Forget(IEnumerable<string> files)
    {
        foreach (string path in files)
        {
            using SafeFileHandle file = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            int error = Advise(file, 0, 0, DontNeed);
            if (error != 0)
                throw new IOException($"posix_fadvise of {path} failed: {Marshal.GetPInvokeErrorMessage(error)}");
        }
    }

    [LibraryImport("libc", EntryPoint = "sync")]
    private static partial void Sync();

    [LibraryImport("libc", EntryPoint = "posix_fadvise")]
    private static partial int Advise(SafeFileHandle file, long offset, long length, int advice);
}
