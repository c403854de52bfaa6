using System.Globalization;
using Moldau.Protocol;

namespace Moldau.Runtime.Tests;

public sealed class TimeSliceTests
{
    private const string OwnStatistics = "/proc/thread-self/sched";

    [Fact]
    public void Socket_threads_have_short_slices()
    {
        RequireSlices();
        _ = PollLoopPool.Shared.Next();
        // The threads exist, but may not have set their time slices yet.
        Assert.True(
            SpinWait.SpinUntil(
                static () =>
                    SocketThreads().Select(static thread => Slice($"{thread}/sched")).ToArray() is { Length: > 0 } slices
                    && slices.All(static slice => slice == (long)TransportLimits.SocketSliceNs),
                TimeSpan.FromSeconds(10)
            )
        );
    }

    [Fact]
    public void Threads_started_by_a_thread_with_short_slices_have_the_default()
    {
        RequireSlices();
        long usual = Slice(OwnStatistics),
            own = 0,
            child = 0;
        OnThread(() =>
        {
            TimeSlice.Shorten();
            own = Slice(OwnStatistics);
            OnThread(() => child = Slice(OwnStatistics));
        });
        Assert.Equal((long)TransportLimits.SocketSliceNs, own);
        Assert.Equal(usual, child);
    }

    private static void RequireSlices() =>
        Assert.SkipUnless(
            OperatingSystem.IsLinux() && Environment.OSVersion.Version >= new Version(6, 12) && Slice(OwnStatistics) > 0,
            "needs Linux 6.12 with the time slices of threads in /proc"
        );

    private static IEnumerable<string> SocketThreads() =>
        Directory
            .EnumerateDirectories("/proc/self/task")
            .Where(static thread => Name(thread).StartsWith("moldau-sockets", StringComparison.Ordinal));

    private static string Name(string thread)
    {
        try
        {
            return File.ReadAllText($"{thread}/comm");
        }
        catch (IOException)
        {
            // The thread has ended since it was listed, so it is no socket thread.
            return "";
        }
    }

    private static void OnThread(Action work)
    {
        var thread = new Thread(() => work());
        thread.Start();
        thread.Join();
    }

    // A line like "se.slice : 1400000", in nanoseconds.
    private static long Slice(string path)
    {
        string? line = File.Exists(path)
            ? File.ReadLines(path).FirstOrDefault(static line => line.StartsWith("se.slice", StringComparison.Ordinal))
            : null;
        return line == null
            ? 0
            : long.Parse(line.AsSpan(line.IndexOf(':') + 1), NumberStyles.AllowLeadingWhite, CultureInfo.InvariantCulture);
    }
}
