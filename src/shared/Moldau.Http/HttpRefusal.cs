using System.Globalization;

namespace Moldau.Http;

/// <summary>Represents why a request is not served, whatever its path is. The connection is closed after the response.</summary>
/// <param name="Status">The status code.</param>
/// <param name="Reason">The reason for the sender.</param>
/// <param name="Headers">Further headers of the response.</param>
internal sealed record HttpRefusal(int Status, string Reason, params string[] Headers)
{
    /// <summary>Returns why a request is refused; null if it is not. All servers of the program ask this, so that they agree.</summary>
    /// <param name="request">The request.</param>
    /// <param name="methods">The methods that are served.</param>
    public static HttpRefusal? Of(HttpRequest request, IReadOnlyList<string> methods)
    {
        if (OfFraming(request) is { } refusal)
            return refusal;
        if (request.Headers("host").Count() is var hosts && (hosts > 1 || (hosts == 0 && !request.IsVersion10)))
            return new HttpRefusal(400, "a request needs one header Host");
        if (!methods.Contains(request.Method))
            return new HttpRefusal(405, $"only {string.Join(", ", methods)} are served here", $"Allow: {string.Join(", ", methods)}");
        if (request.Elements("content-encoding").Any(static coding => coding != "identity"))
            return new HttpRefusal(415, "bodies are not decompressed here: send it without Content-Encoding", "Accept-Encoding: identity");
        return request.Elements("expect").Any(static expectation => expectation != "100-continue")
            ? new HttpRefusal(417, "the only expectation that is met is 100-continue")
            : null;
    }

    /// <summary>Sends the response.</summary>
    public Task SendAsync(HttpReply reply)
    {
        reply.ClosesConnection = true;
        return reply.SendAsync(Status, $"{Reason}\n", Headers);
    }

    // A proxy that finds another end of the body would pass on a part of it as the request of somebody else: RFC 9112, section 6.3.
    private static HttpRefusal? OfFraming(HttpRequest request)
    {
        string[] lengths = [.. request.Headers("content-length")];
        if (
            lengths.Length > 1
            || lengths.Any(static length => !long.TryParse(length, NumberStyles.None, CultureInfo.InvariantCulture, out _))
        )
            return new HttpRefusal(400, "Content-Length has to be one number");
        if (request.Header("transfer-encoding") is null)
            return null;
        if (lengths.Length > 0 || request.IsVersion10)
            return new HttpRefusal(400, "Transfer-Encoding needs HTTP/1.1, and excludes Content-Length");
        return request.Elements("transfer-encoding") switch
        {
            ["chunked"] => null,
            [.., "chunked"] => new HttpRefusal(501, "the only Transfer-Encoding that is read is chunked"),
            _ => new HttpRefusal(400, "Transfer-Encoding has to end with chunked"),
        };
    }
}
