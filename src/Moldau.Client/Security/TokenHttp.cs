using Moldau.Protocol;
using Moldau.Security.Sasl.Jaas;
using Moldau.Security.Tls;

namespace Moldau.Client.Security;

/// <summary>
/// Sends a request to a token endpoint. As in Kafka, the <c>ssl.…</c> options of the login module apply to it, and not those of the
/// connections to brokers. Tokens live for minutes or longer, so that no connection is kept. Blocking.
/// </summary>
internal sealed class TokenHttp : IDisposable
{
    private readonly HttpClient client;
    private CertificateProblem? problem;

    /// <summary>Reads the certificates.</summary>
    /// <exception cref="KafkaException">The options are invalid, or a file cannot be read.</exception>
    public TokenHttp(JaasEntry? login, TokenLoginOptions options, Uri endpoint, DateTimeOffset now)
    {
        var handler = new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            ConnectTimeout = options.ConnectTimeout ?? Timeout.InfiniteTimeSpan,
        };
        client = new HttpClient(handler)
        {
            Timeout = (options.ConnectTimeout ?? TimeSpan.Zero) + (options.ReadTimeout ?? Limits.TokenRequestTime),
            MaxResponseContentBufferSize = Limits.TokenResponseBytes,
        };
        if (endpoint.Scheme != Uri.UriSchemeHttps || login is null)
            return;
        try
        {
            TlsOptions tls = new TlsOptions().With(login.Option);
            var secured = new TlsClient(StoreContents.Read(tls.StoreProperty, File.ReadAllBytes).Parse(), tls.Protocols, tls.CipherSuites);
            handler.SslOptions = secured.OptionsFor(endpoint.IdnHost, tls.ChecksHostName, now, found => problem = found);
        }
        catch (FormatException e)
        {
            client.Dispose();
            throw new KafkaException(ErrorCode.InvalidConfig, $"{e.Message} (in the login module of sasl.jaas.config)", e);
        }
    }

    /// <summary>Sends the request.</summary>
    /// <exception cref="HttpRequestException">There is no answer.</exception>
    public HttpResponseMessage Send(HttpRequestMessage request)
    {
        try
        {
            return client.Send(request);
        }
        catch (HttpRequestException e) when (problem is not null)
        {
            throw new HttpRequestException(problem.Reason, e);
        }
    }

    public void Dispose() => client.Dispose();
}
