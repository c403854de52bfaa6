using System.Runtime.InteropServices;

namespace Moldau.Broker.Tests.Handlers.Scaling;

/// <summary>Reads the processor time of the current thread on Linux. Unlike the clock, it does not count what other threads do.</summary>
internal static class ThreadTime
{
    private const int ThreadClock = 3;

    public static TimeSpan Now()
    {
        Assert.Equal(0, GetTime(ThreadClock, out Timespec time));
        return TimeSpan.FromSeconds(time.Seconds) + TimeSpan.FromTicks(time.Nanoseconds / TimeSpan.NanosecondsPerTick);
    }

    [DllImport("libc", EntryPoint = "clock_gettime")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int GetTime(int clock, out Timespec time);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Timespec(long Seconds, long Nanoseconds);
}
