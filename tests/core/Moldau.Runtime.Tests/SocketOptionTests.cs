using System.Buffers.Binary;
using System.Net.Sockets;

namespace Moldau.Runtime.Tests;

/// <summary>Options of <see cref="SocketTransport"/> as the operating system sees them.</summary>
public sealed class SocketOptionTests
{
    // struct tcp_info: for a listening socket Linux returns the longest accept queue as tcpi_sacked.
    private const int TcpLevel = 6,
        TcpInfo = 11,
        LongestQueueAt = 28;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(20_000)]
    [InlineData(50_000)]
    public async Task Accepted_connections_have_the_configured_receive_buffer(int bytes)
    {
        var transport = new SocketTransport { AcceptedReceiveBufferBytes = bytes };
        using IListener listener = transport.Listen("127.0.0.1", 0);
        await using IConnection client = await transport.ConnectAsync("127.0.0.1", listener.Local.Port, Token);
        await using IConnection server = (await listener.AcceptAsync(Token))!;
        // Linux doubles the size that was set, to have room for its own bookkeeping (socket(7)).
        Assert.Equal(OperatingSystem.IsLinux() ? 2 * bytes : bytes, ((TcpConnection)server).Socket.ReceiveBufferSize);
    }

    /// <summary>Sockets of a file have no options of TCP, as some systems have not.</summary>
    [Fact]
    public void A_socket_without_some_keep_alive_options_gets_the_others()
    {
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        Assert.Throws<SocketException>(() => socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 60));
        HostConnector.KeepAlive(socket);
        Assert.NotEqual(0, socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive));
    }

    [Theory]
    [InlineData(7)]
    [InlineData(50)]
    public void The_accept_queue_has_the_configured_length(int backlog)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "other systems do not tell the length");
        using var listener = (SocketListener)new SocketTransport { Backlog = backlog }.Listen("127.0.0.1", 0);
        byte[] info = new byte[LongestQueueAt + sizeof(int)];
        Assert.Equal(info.Length, listener.Socket.GetRawSocketOption(TcpLevel, TcpInfo, info));
        Assert.Equal(backlog, BinaryPrimitives.ReadInt32LittleEndian(info.AsSpan(LongestQueueAt)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_io_uring_option_decides_whether_socket_threads_use_it(bool usesIoUring)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux() && CallRing.TryCreate() is not null, "needs io_uring");
        var loops = PollLoopPool.Threads(1);
        using IListener listener = new SocketTransport { UsesIoUring = usesIoUring, Loops = loops }.Listen("127.0.0.1", 0);
        Assert.Equal(usesIoUring, loops.Next().UsesIoUring);
    }
}
