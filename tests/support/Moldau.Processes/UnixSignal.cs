using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Moldau.Processes;

/// <summary>Sends signals other than SIGKILL, which .NET does not support.</summary>
public static class UnixSignal
{
    private const int SigHup = 1,
        SigTerm = 15;

    private static readonly int SigStop = OperatingSystem.IsMacOS() ? 17 : 19,
        SigCont = OperatingSystem.IsMacOS() ? 19 : 18;

    /// <summary>Sends SIGTERM. Does nothing if the process has exited. Kills the process on Windows.</summary>
    public static void Terminate(Process process)
    {
        if (OperatingSystem.IsWindows())
            process.Kill();
        else if (!process.HasExited)
            _ = Signal(process.Id, SigTerm);
    }

    /// <summary>Sends SIGHUP, like a closing terminal.</summary>
    public static void HangUp(Process process) => _ = Signal(process.Id, SigHup);

    /// <summary>Sends SIGSTOP, which suspends the process without notice.</summary>
    public static void Suspend(Process process) => _ = Signal(process.Id, SigStop);

    /// <summary>Sends SIGCONT.</summary>
    public static void Resume(Process process) => _ = Signal(process.Id, SigCont);

    [DllImport("libc", EntryPoint = "kill"), DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Signal(int processId, int signal);
}
