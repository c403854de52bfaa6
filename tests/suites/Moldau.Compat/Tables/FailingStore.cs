using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Moldau.Compat.Tables;

/// <summary>Relays connections to a server of S3 on loopback, and makes requests fail or wait. Thread-safe.</summary>
internal sealed class FailingStore : IDisposable
{
    private static readonly byte[] Refusal =
        "HTTP/1.1 503 Service Unavailable\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"u8.ToArray();
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _closed = new();
    private readonly int _serverPort;
    private volatile bool _isFailing;
    private volatile Trap? _trap;
    private int _requests;
    private int _refused;
    private int _unansweredCommits;

    public FailingStore(int serverPort)
    {
        _serverPort = serverPort;
        _listener.Start();
        _ = AcceptAsync(_closed.Token);
    }

    public string Endpoint => $"http://{_listener.LocalEndpoint}";

    /// <summary>Gets the number of requests that got 503.</summary>
    public int Refused => _refused;

    /// <summary>Gets the number of commits that the server carried out or rejected without the worker learning which.</summary>
    public int UnansweredCommits => _unansweredCommits;

    /// <summary>Gets or sets whether every fourth request is refused, and commits get no answer.</summary>
    public bool IsFailing
    {
        get => _isFailing;
        set => _isFailing = value;
    }

    /// <summary>Waits for the next PUT whose path contains a text, and holds it back until the result is disposed.</summary>
    public async Task<IDisposable> HoldAsync(string text, CancellationToken token)
    {
        var trap = new Trap(text);
        _trap = trap;
        await trap.Arrived.Task.WaitAsync(TimeSpan.FromMinutes(2), token);
        return trap;
    }

    public void Dispose()
    {
        _closed.Cancel();
        _listener.Dispose();
    }

    // Clients do not pipeline, so a request begins with a read.
    private static string? FindRequestLine(ReadOnlySpan<byte> bytes) =>
        bytes.IndexOf(" HTTP/1.1\r\n"u8) is > 0 and var end && Ascii.IsValid(bytes[..end]) ? Encoding.ASCII.GetString(bytes[..end]) : null;

    private async Task AcceptAsync(CancellationToken token)
    {
        while (true)
            _ = RelayAsync(await _listener.AcceptSocketAsync(token), token);
    }

    private async Task RelayAsync(Socket accepted, CancellationToken token)
    {
        using Socket client = accepted;
        using var server = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        client.NoDelay = true;
        await server.ConnectAsync(IPAddress.Loopback, _serverPort, token);
        var lost = new TaskCompletionSource();
        // Either direction ends both, also with the exception of a connection that a killed process has reset.
        await Task.WhenAny(PassRequestsAsync(client, server, lost, token), PassAnswersAsync(server, client, lost.Task, token));
    }

    private async Task PassRequestsAsync(Socket client, Socket server, TaskCompletionSource lost, CancellationToken token)
    {
        byte[] buffer = new byte[64 * 1024];
        for (int count; (count = await client.ReceiveAsync(buffer, token)) > 0; )
        {
            string? request = FindRequestLine(buffer.AsSpan(0, count));
            bool IsPutOf(string text) =>
                request?.StartsWith("PUT ", StringComparison.Ordinal) == true && request.Contains(text, StringComparison.Ordinal);

            if (request != null && IsFailing && Interlocked.Increment(ref _requests) % 4 == 0)
            {
                Interlocked.Increment(ref _refused);
                await client.SendAsync(Refusal, token);
                return;
            }

            if (IsFailing && IsPutOf(".metadata.json"))
                lost.TrySetResult();
            if (_trap is { } trap && IsPutOf(trap.Text) && trap.Arrived.TrySetResult())
                await trap.Released.Task.WaitAsync(token);
            await server.SendAsync(buffer.AsMemory(0, count), token);
        }
    }

    private async Task PassAnswersAsync(Socket server, Socket client, Task lost, CancellationToken token)
    {
        byte[] buffer = new byte[64 * 1024];
        for (int count; (count = await server.ReceiveAsync(buffer, token)) > 0; )
        {
            if (lost.IsCompleted && !buffer.AsSpan().StartsWith("HTTP/1.1 100"u8))
            {
                Interlocked.Increment(ref _unansweredCommits);
                return;
            }

            await client.SendAsync(buffer.AsMemory(0, count), token);
        }
    }

    private sealed record Trap(string Text) : IDisposable
    {
        public TaskCompletionSource Arrived { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Released { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void Dispose() => Released.TrySetResult();
    }
}
