using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Moldau.Runtime;

/// <summary>Linux's system calls for non-blocking sockets. Errors are <see cref="IOException"/>s.</summary>
internal static partial class SocketCalls
{
    /// <summary>
    /// Flags of sends and receives: MSG_DONTWAIT, and MSG_NOSIGNAL, so that a closed peer causes an error instead of a signal that ends the
    /// process.
    /// </summary>
    public const int DoNotWait = 0x40,
        NoSignal = 0x4000;

    private const int More = 0x8000;
    private const int Interrupted = 4,
        Again = 11;

    /// <summary>Returns the number of bytes received, 0 at the end of the stream, or -1 if there are none yet.</summary>
    public static int TryReceive(SafeSocketHandle socket, Span<byte> target)
    {
        nint count;
        do count = Receive(socket, ref MemoryMarshal.GetReference(target), (nuint)target.Length, DoNotWait);
        while (count < 0 && WasInterrupted());
        return (int)count;
    }

    /// <summary>Returns the number of bytes that the socket accepted, or -1 if its buffer is full.</summary>
    /// <param name="socket">The socket.</param>
    /// <param name="bytes">The bytes to send; not empty.</param>
    /// <param name="more">Whether more data follows at once. The system then holds back a packet that is not full (MSG_MORE).</param>
    public static int TrySend(SafeSocketHandle socket, ReadOnlySpan<byte> bytes, bool more)
    {
        nint count;
        do count = Send(socket, ref MemoryMarshal.GetReference(bytes), (nuint)bytes.Length, DoNotWait | NoSignal | (more ? More : 0));
        while (count < 0 && WasInterrupted());
        return (int)count;
    }

    private static bool WasInterrupted()
    {
        int error = Marshal.GetLastPInvokeError();
        return error switch
        {
            Interrupted => true,
            Again => false,
            _ => throw new IOException($"connection lost: {Marshal.GetPInvokeErrorMessage(error)}"),
        };
    }

    [LibraryImport("libc", EntryPoint = "recv", SetLastError = true)]
    private static partial nint Receive(SafeSocketHandle socket, ref byte bytes, nuint count, int flags);

    [LibraryImport("libc", EntryPoint = "send", SetLastError = true)]
    private static partial nint Send(SafeSocketHandle socket, ref byte bytes, nuint count, int flags);
}
