using System.Net;
using System.Net.Sockets;

namespace Moldau.Testing.Tests;

/// <summary>Accepts connections at once, and passes them on to a port of the loopback address after a delay.</summary>
internal sealed class SlowRelay : IAsyncDisposable
{
    private readonly TcpListener listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource stopped = new();
    private readonly Task accepting;

    public SlowRelay(int target, TimeSpan delay)
    {
        listener.Start();
        accepting = AcceptAsync(target, delay);
    }

    public int Port => ((IPEndPoint)listener.LocalEndpoint).Port;

    public async ValueTask DisposeAsync()
    {
        await stopped.CancelAsync();
        await accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        listener.Dispose();
        stopped.Dispose();
    }

    private async Task AcceptAsync(int target, TimeSpan delay)
    {
        while (true)
            _ = RelayAsync(await listener.AcceptTcpClientAsync(stopped.Token), target, delay, stopped.Token);
    }

    private static async Task RelayAsync(TcpClient accepted, int target, TimeSpan delay, CancellationToken cancellation)
    {
        using TcpClient client = accepted,
            server = new();
        await Task.Delay(delay, cancellation);
        await server.ConnectAsync(IPAddress.Loopback, target, cancellation);
        await Task.WhenAny(
            client.GetStream().CopyToAsync(server.GetStream(), cancellation),
            server.GetStream().CopyToAsync(client.GetStream(), cancellation)
        );
    }
}
