using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace Moldau.Security.Tls;

/// <summary>Represents the certificates and rules with which a client checks servers and proves who it is. Thread-safe.</summary>
/// <param name="stores">The trusted certificates, and the client's own.</param>
/// <param name="protocols">The accepted versions of TLS, as in <c>ssl.enabled.protocols</c>.</param>
/// <param name="cipherSuites">The offered cipher suites; empty: those of the system.</param>
/// <param name="prefix">What stands before <c>ssl.truststore.location</c> in the configuration of the client.</param>
public sealed class TlsClient(
    CertificateStores stores,
    IReadOnlyList<string> protocols,
    IReadOnlyList<string> cipherSuites,
    string prefix = ""
)
{
    private readonly CertificateTrust trust = new(stores.Trusted, prefix);
    private readonly SslStreamCertificateContext? certificate = stores.Key is { } key
        ? SslStreamCertificateContext.Create(key.Certificate, key.Issuers, offline: true)
        : null;
    private readonly CipherSuitesPolicy? suites = TlsVersions.ParseCipherSuites(cipherSuites);
    private readonly SslProtocols versions = TlsVersions.Parse(protocols);

    /// <summary>Gets whether the client has a certificate.</summary>
    public bool HasCertificate => certificate is not null;

    /// <summary>Gets the certificate of the client; null if it has none.</summary>
    public X509Certificate2? Certificate => certificate?.TargetCertificate;

    /// <summary>Returns the options of a handshake.</summary>
    /// <param name="host">The name under which the server is reached.</param>
    /// <param name="checksHostName">Whether the certificate must be valid for that name.</param>
    /// <param name="now">The time.</param>
    /// <param name="report">Receives what is wrong with the server's certificate, before the handshake fails.</param>
    public SslClientAuthenticationOptions OptionsFor(
        string host,
        bool checksHostName,
        DateTimeOffset now,
        Action<CertificateProblem> report
    ) =>
        new()
        {
            TargetHost = host,
            EnabledSslProtocols = versions,
            CipherSuitesPolicy = suites,
            ClientCertificateContext = certificate,
            CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
            CertificateChainPolicy = trust.PolicyAt(now),
            RemoteCertificateValidationCallback = (_, presented, chain, errors) =>
            {
                CertificateProblem? problem = trust.FindProblem(
                    presented as X509Certificate2,
                    chain,
                    errors,
                    checksHostName ? host : null,
                    now
                );
                if (problem is not null)
                    report(problem);
                return problem is null;
            },
        };
}
