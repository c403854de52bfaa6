using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Moldau.ObjectStores.Tests;

/// <summary>Gives one answer to every HTTP request on loopback, or none, and keeps the heads of the requests.</summary>
internal sealed class FakeService : IAsyncDisposable
{
    private readonly TcpListener listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource ended = new();
    private readonly Task serving;

    /// <param name="answer">The answer; null for none.</param>
    /// <param name="bodyDelay">The time between the head of the answer and its body.</param>
    public FakeService(string? answer, TimeSpan bodyDelay = default)
    {
        listener.Start();
        serving = answer is null ? Task.CompletedTask : ServeAsync(answer, bodyDelay);
    }

    public string Endpoint => $"http://{listener.LocalEndpoint}";

    public ConcurrentQueue<string> Requests { get; } = new();

    /// <summary>Gets answers that are each given once, before the usual one.</summary>
    public ConcurrentQueue<string> FirstAnswers { get; } = new();

    public static string Answer(string status, string body = "", string type = "application/xml", int? length = null) =>
        $"HTTP/1.1 {status}\r\nConnection: close\r\nContent-Type: {type}\r\nContent-Length: {length ?? body.Length}\r\n\r\n{body}";

    public async ValueTask DisposeAsync()
    {
        await ended.CancelAsync();
        await Task.WhenAny(serving);
        listener.Dispose();
        ended.Dispose();
    }

    private async Task ServeAsync(string usual, TimeSpan bodyDelay)
    {
        while (true)
        {
            using TcpClient client = await listener.AcceptTcpClientAsync(ended.Token);
            using var reader = new StreamReader(client.GetStream(), Encoding.Latin1);
            List<string> head = [];
            while (await reader.ReadLineAsync(ended.Token) is { Length: > 0 } line)
                head.Add(line);
            Requests.Enqueue(string.Join('\n', head));
            string answer = FirstAnswers.TryDequeue(out string? first) ? first : usual;
            int atOnce = bodyDelay == TimeSpan.Zero ? answer.Length : answer.IndexOf("\r\n\r\n", StringComparison.Ordinal) + 4;
            await client.GetStream().WriteAsync(Encoding.Latin1.GetBytes(answer[..atOnce]), ended.Token);
            await Task.Delay(bodyDelay, ended.Token);
            await client.GetStream().WriteAsync(Encoding.Latin1.GetBytes(answer[atOnce..]), ended.Token);
            // Closing with an unread body would reset the connection.
            client.Client.Shutdown(SocketShutdown.Send);
            await Task.WhenAny(reader.ReadToEndAsync(ended.Token));
        }
    }
}
