using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Moldau.Client;
using Moldau.Client.Connections;
using Moldau.Client.Security;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Security.Tls;

namespace Moldau.Commands.Security;

/// <summary>Represents what a listener has shown.</summary>
/// <param name="Served">Its certificate; null if it was not reached.</param>
/// <param name="Failure">Why it was not reached, or has refused the certificate of the client; null otherwise.</param>
/// <param name="Brokers">The running brokers that it knows, if it tells.</param>
internal sealed record ProbeResult(X509Certificate2? Served, string? Failure, IReadOnlyList<int> Brokers)
{
    /// <summary>Gets the subjects of the CAs that it trusts for clients. A node on Windows or macOS does not tell.</summary>
    public IReadOnlyList<string> Authorities { get; init; } = [];
}

/// <summary>
/// Finds out which certificate a listener serves, and whether it accepts one. It uses only handshakes and requests that need no login or
/// ACL, so it works with every release, with Apache Kafka, and after certificates have expired.
/// </summary>
internal sealed class ListenerProbe(IScheduler scheduler)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    /// <summary>Connects to a listener.</summary>
    /// <param name="listener">The listener.</param>
    /// <param name="client">The certificate to present if the listener is for nodes.</param>
    /// <param name="expected">The certificate that the listener should serve, and may load between two connections.</param>
    public async Task<ProbeResult> RunAsync(SecuredListener listener, KeyEntry client, X509Certificate2 expected)
    {
        using var over = new CancellationTokenSource(Patience, scheduler.Time);
        X509Certificate2? served = null;
        try
        {
            string[] authorities = await HandshakeAsync(listener, client, found => served = found, over.Token);
            int[] brokers = listener.IsForNodes ? await AskAsync(listener, client, [served!, expected], over.Token) : [];
            return new ProbeResult(served, null, brokers) { Authorities = authorities };
        }
        catch (Exception e) when (e is SocketException or IOException or AuthenticationException or KafkaException)
        {
            return new ProbeResult(served, e.Message, []);
        }
        catch (OperationCanceledException)
        {
            return new ProbeResult(null, $"no answer within {Patience.TotalSeconds:0} s", []);
        }
    }

    // Any certificate is accepted: the caller compares it with the expected one, and nothing is sent. Returns the CAs that it names.
    private static async Task<string[]> HandshakeAsync(
        SecuredListener listener,
        KeyEntry client,
        Action<X509Certificate2> serves,
        CancellationToken cancellation
    )
    {
        using var socket = new TcpClient();
        await socket.ConnectAsync(listener.Address.Host, listener.Address.Port, cancellation);
        await using var tls = new SslStream(socket.GetStream());
        string[] authorities = [];
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = listener.Address.Host,
            // A resumed session has the certificate of the first one.
            AllowTlsResume = false,
            CertificateChainPolicy = new X509ChainPolicy
            {
                DisableCertificateDownloads = true,
                RevocationMode = X509RevocationMode.NoCheck,
            },
            // The first call precedes the handshake. With a certificate from that one, there would be no second call with the names.
            LocalCertificateSelectionCallback = (_, _, _, served, issuers) =>
            {
                authorities = issuers;
                return listener.IsForNodes && (served is not null || issuers.Length > 0) ? client.Certificate : null;
            },
            RemoteCertificateValidationCallback = (_, certificate, _, _) =>
            {
                if (certificate is not null)
                    serves(X509CertificateLoader.LoadCertificate(certificate.GetRawCertData()));
                return certificate is not null;
            },
        };
        await tls.AuthenticateAsClientAsync(options, cancellation);
        return authorities;
    }

    // With TLS 1.3 a client learns only from the first response that its certificate was accepted.
    private async Task<int[]> AskAsync(
        SecuredListener listener,
        KeyEntry client,
        X509Certificate2[] trusted,
        CancellationToken cancellation
    )
    {
        var tls = new TlsOptions
        {
            Certificate = client.Certificate,
            CertificateIssuers = client.Issuers,
            TrustedCertificates = [.. trusted],
            ChecksHostName = false,
        };
        ClientOptions options = ClientOptions.For($"{listener.Address}") with
        {
            ClientId = "moldau-security",
            Security = new ClientSecurity { Protocol = SecurityProtocol.Ssl, Tls = tls },
        };
        (string host, int port) = listener.Address;
        await using KafkaConnection connection = await KafkaConnection.OpenAsync(
            new SocketTransport(),
            scheduler,
            host,
            port,
            options,
            cancellation
        );
        if (connection.Versions.Pick(ApiKey.Metadata) is null)
            return [];
        MetadataResponse metadata = await connection.SendAsync(new MetadataRequest { Topics = [] }, cancellation: cancellation);
        return [.. metadata.Brokers.Select(static broker => broker.NodeId)];
    }
}
