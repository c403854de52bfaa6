using System.Net.Sockets;
using System.Text;

namespace Moldau.Starting;

/// <summary>
/// Notifies systemd when the node is ready and when it stops, with the sd_notify protocol: a datagram to the socket in
/// <c>NOTIFY_SOCKET</c>. Does nothing if the variable is not set or the service manager does not listen.
/// </summary>
/// <param name="address">A path, or @ and a name in Linux's abstract socket namespace; null without a service manager.</param>
internal sealed class SystemdNotifier(string? address)
{
    public void Ready() => Send("READY=1");

    public void Stopping() => Send("STOPPING=1");

    private void Send(string state)
    {
        if (address is not ['/' or '@', ..])
            return;
        try
        {
            using var socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
            socket.SendTo(Encoding.UTF8.GetBytes(state), new UnixDomainSocketEndPoint(address[0] == '@' ? $"\0{address[1..]}" : address));
        }
        catch (Exception e) when (e is SocketException or ArgumentException or PlatformNotSupportedException)
        {
            // The node can serve clients without its service manager.
        }
    }
}
