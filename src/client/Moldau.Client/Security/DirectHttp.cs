using Moldau.Security.Sasl.Jaas;
using Moldau.Security.Tls;

namespace Moldau.Client.Security;

/// <summary>
/// Sends the HTTP requests of clients and nodes: to token endpoints, issuers and registries. Follows no redirect, which could lead a
/// password to another host, and says why a certificate was refused.
/// </summary>
/// <param name="connectTimeout">How long connecting may take; null: as long as the request.</param>
/// <param name="keepsConnections">Whether a connection serves further requests.</param>
internal sealed class DirectHttp(TimeSpan? connectTimeout = null, bool keepsConnections = true)
    : DelegatingHandler(
        new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            ConnectTimeout = connectTimeout ?? Timeout.InfiniteTimeSpan,
            PooledConnectionLifetime = keepsConnections ? Timeout.InfiniteTimeSpan : TimeSpan.Zero,
        }
    )
{
    private volatile CertificateProblem? problem;

    /// <summary>Creates a client whose requests are bounded in time and size.</summary>
    /// <param name="handler">The handler: one of this class, unless the application brings its own.</param>
    /// <param name="timeout">How long a request may take.</param>
    /// <param name="responseBytesMax">The maximum size of a response.</param>
    /// <param name="ownsHandler">Whether the client disposes the handler.</param>
    public static HttpClient CreateClient(HttpMessageHandler handler, TimeSpan timeout, long responseBytesMax, bool ownsHandler = true) =>
        new(handler, ownsHandler) { Timeout = timeout, MaxResponseContentBufferSize = responseBytesMax };

    /// <summary>Returns the text at an address. Blocks.</summary>
    /// <param name="address">The address.</param>
    /// <param name="login">The login module whose <c>ssl.…</c> options apply; null for the certificates of the system.</param>
    /// <param name="now">The time at which certificates have to be valid.</param>
    /// <param name="timeout">How long the request may take.</param>
    /// <param name="bytesMax">The maximum size of the response.</param>
    public static string ReadText(Uri address, JaasEntry? login, DateTimeOffset now, TimeSpan timeout, long bytesMax)
    {
        using var handler = new DirectHttp();
        handler.Secure(login, address, now);
        using HttpClient http = CreateClient(handler, timeout, bytesMax);
        using var request = new HttpRequestMessage(HttpMethod.Get, address);
        using HttpResponseMessage response = http.Send(request);
        response.EnsureSuccessStatusCode();
        using var reader = new StreamReader(response.Content.ReadAsStream());
        return reader.ReadToEnd();
    }

    /// <summary>Uses other certificates than those of the system. Must precede the first request, and all must go to one host.</summary>
    public void Secure(TlsClient tls, string host, bool checksHostName, DateTimeOffset now) =>
        ((SocketsHttpHandler)InnerHandler!).SslOptions = tls.OptionsFor(host, checksHostName, now, found => problem = found);

    /// <summary>Uses the <c>ssl.…</c> options of a login module if an address has TLS, as Kafka does. Reads the certificates.</summary>
    /// <exception cref="FormatException">The options are invalid, or a file cannot be read.</exception>
    public void Secure(JaasEntry? login, Uri address, DateTimeOffset now)
    {
        if (address.Scheme != Uri.UriSchemeHttps || login is null)
            return;
        TlsOptions options = new TlsOptions().With(login.Option);
        var tls = new TlsClient(
            StoreContents.Read(options.StoreProperty, File.ReadAllBytes).Parse(),
            options.Protocols,
            options.CipherSuites
        );
        Secure(tls, address.IdnHost, options.ChecksHostName, now);
    }

    protected override HttpResponseMessage Send(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        try
        {
            return base.Send(request, cancellationToken);
        }
        catch (HttpRequestException e) when (problem is { } found)
        {
            throw new HttpRequestException(found.Reason, e);
        }
    }

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        try
        {
            return await base.SendAsync(request, cancellationToken);
        }
        catch (HttpRequestException e) when (problem is { } found)
        {
            throw new HttpRequestException(found.Reason, e);
        }
    }
}
