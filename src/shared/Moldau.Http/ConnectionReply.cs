using System.Globalization;
using System.Text;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Http;

/// <summary>Writes a response of the <see cref="HttpServer"/> to its connection.</summary>
/// <param name="connection">The connection.</param>
/// <param name="request">The request; null if it could not be read.</param>
internal sealed class ConnectionReply(IConnection connection, HttpRequest? request) : HttpReply(request?.Method == "HEAD")
{
    // Without chunks, the end of the connection is that of the response.
    private bool UsesChunks => request is { IsVersion10: false };

    /// <inheritdoc/>
    protected override Task WriteHeadAsync(int status, string[] headers, int? length, ReadOnlyMemory<byte> body)
    {
        var head = new StringBuilder().Append(CultureInfo.InvariantCulture, $"HTTP/1.1 {status} {ReasonOf(status)}\r\n");
        foreach (string header in headers)
            head.Append(header).Append("\r\n");
        if (length is not null)
            head.Append(CultureInfo.InvariantCulture, $"Content-Length: {length}\r\n");
        else if (UsesChunks)
            head.Append("Transfer-Encoding: chunked\r\n");
        head.Append("Connection: ").Append(ClosesConnection ? "close" : "keep-alive").Append("\r\n\r\n");
        return WriteAsync(Encoding.ASCII.GetBytes(head.ToString()), body);
    }

    /// <inheritdoc/>
    protected override Task WritePartAsync(ReadOnlyMemory<byte> part) =>
        UsesChunks
            ? WriteAsync(
                Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{part.Length:x}\r\n")),
                part,
                "\r\n"u8.ToArray()
            )
            : WriteAsync(part);

    /// <inheritdoc/>
    protected override Task WriteEndAsync() => UsesChunks ? WriteAsync("0\r\n\r\n"u8.ToArray()) : Task.CompletedTask;

    private async Task WriteAsync(params ReadOnlyMemory<byte>[] parts) =>
        await connection.SendAsync(
            [.. parts.Where(static part => !part.IsEmpty).Select(static part => new WireSegment(part))],
            CancellationToken.None
        );

    private static string ReasonOf(int status) =>
        status switch
        {
            200 => "OK",
            400 => "Bad Request",
            404 => "Not Found",
            405 => "Method Not Allowed",
            415 => "Unsupported Media Type",
            417 => "Expectation Failed",
            431 => "Request Header Fields Too Large",
            501 => "Not Implemented",
            503 => "Service Unavailable",
            505 => "HTTP Version Not Supported",
            _ => "Error",
        };
}
