using System.Text;
using Moldau.Runtime;

namespace Moldau.Http;

/// <summary>Represents a request, or why it is refused.</summary>
internal union HttpHead(HttpRequest, HttpRefusal);

/// <summary>Reads the heads of the requests on a connection, by RFC 9112.</summary>
internal sealed class HttpHeadReader(IConnection connection)
{
    private byte[] received = [];
    private int start,
        end;

    /// <summary>Gets whether the next request has begun to arrive.</summary>
    public bool HasMore => start < end;

    /// <summary>Returns the next head; null if the client has closed the connection.</summary>
    public async Task<HttpHead?> ReadAsync()
    {
        byte[] head = new byte[HttpLimits.HeadBytes];
        received.AsSpan(start..end).CopyTo(head);
        (received, start, end) = (head, 0, end - start);
        List<string> lines = [];
        for (int searched = 0; ; )
        {
            for (; searched < end; searched++)
            {
                if (head[searched] != '\n')
                    continue;
                string line = Encoding.Latin1.GetString(head, start, searched - start);
                start = searched + 1;
                // A line may end without CR, and empty lines may precede a request: section 2.2.
                if (line is not ("" or "\r"))
                    lines.Add(line.EndsWith('\r') ? line[..^1] : line);
                else if (lines.Count > 0)
                    return Parse(lines);
            }

            if (end == head.Length)
                return new HttpRefusal(431, $"the request has more than {head.Length} bytes");
            int count = await connection.ReceiveAsync(head.AsMemory(end), CancellationToken.None);
            if (count == 0)
                return null;
            end += count;
        }
    }

    private static HttpHead Parse(List<string> lines)
    {
        if (
            lines[0].Split(' ') is not [var method, var target, var version]
            || !IsToken(method)
            || !IsTarget(target)
            || !IsVersion(version)
        )
            return new HttpRefusal(400, "this is not an HTTP/1.1 request");
        if (version is not ("HTTP/1.1" or "HTTP/1.0"))
            return new HttpRefusal(505, "only HTTP/1.1 and HTTP/1.0 are served here");
        List<KeyValuePair<string, string>> headers = [];
        foreach (string line in lines.Skip(1))
        {
            // Refuses a blank before the colon and a folded line too: sections 5.1 and 5.2.
            if (line.Split(':', 2) is not [var name, var value] || !IsToken(name) || value.AsSpan().ContainsAny('\r', '\0'))
                return new HttpRefusal(400, "a header is not of the form Name: value");
            headers.Add(new(name, value.Trim(' ', '\t')));
        }

        return new HttpRequest(method, target, version, headers);
    }

    private static bool IsToken(string text) =>
        text.Length > 0 && text.All(static letter => char.IsAsciiLetterOrDigit(letter) || "!#$%&'*+-.^_`|~".Contains(letter));

    private static bool IsTarget(string text) =>
        (text is ['/', ..] or "*" || HttpRequest.IsAbsolute(text)) && text.All(static letter => letter is > ' ' and <= '~');

    private static bool IsVersion(string text) => text is ['H', 'T', 'T', 'P', '/', >= '0' and <= '9', '.', >= '0' and <= '9'];
}
