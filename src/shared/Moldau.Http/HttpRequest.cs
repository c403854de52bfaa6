namespace Moldau.Http;

/// <summary>Represents an HTTP request.</summary>
internal sealed record HttpRequest
{
    private readonly IReadOnlyList<KeyValuePair<string, string>> headers;

    /// <summary>Initializes a request.</summary>
    /// <param name="method">The method: <c>GET</c>.</param>
    /// <param name="target">The target as it was sent: a path with its query, or a whole URL.</param>
    /// <param name="version">The version: <c>HTTP/1.1</c>.</param>
    /// <param name="headers">The header lines.</param>
    public HttpRequest(string method, string target, string version, IReadOnlyList<KeyValuePair<string, string>> headers)
    {
        (Method, IsVersion10, this.headers) = (method, version == "HTTP/1.0", headers);
        Host = Header("host");
        // The host of an absolute target replaces that of the header: RFC 9112, section 3.2.2.
        if (IsAbsolute(target))
        {
            string rest = target[(target.IndexOf("//", StringComparison.Ordinal) + 2)..];
            int end = rest.AsSpan().IndexOfAny('/', '?');
            (Host, target) = end < 0 ? (rest, "") : (rest[..end], rest[end..]);
        }

        string[] parts = target.Split('?', 2);
        (Path, Query) = (parts[0].Length > 0 ? parts[0] : "/", parts.Length > 1 ? parts[1] : "");
    }

    /// <summary>Gets the method: <c>GET</c>.</summary>
    public string Method { get; }

    /// <summary>Gets the path without the query, as it was sent: neither decoded nor normalized.</summary>
    public string Path { get; }

    /// <summary>Gets the query without the question mark, as it was sent; empty if there is none.</summary>
    public string Query { get; }

    /// <summary>Gets the host and port that the client has asked for; null if it has named none.</summary>
    public string? Host { get; }

    /// <summary>Gets whether the client speaks HTTP/1.0, which has no chunks.</summary>
    public bool IsVersion10 { get; }

    /// <summary>Gets the body, once it has been read.</summary>
    public ReadOnlyMemory<byte> Body { get; init; }

    /// <summary>Gets whether a body follows the head.</summary>
    public bool HasBody => Header("transfer-encoding") is not null || Header("content-length")?.TrimStart('0') is { Length: > 0 };

    /// <summary>Returns whether a target is a whole URL, as clients send it to proxies.</summary>
    public static bool IsAbsolute(string target) =>
        target.StartsWith("http://", StringComparison.OrdinalIgnoreCase)
        || target.StartsWith("https://", StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns the value of a header; null if it is missing. Of several with this name, it is the first.</summary>
    public string? Header(string name) => Headers(name).FirstOrDefault();

    /// <summary>Returns the values of all header lines with a name.</summary>
    public IEnumerable<string> Headers(string name) =>
        headers.Where(each => each.Key.Equals(name, StringComparison.OrdinalIgnoreCase)).Select(static each => each.Value);

    /// <summary>Returns the elements of a header whose value is a list, from all of its lines and in lower case.</summary>
    public string[] Elements(string name) =>
        string.Join(',', Headers(name))
            .ToLowerInvariant()
            .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Returns the value of a cookie; null if it is missing.</summary>
    public string? Cookie(string name) =>
        (Header("cookie") ?? "")
            .Split(';', StringSplitOptions.TrimEntries)
            .Where(pair => pair.StartsWith($"{name}=", StringComparison.Ordinal))
            .Select(pair => pair[(name.Length + 1)..])
            .FirstOrDefault();
}
