using System.Net;
using System.Net.Sockets;

namespace Moldau.Runtime;

/// <summary>Chooses the send buffer of an accepted connection for which no size is configured.</summary>
internal static class SendBuffers
{
    /// <summary>Kafka's default. On one machine it is faster than megabytes, because the bytes are read while they are still in the cache.</summary>
    private const int BufferBytes = 100 * 1024;

    private const int UnsentBytesMax = 2 * BufferBytes,
        NotSentLowWater = 25;

    /// <summary>
    /// Leaves the size to the system if the peer is on another machine: a fixed buffer is all that can be sent in a round trip. Only the
    /// bytes in flight may grow (TCP_NOTSENT_LOWAT), so that a peer that does not read holds no more memory, and is noticed no later.
    /// </summary>
    public static void Fit(Socket socket, IPAddress peer)
    {
        if (IPAddress.IsLoopback(peer) || peer.Equals(((IPEndPoint)socket.LocalEndPoint!).Address))
        {
            socket.SendBufferSize = BufferBytes;
            return;
        }

        try
        {
            if (OperatingSystem.IsLinux())
                socket.SetRawSocketOption((int)SocketOptionLevel.Tcp, NotSentLowWater, BitConverter.GetBytes(UnsentBytesMax));
        }
        catch (SocketException)
        {
            // Sandboxes and emulators may lack the option.
        }
    }
}
