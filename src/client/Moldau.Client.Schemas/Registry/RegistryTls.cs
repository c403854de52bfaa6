using System.Collections.Concurrent;
using Moldau.Client.Security;
using Moldau.Security.Tls;

namespace Moldau.Client.Schemas.Registry;

/// <summary>
/// Sends requests to a schema registry with certificates of its own, as the properties <c>schema.registry.ssl.…</c> name them. Thread-safe.
/// </summary>
internal sealed class RegistryTls : HttpMessageHandler
{
    private readonly TlsOptions options;
    private readonly TimeProvider time;
    private readonly ConcurrentDictionary<string, HttpMessageInvoker> hosts = new(StringComparer.Ordinal);
    private volatile Loaded current;

    /// <summary>Reads the certificates.</summary>
    /// <exception cref="FormatException">A file cannot be read.</exception>
    public RegistryTls(TlsOptions options, TimeProvider time)
    {
        (this.options, this.time) = (options, time);
        current = Load(StoreContents.Read(options.StoreProperty, options.ReadStore));
    }

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        string host = request.RequestUri!.IdnHost;
        try
        {
            return await hosts.GetOrAdd(host, Open).SendAsync(request, cancellationToken);
        }
        catch (HttpRequestException e) when (IsFailedHandshake(e))
        {
            // A handler verifies with the truststore and the time of its creation, and the registry may have a newer certificate. Nothing
            // was sent. The former handler may still be in use; its connections close when they are idle.
            ReadAgain();
            return await (hosts[host] = Open(host)).SendAsync(request, cancellationToken);
        }
    }

    protected override void Dispose(bool disposing)
    {
        foreach (HttpMessageInvoker host in hosts.Values)
            host.Dispose();
        base.Dispose(disposing);
    }

    private static bool IsFailedHandshake(HttpRequestException failure) =>
        (failure.InnerException as HttpRequestException ?? failure).HttpRequestError == HttpRequestError.SecureConnectionError;

    private Loaded Load(StoreContents contents) =>
        new(
            contents,
            new TlsClient(options.Complete(contents.Parse()), options.Protocols, options.CipherSuites, KafkaProperties.RegistryPrefix)
        );

    // A file that is being replaced does not hold up the other one. The next failure reads it again.
    private void ReadAgain() => _ = current.Contents.Reload(options.StoreProperty, options.ReadStore, contents => current = Load(contents));

    private HttpMessageInvoker Open(string host)
    {
        var handler = new DirectHttp();
        handler.Secure(current.Client, host, options.ChecksHostName, time.GetUtcNow());
        return new HttpMessageInvoker(handler);
    }

    private sealed record Loaded(StoreContents Contents, TlsClient Client);
}
