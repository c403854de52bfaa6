using System.Collections.Concurrent;
using Moldau.Client.Security;
using Moldau.Security.Tls;

namespace Moldau.Registries;

/// <summary>
/// Sends requests to a schema registry with certificates of its own, as the properties <c>schema.registry.ssl.…</c> name them. Thread-safe.
/// </summary>
internal sealed class RegistryTls : HttpMessageHandler
{
    private readonly Func<string, string?> get;
    private readonly TlsOptions options;
    private readonly TimeProvider time;
    private readonly ConcurrentDictionary<string, HttpMessageInvoker> hosts = new(StringComparer.Ordinal);
    private volatile Loaded current;

    /// <summary>Reads the certificates.</summary>
    /// <param name="get">Returns the value of a property with Kafka's name, such as <c>ssl.truststore.location</c>; null if it is missing.</param>
    /// <param name="time">The clock.</param>
    /// <exception cref="FormatException">A property is invalid, or a file cannot be read.</exception>
    public RegistryTls(Func<string, string?> get, TimeProvider time)
    {
        (this.get, this.time) = (get, time);
        options = ClientSecurity.FromProperties(get).Tls;
        current = Load(StoreContents.Read(get, File.ReadAllBytes));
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
        new(contents, new TlsClient(contents.Parse(), options.Protocols, options.CipherSuites, "schema.registry."));

    // A file that is being replaced does not hold up the other one. The next failure reads it again.
    private void ReadAgain() => _ = current.Contents.Reload(get, File.ReadAllBytes, contents => current = Load(contents));

    private HttpMessageInvoker Open(string host)
    {
        var handler = new DirectHttp();
        handler.Secure(current.Client, host, options.ChecksHostName, time.GetUtcNow());
        return new HttpMessageInvoker(handler);
    }

    private sealed record Loaded(StoreContents Contents, TlsClient Client);
}
