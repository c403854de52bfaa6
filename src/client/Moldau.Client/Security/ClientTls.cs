using System.Net.Security;
using System.Runtime.CompilerServices;
using Moldau.Runtime;
using Moldau.Runtime.Tls;
using Moldau.Security.Tls;

namespace Moldau.Client.Security;

/// <summary>
/// Encrypts the connections that are opened with the same <see cref="TlsOptions"/>. The stores are read for each connection, so that
/// replaced files are used, and parsed only when they have changed.
/// Thread-safe.
/// </summary>
internal sealed class ClientTls
{
    private static readonly ConditionalWeakTable<TlsOptions, ClientTls> Known = [];
    private static readonly BufferPool Buffers = new();

    private readonly TlsOptions options;
    private readonly Lock gate = new();
    private volatile Loaded? current;

    private ClientTls(TlsOptions options) => this.options = options;

    /// <summary>Returns the only instance for some options.</summary>
    public static ClientTls Of(TlsOptions options) => Known.GetValue(options, static options => new ClientTls(options));

    /// <summary>
    /// Runs the handshake on a connection, and returns the encrypted connection. Closes the connection if the handshake fails.
    /// </summary>
    /// <exception cref="KafkaException">The options are wrong, or one side refuses the other.</exception>
    public async Task<IConnection> SecureAsync(
        IConnection connection,
        string host,
        int port,
        IScheduler scheduler,
        CancellationToken cancellation
    )
    {
        var secured = new TlsConnection(connection, Buffers, scheduler.RunBlocking);
        CertificateProblem? problem = null;
        try
        {
            TlsStoreException? unusable = null;
            DateTimeOffset now = scheduler.Time.GetUtcNow();
            await scheduler.RunBlocking(() => unusable = Load(now));
            if (unusable is not null)
                throw new KafkaException(Protocol.ErrorCode.InvalidConfig, unusable.Message, unusable);
            SslClientAuthenticationOptions handshake = current!.Client.OptionsFor(host, options.ChecksHostName, now, found =>
            {
                problem = found;
                secured.Refuse((byte)found.Alert);
            });
            await secured.ConnectAsync(handshake, cancellation);
            return secured;
        }
        catch (Exception e)
        {
            // A refused server still receives the alert that tells the reason.
            if (e is TlsHandshakeException)
                await secured.DisposeAsync();
            else
                secured.Abort();
            cancellation.ThrowIfCancellationRequested();
            if (e is not TlsHandshakeException failed)
                throw;
            throw new KafkaConnectionException($"{host}:{port}: {problem?.Reason ?? Explain(failed)}", failed)
            {
                IsPermanent = failed.Failure != TlsFailure.ConnectionLost,
            };
        }
    }

    /// <summary>
    /// Returns why a broker has refused the connection, if an exception reports an alert. With TLS 1.3 it arrives after the handshake of
    /// the client.
    /// </summary>
    public string? ExplainAlert(Exception failure) =>
        TlsHandshakeException.AlertOf(failure) switch
        {
            null => null,
            "certificate required" or "bad certificate" or "handshake failure" when current?.Client.HasCertificate != true =>
                "the broker requires a certificate of the client (ssl.client.auth=required); set ssl.keystore.location, or TlsOptions.Certificate",
            "unknown ca" =>
                "the broker does not trust the certificate of this client; add the CA that issued it to the truststore of the broker",
            "certificate expired" =>
                "the broker refuses the certificate of this client as expired or not valid yet; renew it, or correct the clocks",
            "protocol version" => $"the broker does not support {string.Join(" or ", options.Protocols)} (ssl.enabled.protocols)",
            "handshake failure" =>
                "the broker supports none of the cipher suites of this client, or has no certificate (ssl.cipher.suites, ssl.keystore.location)",
            var alert => $"the broker has refused the TLS connection: {alert}",
        };

    private string Explain(TlsHandshakeException failed) =>
        failed.Failure switch
        {
            TlsFailure.NotTls =>
                "the server does not use TLS on this port; connect to another port, or set security.protocol=PLAINTEXT or SASL_PLAINTEXT",
            TlsFailure.ConnectionLost =>
                "the server closed the connection during the TLS handshake; if this port does not use TLS, set security.protocol=PLAINTEXT or SASL_PLAINTEXT",
            _ => ExplainAlert(failed) ?? $"the TLS handshake failed: {failed.Message}",
        };

    // Returns what is wrong. A store that has become unreadable, because it is being replaced, does not matter while the last one is known,
    // nor does a certificate that is not valid instead of one that is.
    private TlsStoreException? Load(DateTimeOffset now)
    {
        lock (gate)
        {
            Func<string, byte[]> readFile = options.ReadStore;
            try
            {
                if (current is { } last)
                    _ = last.Contents.Reload(options.StoreProperty, readFile, contents => current = Replacement(last, contents, now));
                else
                    current = Loaded.From(StoreContents.Read(options.StoreProperty, readFile), options);
                return null;
            }
            catch (TlsStoreException e)
            {
                return e;
            }
        }
    }

    private Loaded Replacement(Loaded last, StoreContents contents, DateTimeOffset now)
    {
        if (contents.IsSameAs(last.Contents))
            return last;
        Loaded next = Loaded.From(contents, options);
        return
            last.Client.Certificate is { } before
            && next.Client.Certificate is { } after
            && KeyChange.Objection(before, after, now) is { } objection
            ? throw new TlsStoreException(objection)
            : next;
    }

    private sealed record Loaded(StoreContents Contents, TlsClient Client)
    {
        public static Loaded From(StoreContents contents, TlsOptions options) =>
            new(contents, new TlsClient(options.Complete(contents.Parse()), options.Protocols, options.CipherSuites));
    }
}
