using System.Security.Cryptography;
using System.Security.Cryptography.Pkcs;
using System.Security.Cryptography.X509Certificates;

namespace Moldau.Security.Tls;

/// <summary>
/// Finds the trusted entries of a PKCS #12 file (RFC 7292). Java marks them with an attribute that <see cref="X509CertificateLoader"/> does
/// not report; the other certificates of a file belong to the chains of its keys.
/// </summary>
internal static class Pkcs12TrustedEntries
{
    private const string TrustedKeyUsage = "2.16.840.1.113894.746875.1.1";

    /// <summary>Returns the certificates that are marked as trusted.</summary>
    /// <param name="file">The content of the file, whose integrity was checked.</param>
    /// <param name="password">The password of the file.</param>
    /// <exception cref="TlsStoreException">The file cannot be read.</exception>
    public static IReadOnlyList<X509Certificate2> Read(byte[] file, string? password)
    {
        try
        {
            return
            [
                .. Pkcs12Info
                    .Decode(file, out _, skipCopy: true)
                    .AuthenticatedSafe.SelectMany(contents => BagsOf(contents, password))
                    .OfType<Pkcs12CertBag>()
                    .Where(static bag => bag.IsX509Certificate && IsMarked(bag))
                    .Select(static bag => bag.GetCertificate()),
            ];
        }
        catch (Exception e) when (e is CryptographicException or InvalidOperationException)
        {
            throw new TlsStoreException(
                "the file is damaged, or encrypted in an unknown way; convert it with: keytool -importkeystore -deststoretype PKCS12",
                e
            );
        }
    }

    private static IEnumerable<Pkcs12SafeBag> BagsOf(Pkcs12SafeContents contents, string? password)
    {
        if (contents.ConfidentialityMode != Pkcs12ConfidentialityMode.Password)
            return contents.GetBags();
        try
        {
            contents.Decrypt(password ?? "");
        }
        catch (CryptographicException) when (string.IsNullOrEmpty(password))
        {
            // The legacy ciphers derive different keys from an empty password and from none. Windows writes the latter.
            contents.Decrypt((string?)null);
        }

        return contents.GetBags();
    }

    private static bool IsMarked(Pkcs12CertBag bag) =>
        bag.Attributes.Cast<CryptographicAttributeObject>().Any(static attribute => attribute.Oid.Value == TrustedKeyUsage);
}
