using Moldau.Broker;
using Moldau.Hosting;
using Moldau.Runtime;

namespace Moldau.Cli.Tests;

/// <summary>Keys of the configuration that belong to the sockets reach them; what they do there is tested with the transport.</summary>
public sealed class TransportOptionsTests
{
    [Fact]
    public void Socket_keys_reach_the_transport()
    {
        SocketTransport transport = NewTransport(
            new("socket.send.buffer.bytes", "65536"),
            new("socket.receive.buffer.bytes", "32768"),
            new("socket.listen.backlog.size", "7"),
            new("moldau.io.uring", "false")
        );
        Assert.False(transport.FitsSendBuffers);
        Assert.Equal(
            (65536, 32768, 7, false),
            (transport.AcceptedSendBufferBytes, transport.AcceptedReceiveBufferBytes, transport.Backlog, transport.UsesIoUring)
        );
    }

    [Fact]
    public void Without_them_the_system_sizes_the_buffers()
    {
        SocketTransport transport = NewTransport();
        Assert.True(transport.FitsSendBuffers);
        Assert.Equal(
            (0, 0, TransportLimits.Backlog, true),
            (transport.AcceptedSendBufferBytes, transport.AcceptedReceiveBufferBytes, transport.Backlog, transport.UsesIoUring)
        );
    }

    private static SocketTransport NewTransport(params KeyValuePair<string, string>[] given) =>
        NodeHost.NewTransport(
            NodeOptions.Parse([new("node.id", "1"), .. given]),
            null,
            new ThreadPoolScheduler(TimeProvider.System, (_, failure) => throw failure)
        );
}
