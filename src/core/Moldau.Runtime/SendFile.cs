using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Moldau.Protocol;

namespace Moldau.Runtime;

/// <summary>
/// Linux's sendfile: the kernel copies bytes from the page cache to the socket, not through the process. Other systems copy regions through
/// a buffer.
/// </summary>
internal static partial class SendFile
{
    private const int Interrupted = 4,
        Again = 11;

    /// <summary>Returns whether sendfile can send this region.</summary>
    public static bool Serves(FileRegion region) => OperatingSystem.IsLinux() && region.File.Handle is not null;

    /// <summary>
    /// Sends as much as the socket accepts. Returns -1 if the socket is full, and 0 if the file has ended or the call has failed. The
    /// caller then sends a piece by copy, which finds out whether the file or the socket is broken: the error number does not tell, since
    /// file systems have their own (EIO, EBADMSG, EUCLEAN, ESTALE). The socket is non-blocking, because it has been received from.
    /// </summary>
    public static int TrySend(Socket socket, FileRegion region)
    {
        if (!Serves(region))
            return 0;
        while (true)
        {
            long position = region.Position;
            nint sent = Call(socket.SafeHandle, region.File.Handle!, ref position, (nuint)region.Length);
            if (sent >= 0)
                return (int)sent;
            int error = Marshal.GetLastPInvokeError();
            if (error != Interrupted)
                return error == Again ? -1 : 0;
        }
    }

    [LibraryImport("libc", EntryPoint = "sendfile", SetLastError = true)]
    private static partial nint Call(SafeSocketHandle socket, SafeFileHandle file, ref long position, nuint count);
}
