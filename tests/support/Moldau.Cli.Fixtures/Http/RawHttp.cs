using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Moldau.Cli.Fixtures.Http;

/// <summary>A connection to a server of a test, on which bytes are sent as they are written.</summary>
internal sealed class RawHttp : IDisposable
{
    private readonly NetworkStream stream;
    private readonly StreamReader reader;

    private RawHttp(Socket socket)
    {
        stream = new NetworkStream(socket, ownsSocket: true);
        reader = new StreamReader(stream, Encoding.Latin1, detectEncodingFromByteOrderMarks: false);
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public static async Task<RawHttp> SendAsync(int port, string text)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(IPAddress.Loopback, port, Cancellation);
        var connection = new RawHttp(socket);
        await connection.SendAsync(text);
        return connection;
    }

    public async Task SendAsync(string text) => await stream.WriteAsync(Encoding.Latin1.GetBytes(text), Cancellation);

    /// <summary>
    /// Reads a response with a length, or only the head of another. The status is 0 if the server has closed the connection.
    /// </summary>
    public async Task<(int Status, string Head, string Body)> ReadAsync()
    {
        List<string> lines = [];
        try
        {
            while (await reader.ReadLineAsync(Cancellation) is { Length: > 0 } line)
                lines.Add(line);
        }
        catch (IOException)
        {
            // Closed with a reset.
        }

        if (lines.Count == 0)
            return (0, "", "");
        string length = lines.Find(static line => line.StartsWith("Content-Length: ", StringComparison.Ordinal))?.Split(' ')[1] ?? "0";
        char[] body = new char[int.Parse(length, CultureInfo.InvariantCulture)];
        if (body.Length > 0)
            await reader.ReadBlockAsync(body, Cancellation);
        return (int.Parse(lines[0].Split(' ')[1], CultureInfo.InvariantCulture), string.Join('\n', lines), new string(body));
    }

    public void Dispose() => reader.Dispose();
}
