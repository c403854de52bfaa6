using System.Globalization;

namespace Moldau.Schemas.Tests;

/// <summary>Measures the CPU time and the allocations of the current thread, to which other work on the machine does not add.</summary>
internal static class ThreadCost
{
    private const string Statistics = "/proc/thread-self/schedstat";

    public static (TimeSpan Time, long Bytes) Measure(Action act)
    {
        (TimeSpan time, long bytes) = (CpuTime(), GC.GetAllocatedBytesForCurrentThread());
        act();
        return (CpuTime() - time, GC.GetAllocatedBytesForCurrentThread() - bytes);
    }

    // Only Linux reports the CPU time of a thread so simply. Elsewhere that of the process is an upper bound.
    private static TimeSpan CpuTime() =>
        File.Exists(Statistics)
            ? TimeSpan.FromTicks(
                long.Parse(File.ReadAllText(Statistics).Split(' ')[0], CultureInfo.InvariantCulture) / TimeSpan.NanosecondsPerTick
            )
            : Environment.CpuUsage.TotalTime;
}
