using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Moldau.Security.Tls;

/// <summary>Reads certificates and private keys from PEM text.</summary>
internal static class PemStore
{
    private const string Certificate = "CERTIFICATE",
        TrustedCertificate = "TRUSTED CERTIFICATE",
        PrivateKey = "PRIVATE KEY";

    /// <summary>Returns the certificates of a text.</summary>
    /// <exception cref="TlsStoreException">There is none, or one is damaged.</exception>
    public static X509Certificate2Collection Certificates(string text)
    {
        X509Certificate2Collection certificates = [];
        foreach (PemBlock block in PemBlock.Parse(text))
        {
            if (block.Label == TrustedCertificate)
                throw new TlsStoreException(
                    "TRUSTED CERTIFICATE is a format of OpenSSL only; convert it with: openssl x509 -in OLD.pem -out NEW.pem"
                );
            if (block.Label == Certificate)
                certificates.Add(Load(block.Bytes));
        }

        return certificates.Count > 0 ? certificates : throw new TlsStoreException("there is no certificate (BEGIN CERTIFICATE)");
    }

    /// <summary>Returns the private key of a text with its certificate.</summary>
    /// <param name="certificates">The text with the certificates.</param>
    /// <param name="key">The text with the private key, which may be the same.</param>
    /// <param name="password">The password of an encrypted key.</param>
    /// <exception cref="TlsStoreException">A part is missing or damaged, or the parts do not belong together.</exception>
    public static KeyEntry Key(string certificates, string key, string? password)
    {
        PemBlock[] keys = [.. PemBlock.Parse(key).Where(static block => block.Label.EndsWith(PrivateKey, StringComparison.Ordinal))];
        if (keys.Length != 1)
            throw new TlsStoreException(
                keys.Length == 0 ? "there is no private key (BEGIN PRIVATE KEY)" : $"there are {keys.Length} private keys; one is expected"
            );
        if (keys[0].Label == "ENCRYPTED PRIVATE KEY" && password is null)
            throw new TlsStoreException("the private key is encrypted; set ssl.key.password");
        return KeyEntry.Match([.. Certificates(certificates)], empty => Import(empty, keys[0], password));
    }

    /// <summary>Returns a certificate in DER form.</summary>
    public static X509Certificate2 Load(ReadOnlySpan<byte> certificate)
    {
        try
        {
            return X509CertificateLoader.LoadCertificate(certificate);
        }
        catch (CryptographicException e)
        {
            throw new TlsStoreException("a certificate is damaged", e);
        }
    }

    private static void Import(AsymmetricAlgorithm empty, PemBlock key, string? password)
    {
        switch (key.Label)
        {
            case PrivateKey:
                empty.ImportPkcs8PrivateKey(key.Bytes, out _);
                break;
            case "ENCRYPTED PRIVATE KEY":
                empty.ImportEncryptedPkcs8PrivateKey(password, key.Bytes, out _);
                break;
            case "RSA PRIVATE KEY" when empty is RSA rsa:
                rsa.ImportRSAPrivateKey(key.Bytes, out _);
                break;
            case "EC PRIVATE KEY" when empty is ECDsa curve:
                curve.ImportECPrivateKey(key.Bytes, out _);
                break;
            default:
                throw new CryptographicException($"{key.Label} is for another kind of certificate");
        }
    }
}
