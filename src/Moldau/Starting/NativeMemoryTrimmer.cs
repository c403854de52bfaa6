using System.Runtime.InteropServices;

namespace Moldau.Starting;

/// <summary>
/// Periodically returns freed native memory to the system. Most of it comes from the JIT compiler, which runs on and off during the first
/// hour of load, each time on a new thread and therefore possibly in a new malloc arena. <c>malloc_trim</c> keeps the free memory at the
/// top of each arena up to a threshold that glibc raises as it sees larger blocks, so the threshold is fixed at its initial value. Does
/// nothing without glibc.
/// </summary>
internal sealed partial class NativeMemoryTrimmer : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    // M_TRIM_THRESHOLD in malloc.h, and its initial value.
    private const int TrimThreshold = -1,
        TrimThresholdBytes = 128 * 1024;

    private readonly ITimer? timer;

    public NativeMemoryTrimmer(TimeProvider time)
    {
        if (
            !OperatingSystem.IsLinux()
            || !NativeLibrary.TryLoad("libc.so.6", out nint library)
            || !NativeLibrary.TryGetExport(library, "malloc_trim", out _)
        )
            return;
        _ = SetOption(TrimThreshold, TrimThresholdBytes);
        timer = time.CreateTimer(static _ => _ = Trim(0), null, Interval, Interval);
    }

    public void Dispose() => timer?.Dispose();

    [LibraryImport("libc.so.6", EntryPoint = "malloc_trim")]
    private static partial int Trim(nuint keepBytes);

    [LibraryImport("libc.so.6", EntryPoint = "mallopt")]
    private static partial int SetOption(int option, int value);
}
