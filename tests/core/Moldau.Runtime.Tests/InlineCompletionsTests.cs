using System.Net;
using System.Net.Sockets;

namespace Moldau.Runtime.Tests;

public sealed class InlineCompletionsTests
{
    /// <summary>The switch is not public. A runtime without it would cost speed, and nothing else would show that.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Only_a_socket_that_is_switched_continues_outside_the_thread_pool(bool isSwitched)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "not on this machine: Windows has no inline completions");
        CancellationToken stop = TestContext.Current.CancellationToken;
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        if (isSwitched)
            Assert.True(InlineCompletions.TryPrefer(socket));
        await socket.ConnectAsync(listener.LocalEndpoint, stop);
        using Socket peer = await listener.AcceptSocketAsync(stop);

        Task<bool> isOnPool = ReceiveAsync();
        await peer.SendAsync(new byte[1], stop);
        Assert.Equal(!isSwitched, await isOnPool);

        async Task<bool> ReceiveAsync()
        {
            await socket.ReceiveAsync(new byte[1], stop).ConfigureAwait(false);
            return Thread.CurrentThread.IsThreadPoolThread;
        }
    }
}
