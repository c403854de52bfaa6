using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Moldau.Encodings;

namespace Moldau.Security.Tls;

/// <summary>
/// Represents the certificates of a server or client. The format of a file is recognized by its content: Java writes PKCS #12 under the
/// name JKS.
/// </summary>
/// <param name="Key">The own certificate with its private key, as a client presents it; null if there is none.</param>
/// <param name="Trusted">The certificates of trusted authorities; null if none are configured.</param>
public sealed record CertificateStores(KeyEntry? Key, X509Certificate2Collection? Trusted)
{
    /// <summary>Gets the certificate that a server presents. It differs from <see cref="Key"/> if each role has its own entry.</summary>
    public KeyEntry? ServerKey { get; init; } = Key;

    /// <summary>Reads the entries of a keystore, of which there is at least one.</summary>
    /// <param name="file">The content of the file.</param>
    /// <param name="password">The password of the file.</param>
    /// <param name="keyPassword">The password of the private key; null: <paramref name="password"/>.</param>
    /// <exception cref="TlsStoreException">The file cannot be used.</exception>
    internal static KeyEntry[] ReadKeys(byte[] file, string? password, string? keyPassword)
    {
        if (JavaKeyStore.Recognizes(file))
            return RequireKey([.. JavaKeyStore.Read(file, password, keyPassword ?? password ?? "").Keys]);
        if (IsBinary(file))
            return RequireKey([.. KeysOf(ReadPkcs12(file, password))]);
        string text = UnicodeText.Decode(file);
        return [PemStore.Key(text, text, keyPassword ?? password)];
    }

    /// <summary>
    /// Reads a truststore. As in Java, its trusted entries count, and the first certificate of each key: the issuers of a key only complete
    /// its chain.
    /// </summary>
    /// <param name="file">The content of the file.</param>
    /// <param name="password">The password of the file.</param>
    /// <exception cref="TlsStoreException">The file cannot be used.</exception>
    internal static X509Certificate2Collection ReadTrusted(byte[] file, string? password)
    {
        if (!JavaKeyStore.Recognizes(file) && !IsBinary(file))
            return PemStore.Certificates(UnicodeText.Decode(file));
        X509Certificate2Collection trusted = IsBinary(file)
            ? ReadTrustedPkcs12(file, password)
            : JavaKeyStore.Read(file, password, null).Trusted;
        return trusted.Count > 0
            ? trusted
            : throw new TlsStoreException("there is no trusted certificate; add one with: keytool -importcert");
    }

    private static bool IsBinary(byte[] file) => file is [0x30, >= 0x80, ..];

    private static X509Certificate2Collection ReadTrustedPkcs12(byte[] file, string? password)
    {
        X509Certificate2Collection all = ReadPkcs12(file, password);
        X509Certificate2Collection trusted =
        [
            .. Pkcs12TrustedEntries.Read(file, password),
            .. all.Where(static certificate => certificate.HasPrivateKey).Select(static leaf => PemStore.Load(leaf.RawData)),
        ];
        // OpenSSL marks no certificate as trusted. A file that has nothing else can only be meant as a truststore.
        return trusted.Count > 0 ? trusted : all;
    }

    private static X509Certificate2Collection ReadPkcs12(byte[] file, string? password)
    {
        try
        {
            // The limits protect against files of strangers. A truststore may have more certificates than they allow.
            return X509CertificateLoader.LoadPkcs12Collection(file, password, loaderLimits: Pkcs12LoaderLimits.DangerousNoLimits);
        }
        catch (CryptographicException e)
        {
            throw new TlsStoreException("the password is wrong, or the file is damaged", e);
        }
    }

    private static IEnumerable<KeyEntry> KeysOf(X509Certificate2Collection all) =>
        all.Where(static certificate => certificate.HasPrivateKey)
            .Select(leaf => new KeyEntry(leaf, [.. all.Where(static other => !other.HasPrivateKey)]));

    private static KeyEntry[] RequireKey(KeyEntry[] keys) =>
        keys.Length > 0
            ? keys
            : throw new TlsStoreException("there is no private key in the file; a keystore holds a certificate together with its key");
}
