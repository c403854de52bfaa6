using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace Moldau.Starting;

/// <summary>
/// Runs a command as a service if the service control manager of Windows has started the process. Reports its state and exit code, passes
/// on requests to stop, and sends its output to <c>%ProgramData%\Moldau\logs\SERVICE.log</c>. Static, as a process is one service.
/// </summary>
[SupportedOSPlatform("windows")]
internal static unsafe partial class WindowsService
{
    private const int OwnProcess = 0x10;
    private const int StopControl = 1,
        InterrogateControl = 4,
        ShutdownControl = 5,
        PreshutdownControl = 15;

    // Windows waits longer for a service that is told before the shutdown. One that knows no such notice sends the ordinary one.
    private const int AcceptsStopAndShutdown = 0x1 | 0x4 | 0x100;
    private const int CannotWrite = 29; // ERROR_WRITE_FAULT
    private const int NotImplemented = 120;
    private const int OwnExitCode = 1066; // ERROR_SERVICE_SPECIFIC_ERROR
    private const int WaitHintMs = 30_000;
    private const int ProgressMs = 1000;

    private static readonly Lock Gate = new();
    private static readonly CancellationTokenSource Stop = new();
    private static Func<Task<int>>? command;
    private static Status status = new() { Type = OwnProcess };
    private static nint handle;

    private enum State
    {
        Stopped = 1,
        Starting,
        Stopping,
        Running,
    }

    /// <summary>Gets whether this process is a service.</summary>
    public static bool IsService => handle != 0;

    /// <summary>Gets a token that is cancelled when the service is stopped or the machine shuts down.</summary>
    public static CancellationToken StopRequested => Stop.Token;

    /// <summary>Runs the command as a service, and returns its exit code. Returns null at once if the process is not a service.</summary>
    public static int? TryRun(Func<Task<int>> run)
    {
        command = run;
        // A service with a process of its own has the name that it was installed with.
        fixed (char* name = "moldau")
        {
            nint* table = stackalloc nint[] { (nint)name, (nint)(delegate* unmanaged<int, char**, void>)&Serve, 0, 0 };
            if (!StartServiceCtrlDispatcherW(table))
                return null;
        }

        lock (Gate)
            return status.OwnExitCode;
    }

    /// <summary>Reports that clients can connect. Does nothing if the process is not a service.</summary>
    public static void Ready() => Report(static state => state == State.Starting ? State.Running : state);

    [UnmanagedCallersOnly]
    private static void Serve(int count, char** arguments)
    {
        string name = new(arguments[0]);
        handle = RegisterServiceCtrlHandlerExW(name, &Control, 0);
        Report(static _ => State.Starting);
        if (!TryOpenLog(name))
        {
            End(CannotWrite, ExitCode.Failure);
            return;
        }

        Task<int> running = command!();
        // Without signs of progress Windows takes a long recovery or shutdown for a hang.
        while (Task.WaitAny([running], ProgressMs) < 0)
            Report(static state => state);
        int exitCode = running.GetAwaiter().GetResult();
        End(exitCode == ExitCode.Success ? 0 : OwnExitCode, exitCode);
    }

    [UnmanagedCallersOnly]
    private static int Control(int control, int eventType, nint data, nint context)
    {
        if (control is not (StopControl or ShutdownControl or PreshutdownControl))
            return control == InterrogateControl ? 0 : NotImplemented;
        Report(static _ => State.Stopping);
        Stop.Cancel();
        return 0;
    }

    private static bool TryOpenLog(string name)
    {
        try
        {
            string data = Environment.GetFolderPath(Environment.SpecialFolder.CommonApplicationData);
            Console.SetError(new ServiceLog(Path.Join(data, "Moldau", "logs", $"{name}.log")));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return false;
        }

        Console.SetOut(Console.Error);
        AppDomain.CurrentDomain.UnhandledException += static (_, crash) => Console.Error.WriteLine(crash.ExceptionObject);
        return true;
    }

    private static void End(int error, int exitCode)
    {
        lock (Gate)
        {
            (status.Error, status.OwnExitCode) = (error, exitCode);
            Report(static _ => State.Stopped);
        }
    }

    private static void Report(Func<State, State> next)
    {
        lock (Gate)
        {
            State state = next(status.State);
            bool isPending = state is State.Starting or State.Stopping;
            if (!IsService || status.State == State.Stopped || (state == status.State && !isPending))
                return;
            status.State = state;
            status.Accepts = state is State.Starting or State.Running ? AcceptsStopAndShutdown : 0;
            (status.Progress, status.WaitHintMs) = isPending ? (status.Progress + 1, WaitHintMs) : (0, 0);
            _ = SetServiceStatus(handle, in status);
        }
    }

    [LibraryImport("advapi32")]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool StartServiceCtrlDispatcherW(nint* table);

    [LibraryImport("advapi32", StringMarshalling = StringMarshalling.Utf16)]
    private static partial nint RegisterServiceCtrlHandlerExW(
        string name,
        delegate* unmanaged<int, int, nint, nint, int> handler,
        nint context
    );

    [LibraryImport("advapi32")]
    private static partial int SetServiceStatus(nint handle, in Status status);

    /// <summary><c>SERVICE_STATUS</c>.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct Status
    {
        public int Type;
        public State State;
        public int Accepts;
        public int Error;
        public int OwnExitCode;
        public int Progress;
        public int WaitHintMs;
    }
}
