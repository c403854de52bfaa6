using System.Text;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Broker.Tests.Metrics;

/// <summary>Sends HTTP requests over a simulated network.</summary>
internal sealed class HttpClientOfWorld(ITransport transport, string host, int port)
{
    /// <summary>Sends a GET request on a new connection, and returns status and body.</summary>
    public async Task<(int Status, string Body)> GetAsync(string path)
    {
        string response = await SendAsync($"GET {path} HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n");
        int end = response.IndexOf("\r\n\r\n", StringComparison.Ordinal);
        string head = response[..end],
            body = response[(end + 4)..];
        return (int.Parse(head.Split(' ')[1]), head.Contains("chunked", StringComparison.Ordinal) ? Unchunk(body) : body);
    }

    /// <summary>Sends bytes on a new connection, and returns everything until the server closes it.</summary>
    public async Task<string> SendAsync(string request)
    {
        await using IConnection connection = await transport.ConnectAsync(host, port, default);
        await connection.SendAsync([new WireSegment(Encoding.ASCII.GetBytes(request))], default);
        var response = new MemoryStream();
        byte[] buffer = new byte[64 * 1024];
        try
        {
            while (await connection.ReceiveAsync(buffer, default) is > 0 and var count)
                response.Write(buffer, 0, count);
        }
        catch (IOException)
        {
            // The server has aborted the connection.
        }

        return Encoding.UTF8.GetString(response.ToArray());
    }

    private static string Unchunk(string body)
    {
        var text = new StringBuilder();
        for (int at = 0; ; )
        {
            int line = body.IndexOf("\r\n", at, StringComparison.Ordinal),
                length = Convert.ToInt32(body[at..line], 16);
            if (length == 0)
                return text.ToString();
            text.Append(body, line + 2, length);
            at = line + 2 + length + 2;
        }
    }
}
