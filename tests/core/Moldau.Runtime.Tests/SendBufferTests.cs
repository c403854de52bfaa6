using System.Net;
using System.Net.Sockets;

namespace Moldau.Runtime.Tests;

public sealed class SendBufferTests
{
    [Theory]
    [InlineData("127.0.0.2", true)]
    [InlineData("::ffff:127.0.0.1", true)]
    [InlineData("192.0.2.1", false)]
    public void Only_a_peer_on_this_machine_gets_a_fixed_send_buffer(string peer, bool isFixed)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        int ofSystem = socket.SendBufferSize;

        SendBuffers.Fit(socket, IPAddress.Parse(peer));

        Assert.Equal(isFixed, socket.SendBufferSize != ofSystem);
    }
}
