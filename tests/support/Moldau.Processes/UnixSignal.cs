using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Moldau.Processes;

/// <summary>Sends the signals with which tests stop and freeze programs.</summary>
public static class UnixSignal
{
    // PosixSignal has no name for it, and takes the system's number instead.
    private static readonly PosixSignal Stop = (PosixSignal)(OperatingSystem.IsMacOS() ? 17 : 19);

    /// <summary>Sends SIGTERM. Does nothing if the process has exited. Kills the process on Windows.</summary>
    public static void Terminate(Process process)
    {
        if (OperatingSystem.IsWindows())
            process.Kill();
        else if (!process.HasExited)
            process.Signal(PosixSignal.SIGTERM);
    }

    /// <summary>Sends SIGHUP, like a closing terminal.</summary>
    public static void HangUp(Process process) => process.Signal(PosixSignal.SIGHUP);

    /// <summary>Sends SIGSTOP, which suspends the process without notice.</summary>
    public static void Suspend(Process process) => process.Signal(Stop);

    /// <summary>Sends SIGCONT.</summary>
    public static void Resume(Process process)
    {
        if (OperatingSystem.IsWindows())
            throw new PlatformNotSupportedException("Windows has no SIGCONT");
        process.Signal(PosixSignal.SIGCONT);
    }
}
