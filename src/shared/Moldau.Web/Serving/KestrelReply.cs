using System.IO.Pipelines;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Primitives;
using Moldau.Http;

namespace Moldau.Web.Serving;

/// <summary>Gives a response to Kestrel.</summary>
/// <param name="features">The features of the request.</param>
/// <param name="connection">The connection.</param>
/// <param name="challenge">How to log in, which every response with status 401 says.</param>
/// <param name="isLast">Returns whether the connection is to be closed after the response.</param>
internal sealed class KestrelReply(IFeatureCollection features, KestrelConnection connection, string challenge, Func<bool> isLast)
    : HttpReply(features.GetRequiredFeature<IHttpRequestFeature>().Method == "HEAD")
{
    private readonly PipeWriter writer = features.GetRequiredFeature<IHttpResponseBodyFeature>().Writer;

    /// <inheritdoc/>
    protected override Task WriteHeadAsync(int status, string[] headers, int? length, ReadOnlyMemory<byte> body)
    {
        IHttpResponseFeature response = features.GetRequiredFeature<IHttpResponseFeature>();
        response.StatusCode = status;
        response.Headers.ContentLength = length;
        foreach (string[] header in headers.Select(static line => line.Split(": ", 2)))
            response.Headers[header[0]] = StringValues.Concat(response.Headers[header[0]], header[1]);
        if (status == 401)
            response.Headers.WWWAuthenticate = challenge;
        if (ClosesConnection || isLast())
            response.Headers.Connection = "close";
        // If a small response does not fit into the socket, its client has stopped reading.
        connection.SetInUse(IsForUser && length is null or > WebLimits.SmallBodyBytes);
        return WritePartAsync(body);
    }

    /// <inheritdoc/>
    protected override async Task WritePartAsync(ReadOnlyMemory<byte> part)
    {
        // In pieces, because Kestrel copies all that it is given before it sends.
        do
        {
            int count = Math.Min(part.Length, WebLimits.SmallBodyBytes);
            await (count == 0 ? writer.FlushAsync() : writer.WriteAsync(part[..count]));
            if (connection.IsLost)
                throw new IOException("the client has gone");
            part = part[count..];
        } while (!part.IsEmpty);
    }

    /// <inheritdoc/>
    protected override Task WriteEndAsync() => features.GetRequiredFeature<IHttpResponseBodyFeature>().CompleteAsync();
}
