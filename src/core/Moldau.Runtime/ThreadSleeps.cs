using System.Runtime.InteropServices;

namespace Moldau.Runtime;

/// <summary>Counts the voluntary context switches of a thread: its waits, without the times that it was preempted.</summary>
internal static unsafe partial class ThreadSleeps
{
    // RUSAGE_THREAD.
    private const int CallingThread = 1;

    // struct rusage consists of 18 longs, of which ru_nvcsw is the last but one.
    private const int UsageFields = 18,
        VoluntarySwitches = 16;

    /// <summary>Returns the count of the calling thread; null where the system has none.</summary>
    public static long? Count()
    {
        if (!OperatingSystem.IsLinux() || !Environment.Is64BitProcess)
            return null;
        long* usage = stackalloc long[UsageFields];
        return GetUsage(CallingThread, usage) == 0 ? usage[VoluntarySwitches] : null;
    }

    [LibraryImport("libc", EntryPoint = "getrusage")]
    private static partial int GetUsage(int who, long* usage);
}
