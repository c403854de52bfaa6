using System.Net;
using System.Net.Sockets;

namespace Moldau.Runtime.Tests;

public sealed class HostConnectorTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_address_that_refuses_is_skipped()
    {
        using Socket open = Listen(IPAddress.Parse("127.0.0.3"), 0, backlog: 10);
        int port = ((IPEndPoint)open.LocalEndPoint!).Port;
        var hosts = new HostConnector(
            static (_, _) => Task.FromResult<IPAddress[]>([IPAddress.Parse("127.0.0.2"), IPAddress.Parse("127.0.0.3")])
        );
        using Socket connected = await hosts.ConnectAsync("broker", port, Token);
        Assert.Equal(open.LocalEndPoint, connected.RemoteEndPoint);
    }

    [Fact]
    public async Task The_attempt_after_a_timeout_begins_with_the_next_address()
    {
        IPAddress silent = IPAddress.Parse("127.0.0.2");
        using Socket full = Listen(silent, 0, backlog: 0);
        int port = ((IPEndPoint)full.LocalEndPoint!).Port;
        using Socket open = Listen(IPAddress.Parse("127.0.0.3"), port, backlog: 10);
        List<Socket> waiting = [];
        // The system does not respond to connections beyond the accept queue.
        while (await TryAsync(new HostConnector((_, _) => Task.FromResult<IPAddress[]>([silent])), port) is { } queued)
            waiting.Add(queued);
        var hosts = new HostConnector((_, _) => Task.FromResult<IPAddress[]>([silent, IPAddress.Parse("127.0.0.3")]));
        Assert.Null(await TryAsync(hosts, port));
        using Socket connected = await hosts.ConnectAsync("broker", port, Token);
        Assert.Equal(open.LocalEndPoint, connected.RemoteEndPoint);
        waiting.ForEach(static socket => socket.Dispose());
    }

    [Fact]
    public async Task A_silent_address_does_not_fail_the_connection()
    {
        IPAddress silent = IPAddress.Parse("127.0.0.4"),
            other = IPAddress.Parse("127.0.0.5");
        using Socket full = Listen(silent, 0, backlog: 0);
        int port = ((IPEndPoint)full.LocalEndPoint!).Port;
        using Socket open = Listen(other, port, backlog: 10);
        List<Socket> waiting = [];
        while (await TryAsync(new HostConnector((_, _) => Task.FromResult<IPAddress[]>([silent])), port) is { } queued)
            waiting.Add(queued);
        var hosts = new HostConnector((_, _) => Task.FromResult<IPAddress[]>([silent, other]));
        using Socket connected = await hosts.ConnectAsync("broker", port, Token);
        Assert.Equal(open.LocalEndPoint, connected.RemoteEndPoint);
        // The next connection begins with the address that has responded.
        using Socket? second = await TryAsync(hosts, port);
        Assert.Equal(open.LocalEndPoint, second?.RemoteEndPoint);
        waiting.ForEach(static socket => socket.Dispose());
    }

    [Fact]
    public async Task Idle_connections_are_probed_before_load_balancers_forget_them()
    {
        using Socket open = Listen(IPAddress.Loopback, 0, backlog: 10);
        int port = ((IPEndPoint)open.LocalEndPoint!).Port;
        using Socket connected = await new HostConnector(static (_, _) => Task.FromResult<IPAddress[]>([])).ConnectAsync(
            "127.0.0.1",
            port,
            Token
        );
        Assert.NotEqual(0, (int)connected.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive)!);
        Assert.InRange((int)connected.GetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime)!, 1, 180);
    }

    [Fact]
    public async Task A_host_without_an_address_is_not_found()
    {
        var hosts = new HostConnector(static (_, _) => Task.FromResult<IPAddress[]>([]));
        Assert.Equal(
            SocketError.HostNotFound,
            (await Assert.ThrowsAsync<SocketException>(() => hosts.ConnectAsync("broker", 9092, Token))).SocketErrorCode
        );
    }

    private static async Task<Socket?> TryAsync(HostConnector hosts, int port)
    {
        using var over = new CancellationTokenSource(TimeSpan.FromMilliseconds(300));
        try
        {
            return await hosts.ConnectAsync("broker", port, over.Token);
        }
        catch (OperationCanceledException)
        {
            return null;
        }
    }

    private static Socket Listen(IPAddress address, int port, int backlog)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(address, port));
        socket.Listen(backlog);
        return socket;
    }
}
