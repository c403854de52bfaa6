using System.Collections.Concurrent;
using Moldau.Client.Security;
using Moldau.Security.Tls;

namespace Moldau.Registries;

/// <summary>
/// Sends requests to a schema registry with certificates of its own, as the properties <c>schema.registry.ssl.…</c> name them. Thread-safe.
/// </summary>
internal sealed class RegistryTls : HttpMessageHandler
{
    private readonly TlsClient client;
    private readonly bool checksHostName;
    private readonly TimeProvider time;
    private readonly ConcurrentDictionary<string, HttpMessageInvoker> hosts = new(StringComparer.Ordinal);

    /// <summary>Reads the certificates.</summary>
    /// <param name="get">Returns the value of a property with Kafka's name, such as <c>ssl.truststore.location</c>; null if it is missing.</param>
    /// <param name="time">The clock.</param>
    /// <exception cref="FormatException">A property is invalid, or a file cannot be read.</exception>
    public RegistryTls(Func<string, string?> get, TimeProvider time)
    {
        this.time = time;
        TlsOptions options = ClientSecurity.FromProperties(get).Tls;
        checksHostName = options.ChecksHostName;
        client = new TlsClient(
            StoreContents.Read(get, File.ReadAllBytes).Parse(),
            options.Protocols,
            options.CipherSuites,
            "schema.registry."
        );
    }

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
        hosts.GetOrAdd(request.RequestUri!.IdnHost, Open).SendAsync(request, cancellationToken);

    protected override void Dispose(bool disposing)
    {
        foreach (HttpMessageInvoker host in hosts.Values)
            host.Dispose();
        base.Dispose(disposing);
    }

    private HttpMessageInvoker Open(string host)
    {
        var handler = new DirectHttp();
        handler.Secure(client, host, checksHostName, time.GetUtcNow());
        return new HttpMessageInvoker(handler);
    }
}
