using System.Runtime.InteropServices;

namespace Moldau.Runtime;

/// <summary>
/// Length of a thread's time slice (EEVDF scheduler, Linux 6.12). A woken thread with a short slice preempts a thread with a longer one at
/// once, and gets no more processor time in total. Without that, a request may wait for milliseconds behind the JIT compiler, although
/// another processor is idle.
/// </summary>
internal static unsafe partial class TimeSlice
{
    // SCHED_OTHER and SCHED_FLAG_RESET_ON_FORK.
    private const uint UsualPolicy = 0;
    private const ulong DefaultForChildren = 1;

    /// <summary>
    /// Shortens the time slices of the calling thread; threads that it starts have the default. Does nothing where the system does not
    /// support or permit it, and where the process has a priority or policy of its own, because threads started from here would lose it.
    /// </summary>
    public static void Shorten()
    {
        (int get, int set) = RuntimeInformation.ProcessArchitecture switch
        {
            Architecture.X64 when OperatingSystem.IsLinux() => (315, 314),
            Architecture.Arm64 when OperatingSystem.IsLinux() => (275, 274),
            _ => (0, 0),
        };
        Attributes own = default;
        if (get == 0 || Get(get, 0, ref own, (uint)sizeof(Attributes), 0) != 0 || own.Policy != UsualPolicy || own.Nice < 0)
            return;
        own.Flags |= DefaultForChildren;
        own.RuntimeNs = TransportLimits.SocketSliceNs;
        _ = Set(set, 0, ref own, 0);
    }

    [LibraryImport("libc", EntryPoint = "syscall")]
    private static partial long Get(long call, int thread, ref Attributes attributes, uint bytes, uint flags);

    [LibraryImport("libc", EntryPoint = "syscall")]
    private static partial long Set(long call, int thread, ref Attributes attributes, uint flags);

    // struct sched_attr, first version.
    [StructLayout(LayoutKind.Sequential)]
    private struct Attributes
    {
        public uint Bytes,
            Policy;
        public ulong Flags;
        public int Nice;
        public uint Priority;
        public ulong RuntimeNs,
            DeadlineNs,
            PeriodNs;
    }
}
