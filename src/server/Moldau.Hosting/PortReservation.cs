using System.Net;
using System.Net.Sockets;

namespace Moldau.Hosting;

/// <summary>
/// Reserves a free port of the loopback address for a node. On Linux, the port stays reserved until the end of the reservation, also while
/// the node is stopped: nobody listens, so that connections are refused, but no other program gets the port. Other systems would refuse the
/// node its own port, so that it is only chosen there.
/// </summary>
internal sealed class PortReservation : IDisposable
{
    private readonly Socket socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);

    /// <summary>Reserves a port.</summary>
    /// <exception cref="IOException">The system has no free port.</exception>
    public PortReservation()
    {
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
            Port = ((IPEndPoint)socket.LocalEndPoint!).Port;
        }
        catch (SocketException e)
        {
            socket.Dispose();
            throw new IOException($"no free port on 127.0.0.1: {e.Message}", e);
        }

        if (!OperatingSystem.IsLinux())
            socket.Dispose();
    }

    /// <summary>Gets the port.</summary>
    public int Port { get; }

    public void Dispose() => socket.Dispose();
}
