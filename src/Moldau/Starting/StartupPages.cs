using System.Globalization;
using System.Runtime.InteropServices;

namespace Moldau.Starting;

/// <summary>
/// Removes the program's code from this process once, soon after the start: most of what a start touches is not needed again. The pages
/// stay in the page cache, from which those that are still needed return with their next use, within microseconds. Does nothing without
/// Linux.
/// </summary>
internal sealed partial class StartupPages : IDisposable
{
    private static readonly TimeSpan Delay = TimeSpan.FromSeconds(10);

    // MADV_DONTNEED in mman.h.
    private const int NotNeeded = 4;

    private readonly ITimer? timer;

    public StartupPages(TimeProvider time)
    {
        if (OperatingSystem.IsLinux())
            timer = time.CreateTimer(static _ => Release(), null, Delay, Timeout.InfiniteTimeSpan);
    }

    public void Dispose() => timer?.Dispose();

    /// <summary>
    /// Returns the mappings that only show what is in a file: those that cannot be written to, and of which no page was changed before
    /// that.
    /// </summary>
    /// <param name="lines">The lines of <c>/proc/self/smaps</c>.</param>
    internal static IEnumerable<(nint Start, nint Length)> Unchanged(IEnumerable<string> lines)
    {
        (nint Start, nint Length)? candidate = null;
        foreach (string line in lines)
        {
            // 7f1c5c000000-7f1c5c021000 r-xp 00000000 fe:00 1234    /usr/bin/moldau
            if (line.IndexOf('-', StringComparison.Ordinal) is var dash and > 0 && Address(line.AsSpan(0, dash)) is { } start)
            {
                int space = line.IndexOf(' ', dash);
                ReadOnlySpan<char> rights = line.AsSpan(space + 1, 4);
                // Code that was compiled at run time is in memory only, although it has a path: /memfd:doublemapper.
                bool showsFile = line.Contains('/', StringComparison.Ordinal) && !line.Contains("/memfd:", StringComparison.Ordinal);
                candidate =
                    showsFile && rights is ['r', not 'w', ..] && Address(line.AsSpan(dash + 1, space - dash - 1)) is { } end
                        ? (start, end - start)
                        : null;
            }
            else if (candidate is { } unchanged && line.StartsWith("Anonymous:", StringComparison.Ordinal))
            {
                candidate = null;
                if (line.AsSpan("Anonymous:".Length).Trim().SequenceEqual("0 kB"))
                    yield return unchanged;
            }
        }
    }

    private static void Release()
    {
        try
        {
            foreach ((nint start, nint length) in Unchanged(File.ReadLines("/proc/self/smaps")))
                _ = Advise(start, length, NotNeeded);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Some containers hide the file. Then the pages stay until the system needs the memory.
        }
    }

    private static nint? Address(ReadOnlySpan<char> text) =>
        nint.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out nint address) ? address : null;

    [LibraryImport("libc", EntryPoint = "madvise")]
    private static partial int Advise(nint start, nint length, int advice);
}
