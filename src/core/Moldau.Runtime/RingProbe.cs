using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Moldau.Runtime;

/// <summary>Checks on a pair of sockets that an io_uring can send and receive, before connections depend on it.</summary>
internal static partial class RingProbe
{
    private const int UnixFamily = 1,
        Stream = 1;

    /// <summary>Returns whether a byte sent through the ring with one operation is received with the other.</summary>
    public static bool Passes(CallRing ring, SocketOperation send, SocketOperation receive)
    {
        Span<int> pair = stackalloc int[2];
        if (Create(UnixFamily, Stream, 0, ref pair[0]) != 0)
            return false;
        using SafeSocketHandle from = new(pair[0], ownsHandle: true),
            to = new(pair[1], ownsHandle: true);
        byte[] bytes = GC.AllocateArray<byte>(2, pinned: true);
        bytes[0] = 1;
        return Succeeds(send, from, bytes.AsSpan(0, 1)) && Succeeds(receive, to, bytes.AsSpan(1, 1)) && bytes[1] == 1;

        bool Succeeds(SocketOperation operation, SafeSocketHandle socket, Span<byte> pinned)
        {
            var call = new BatchedCall(socket, static _ => { });
            call.Prepare(pinned);
            ring.Do(operation, [call]);
            return call.Result == 1;
        }
    }

    [LibraryImport("libc", EntryPoint = "socketpair")]
    private static partial int Create(int family, int type, int protocol, ref int pair);
}
