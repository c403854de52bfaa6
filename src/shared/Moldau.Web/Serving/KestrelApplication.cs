using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Primitives;
using Moldau.Http;

namespace Moldau.Web.Serving;

/// <summary>Passes the requests that Kestrel has read to a site, unless they are refused whatever their path is.</summary>
internal sealed class KestrelApplication(WebSite site, WebAddress address, HttpConnections connections, TimeProvider time, ILogger logger)
    : IHttpApplication<IFeatureCollection>
{
    private readonly BodyPlaces places = new(address.Memory.Http);
    private readonly string url = address.Url,
        challenge = $"{(address.Logins is { TakesPasswords: false } ? "Bearer" : "Basic")} realm=\"{site.Realm}\"";

    /// <inheritdoc/>
    public IFeatureCollection CreateContext(IFeatureCollection contextFeatures) => contextFeatures;

    /// <inheritdoc/>
    public void DisposeContext(IFeatureCollection context, Exception? exception) { }

    /// <summary>
    /// Answers a request. After an exception Kestrel sends status 500, or closes the connection if the response has begun.
    /// </summary>
    public async Task ProcessRequestAsync(IFeatureCollection context)
    {
        KestrelConnection connection = context.GetRequiredFeature<KestrelConnection>();
        IHttpRequestFeature sent = context.GetRequiredFeature<IHttpRequestFeature>();
        HttpRequest request = Read(sent);
        using var late = new CancellationTokenSource(site.AnswerTime, time);
        await using CancellationTokenRegistration abort = late.Token.Register(() =>
        {
            logger.AnswerTooLate(request.Method, request.Path, site.AnswerTime.TotalSeconds);
            connection.Abort();
        });
        using var body = new RequestBody(sent.Body, sent.Headers.ContentLength, connection, places, time, logger, late.Token);
        // A client that expects 100 (Continue) may never send a body that was not asked for, and its next request would be taken for it.
        var reply = new KestrelReply(context, connection, challenge, () => connections.IsCrowded || (request.HasBody && !body.IsRead));
        try
        {
            await (Refusal(request) is { } refusal ? refusal.SendAsync(reply) : site.Answer(request, body, reply));
        }
        catch (Exception e) when (e is not (IOException or OperationCanceledException))
        {
            logger.WebFailed(e);
            throw;
        }
        finally
        {
            connection.SetInUse(false);
        }
    }

    private HttpRefusal? Refusal(HttpRequest request) =>
        HttpRefusal.Of(request, site.Methods)
        ?? (address.Logins is null && ForeignRequests.Refusal(request, url, address) is { } reason ? new HttpRefusal(403, reason) : null);

    private static HttpRequest Read(IHttpRequestFeature sent)
    {
        List<KeyValuePair<string, string>> headers = [];
        bool isInChunks = sent.Headers.ContainsKey("Transfer-Encoding");
        foreach ((string name, StringValues values) in sent.Headers)
        {
            // Kestrel accepts a length beside chunks, and renames its header.
            bool isRenamed = isInChunks && name.Equals("X-Content-Length", StringComparison.OrdinalIgnoreCase);
            foreach (string? value in values)
                headers.Add(new(isRenamed ? "Content-Length" : name, value ?? ""));
        }

        return new HttpRequest(sent.Method, sent.RawTarget, sent.Protocol, headers);
    }
}
