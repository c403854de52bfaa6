using System.Security.Cryptography.X509Certificates;
using Moldau.Security.Tls;

namespace Moldau.Client.Security;

/// <summary>
/// Represents how a client uses TLS. Certificates and keys come from files, or are given as PEM text or as objects. Files are PEM, PKCS #12 or
/// JKS, which is recognized by their content, and are read again when they have changed. Without a truststore the client trusts
/// the certificate authorities of the system.
/// </summary>
public sealed record TlsOptions
{
    /// <summary>Gets the file with the certificates of trusted authorities (<c>ssl.truststore.location</c>).</summary>
    public string? TrustStoreLocation { get; init; }

    /// <summary>Gets the password of the truststore (<c>ssl.truststore.password</c>).</summary>
    public string? TrustStorePassword { get; init; }

    /// <summary>Gets the certificates of trusted authorities as PEM text, instead of a file (<c>ssl.truststore.certificates</c>).</summary>
    public string? TrustStoreCertificates { get; init; }

    /// <summary>Gets the file with the client's certificate chain and private key (<c>ssl.keystore.location</c>).</summary>
    public string? KeyStoreLocation { get; init; }

    /// <summary>Gets the password of the keystore (<c>ssl.keystore.password</c>).</summary>
    public string? KeyStorePassword { get; init; }

    /// <summary>Gets the password of the private key (<c>ssl.key.password</c>). Null: <see cref="KeyStorePassword"/>.</summary>
    public string? KeyPassword { get; init; }

    /// <summary>Gets the client's certificate chain as PEM text, instead of a file (<c>ssl.keystore.certificate.chain</c>).</summary>
    public string? KeyStoreCertificateChain { get; init; }

    /// <summary>Gets the client's private key (PKCS #8) as PEM text, instead of a file (<c>ssl.keystore.key</c>).</summary>
    public string? KeyStoreKey { get; init; }

    /// <summary>
    /// Gets the client's certificate with its private key, instead of a file or text. The client does not dispose it. Default: none.
    /// </summary>
    public X509Certificate2? Certificate { get; init; }

    /// <summary>
    /// Gets the intermediate authorities between <see cref="Certificate"/> and an authority that the brokers trust. They are sent with the
    /// certificate. Default: none.
    /// </summary>
    public X509Certificate2Collection? CertificateIssuers { get; init; }

    /// <summary>Gets the certificates of trusted authorities, instead of a file or text. Default: none.</summary>
    public X509Certificate2Collection? TrustedCertificates { get; init; }

    /// <summary>
    /// Gets whether the broker's certificate must be valid for the host name that the client connects to
    /// (<c>ssl.endpoint.identification.algorithm</c>). Default true.
    /// </summary>
    public bool ChecksHostName { get; init; } = true;

    /// <summary>Gets the versions of TLS that the client accepts (<c>ssl.enabled.protocols</c>). Default TLSv1.2 and TLSv1.3.</summary>
    public IReadOnlyList<string> Protocols { get; init; } = TlsVersions.Default;

    /// <summary>
    /// Gets the cipher suites that the client offers, with their IANA names (<c>ssl.cipher.suites</c>). Empty: those of the system.
    /// </summary>
    public IReadOnlyList<string> CipherSuites { get; init; } = [];

    /// <summary>Gets the PEM file with the private key, if <see cref="KeyStoreLocation"/> has only the chain (<c>ssl.key.location</c>).</summary>
    internal string? KeyLocation { get; init; }

    /// <summary>Gets the function that returns the content of a keystore or truststore; null to read the file.</summary>
    internal Func<string, byte[]>? ReadFile { get; init; }

    /// <summary>Returns the locations of the stores. Passwords and keys are secrets.</summary>
    public override string ToString() =>
        $"truststore {TrustStoreLocation ?? "(none)"}, keystore {KeyStoreLocation ?? Certificate?.Subject ?? "(none)"}";

    /// <summary>
    /// Returns options in which Kafka's properties replace values. A store replaces the former one, in whatever form it was given.
    /// </summary>
    /// <param name="get">Returns the value of a property; null if the property is missing.</param>
    /// <exception cref="FormatException">A property has an invalid value.</exception>
    internal TlsOptions With(Func<string, string?> get)
    {
        string? Text(string key) => get(key) is { Length: > 0 } text ? text : null;
        string[]? Names(string key) => Text(key)?.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        TlsOptions trust = (Text("ssl.truststore.location") ?? Text("ssl.truststore.certificates")) is null ? this : new();
        TlsOptions own = (Text("ssl.keystore.location") ?? Text("ssl.keystore.certificate.chain")) is null ? this : new();
        return this with
        {
            TrustStoreLocation = Text("ssl.truststore.location") ?? trust.TrustStoreLocation,
            TrustStorePassword = Text("ssl.truststore.password") ?? trust.TrustStorePassword,
            TrustStoreCertificates = Text("ssl.truststore.certificates") ?? trust.TrustStoreCertificates,
            TrustedCertificates = trust.TrustedCertificates,
            KeyStoreLocation = Text("ssl.keystore.location") ?? own.KeyStoreLocation,
            KeyStorePassword = Text("ssl.keystore.password") ?? own.KeyStorePassword,
            KeyPassword = Text("ssl.key.password") ?? own.KeyPassword,
            KeyStoreCertificateChain = Text("ssl.keystore.certificate.chain") ?? own.KeyStoreCertificateChain,
            KeyStoreKey = Text("ssl.keystore.key") ?? own.KeyStoreKey,
            KeyLocation = own.KeyLocation,
            Certificate = own.Certificate,
            CertificateIssuers = own.CertificateIssuers,
            ChecksHostName = get("ssl.endpoint.identification.algorithm") is { } algorithm ? ReadsHttps(algorithm) : ChecksHostName,
            Protocols = ReadVersions(Names("ssl.enabled.protocols") ?? Protocols, Text("ssl.protocol")),
            CipherSuites = Names("ssl.cipher.suites") ?? CipherSuites,
        };
    }

    /// <summary>Returns the content of a keystore or truststore.</summary>
    internal byte[] ReadStore(string path)
    {
        Func<string, byte[]> read = ReadFile ?? File.ReadAllBytes;
        return path == KeyStoreLocation && KeyLocation is { } key && key != path ? [.. read(path), (byte)'\n', .. read(key)] : read(path);
    }

    /// <summary>Returns the value of Kafka's property for a store.</summary>
    internal string? StoreProperty(string name) =>
        name switch
        {
            "ssl.truststore.location" => TrustStoreLocation,
            "ssl.truststore.password" => TrustStorePassword,
            "ssl.truststore.certificates" => TrustStoreCertificates,
            "ssl.keystore.location" => KeyStoreLocation,
            "ssl.keystore.password" => KeyStorePassword,
            "ssl.key.password" => KeyPassword,
            "ssl.keystore.certificate.chain" => KeyStoreCertificateChain,
            "ssl.keystore.key" => KeyStoreKey,
            _ => null,
        };

    /// <summary>Returns stores with the certificates that were given as objects.</summary>
    /// <exception cref="TlsStoreException">A certificate is given twice, or has no private key.</exception>
    internal CertificateStores Complete(CertificateStores stores)
    {
        if (Certificate is not null && stores.Key is not null)
            throw new TlsStoreException($"{nameof(Certificate)} and a keystore (ssl.keystore.…) are both set; remove one of them");
        if (TrustedCertificates is not null && stores.Trusted is not null)
            throw new TlsStoreException(
                $"{nameof(TrustedCertificates)} and a truststore (ssl.truststore.…) are both set; remove one of them"
            );
        if (KeyLocation is not null && KeyStoreLocation is null)
            throw new TlsStoreException("ssl.key.location needs the file with the certificate: set ssl.certificate.location");
        if (TrustedCertificates is { Count: 0 })
            throw new TlsStoreException($"{nameof(TrustedCertificates)} is empty; without it, the CAs of the system are trusted");
        return new CertificateStores(
            Certificate is null ? stores.Key : KeyEntry.Of(Certificate, CertificateIssuers ?? []),
            TrustedCertificates ?? stores.Trusted
        );
    }

    private static IReadOnlyList<string> ReadVersions(IReadOnlyList<string>? enabled, string? highest)
    {
        try
        {
            return TlsVersions.UpTo(enabled, highest);
        }
        catch (TlsStoreException e)
        {
            // The message of an unknown name begins with its key.
            (string key, string reason) = e.Message.Split(": ", 2) is [var name, var rest]
                ? (name, rest)
                : ("ssl.protocol", "ssl.enabled.protocols has no version up to this one");
            throw new KafkaPropertyException(key, key == "ssl.protocol" ? highest! : string.Join(',', enabled!), reason);
        }
    }

    private static bool ReadsHttps(string algorithm)
    {
        if (algorithm.Trim() is not { Length: > 0 } name || name.Spells("none"))
            return false;
        if (name.Spells("https"))
            return true;
        throw new KafkaPropertyException(
            "ssl.endpoint.identification.algorithm",
            name,
            "expected https, or nothing to accept a certificate for any host"
        );
    }
}
