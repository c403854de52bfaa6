using System.Diagnostics;
using System.Runtime.InteropServices;
using Moldau.Processes;

namespace Moldau.Load.Cloud.Rig;

/// <summary>The system calls of the simulated devices.</summary>
internal static unsafe partial class Linux
{
    /// <summary>Gets the seconds of a monotonic clock.</summary>
    public static double Now => Stopwatch.GetTimestamp() / (double)Stopwatch.Frequency;

    /// <summary>Returns the result of a call that has succeeded.</summary>
    /// <exception cref="ProgramFailedException">The call has failed.</exception>
    public static int Check(int result, string action) =>
        result >= 0 ? result : throw new ProgramFailedException($"cannot {action}: {Marshal.GetLastPInvokeErrorMessage()}");

    /// <summary>Opens a device for reads and writes that do not block. Child processes do not inherit it.</summary>
    public static int OpenDevice(string path)
    {
        const int ReadWrite = 2,
            NonBlocking = 0x800,
            CloseOnExec = 0x80000;
        return Check(Open(path, ReadWrite | NonBlocking | CloseOnExec), $"open {path}");
    }

    /// <summary>Starts a thread with a high priority, because the hardware that it stands for would not wait for a processor.</summary>
    public static Thread StartDevice(string name, Action serve)
    {
        var thread = new Thread(() =>
        {
            _ = SetPriority(0, 0, -15);
            serve();
        })
        {
            Name = name,
            IsBackground = true,
        };
        thread.Start();
        return thread;
    }

    /// <summary>Waits until a descriptor is readable or a time of <see cref="Now"/> has come, for half a second at most.</summary>
    /// <returns>Whether a descriptor is ready.</returns>
    public static bool Wait(Span<Readable> descriptors, double until) =>
        Poll(descriptors, (nuint)descriptors.Length, [0, (long)(Math.Clamp(until - Now, 0, 0.5) * 1e9)], 0) > 0;

    /// <summary>Returns zeroed memory, of which only the pages that are written take any room.</summary>
    public static byte* MapSparse(long bytes)
    {
        const int ReadWrite = 3,
            Private = 2,
            Anonymous = 0x20,
            NoReserve = 0x4000;
        nint address = Map(0, bytes, ReadWrite, Private | Anonymous | NoReserve, -1, 0);
        Check(address == -1 ? -1 : 0, $"map {bytes} bytes");
        return (byte*)address;
    }

    [LibraryImport("libc", EntryPoint = "munmap")]
    public static partial void Unmap(byte* address, long bytes);

    [LibraryImport("libc", EntryPoint = "close")]
    public static partial void Close(int descriptor);

    [LibraryImport("libc", EntryPoint = "read")]
    public static partial nint Read(int descriptor, Span<byte> target, nint count);

    [LibraryImport("libc", EntryPoint = "write")]
    public static partial nint Write(int descriptor, ReadOnlySpan<byte> source, nint count);

    [LibraryImport("libc", EntryPoint = "writev")]
    public static partial nint WriteParts(int descriptor, ReadOnlySpan<nint> addressesAndLengths, int count);

    [LibraryImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    public static partial int Control(int descriptor, nuint request, nint argument);

    [LibraryImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    public static partial int Control(int descriptor, nuint request, Span<byte> argument);

    [LibraryImport("libc", EntryPoint = "unshare", SetLastError = true)]
    public static partial int Unshare(int flags);

    [LibraryImport("libc", EntryPoint = "setns", SetLastError = true)]
    public static partial int SetNamespace(SafeHandle descriptor, int kind);

    [LibraryImport("libc", EntryPoint = "mount", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Mount(string source, string target, string type, nuint flags, string options);

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "mmap", SetLastError = true)]
    private static partial nint Map(nint address, long bytes, int protection, int flags, int descriptor, long offset);

    [LibraryImport("libc", EntryPoint = "ppoll")]
    private static partial int Poll(Span<Readable> descriptors, nuint count, ReadOnlySpan<long> timeout, nint signals);

    [LibraryImport("libc", EntryPoint = "setpriority")]
    private static partial int SetPriority(int kind, int thread, int niceness);

    /// <summary>A <c>pollfd</c> that asks for <c>POLLIN</c>.</summary>
    [StructLayout(LayoutKind.Sequential)]
    public readonly record struct Readable(int Descriptor, short Wanted = 1, short Happened = 0);
}
