using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Moldau.Security.Tls;

/// <summary>Represents a certificate with its private key.</summary>
/// <param name="Certificate">The certificate, which has the private key.</param>
/// <param name="Issuers">The certificates of its issuers, which are sent to the peer.</param>
public sealed record KeyEntry(X509Certificate2 Certificate, X509Certificate2Collection Issuers)
{
    private const string Rsa = "1.2.840.113549.1.1.1",
        RsaPss = "1.2.840.113549.1.1.10",
        EllipticCurve = "1.2.840.10045.2.1";

    /// <summary>Returns an entry for a certificate of the application.</summary>
    /// <exception cref="TlsStoreException">The certificate has no private key.</exception>
    public static KeyEntry Of(X509Certificate2 certificate, X509Certificate2Collection issuers)
    {
        if (!certificate.HasPrivateKey)
            throw new TlsStoreException(
                $"the certificate {certificate.Subject} has no private key; add it with CopyWithPrivateKey, or load both with CreateFromPem"
            );
        try
        {
            return new KeyEntry(Usable(certificate), issuers);
        }
        catch (CryptographicException)
        {
            // Keys that cannot be exported are in a store of the system, from which TLS can use them.
            return new KeyEntry(certificate, issuers);
        }
    }

    /// <summary>Finds the certificate that belongs to a private key; the others are its issuers. People put them in any order.</summary>
    /// <param name="chain">The certificates.</param>
    /// <param name="import">Imports the private key into an empty one of the right algorithm.</param>
    /// <exception cref="TlsStoreException">The key cannot be imported, or belongs to none of the certificates.</exception>
    internal static KeyEntry Match(IReadOnlyList<X509Certificate2> chain, Action<AsymmetricAlgorithm> import)
    {
        Exception? failure = null;
        foreach (X509Certificate2 certificate in chain)
        {
            try
            {
                X509Certificate2 leaf = WithKey(certificate, import);
                return new KeyEntry(leaf, [.. chain.Where(other => other != certificate)]);
            }
            catch (Exception e) when (e is CryptographicException or ArgumentException)
            {
                failure ??= e;
            }
        }

        throw new TlsStoreException(
            "the private key belongs to none of the certificates, or its password (ssl.key.password) is wrong",
            failure
        );
    }

    /// <summary>
    /// Returns the entry to use when a store has several. In this order, it prefers a certificate that is not a CA's, whose extended key
    /// usage allows the role, that has host names if it is for a server, and that is valid for longest.
    /// </summary>
    internal static KeyEntry? Choose(IEnumerable<KeyEntry> entries, bool isServer) =>
        entries.MaxBy(entry =>
            (
                !IsAuthority(entry.Certificate),
                Allows(entry.Certificate, isServer ? CertificateTrust.ServerAuthentication : CertificateTrust.ClientAuthentication),
                isServer && CertificateNames.Of(entry.Certificate).Count > 0,
                entry.Certificate.NotAfter
            )
        );

    private static bool Allows(X509Certificate2 certificate, string usage) =>
        certificate
            .Extensions.OfType<X509EnhancedKeyUsageExtension>()
            .All(usages => usages.EnhancedKeyUsages.Cast<Oid>().Any(each => each.Value == usage));

    private static bool IsAuthority(X509Certificate2 certificate) =>
        certificate.Extensions.OfType<X509BasicConstraintsExtension>().Any(static constraints => constraints.CertificateAuthority);

    private static X509Certificate2 WithKey(X509Certificate2 certificate, Action<AsymmetricAlgorithm> import)
    {
        switch (certificate.PublicKey.Oid.Value)
        {
            case Rsa or RsaPss:
                using (var key = RSA.Create())
                {
                    import(key);
                    return Usable(certificate.CopyWithPrivateKey(key));
                }

            case EllipticCurve:
                using (var key = ECDsa.Create())
                {
                    import(key);
                    return Usable(certificate.CopyWithPrivateKey(key));
                }

            default:
                throw new TlsStoreException(
                    $"the certificate {certificate.Subject} has a key of the type {certificate.PublicKey.Oid.FriendlyName}; use RSA or an elliptic curve"
                );
        }
    }

    // TLS on Windows cannot use a key that exists in memory only.
    private static X509Certificate2 Usable(X509Certificate2 certificate) =>
        OperatingSystem.IsWindows() ? X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pkcs12), null) : certificate;
}
