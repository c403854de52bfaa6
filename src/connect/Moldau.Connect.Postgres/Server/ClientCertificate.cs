using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Moldau.Connect.Postgres;

/// <summary>Loads the client's certificate and key from PEM, DER or PKCS #12 files. The format is recognized by the content.</summary>
internal static class ClientCertificate
{
    private const string CertificateKey = "database.sslcert";
    private const string KeyKey = "database.sslkey";

    // DER does not say which of these it holds.
    private static readonly string[] KeyLabels = ["PRIVATE KEY", "RSA PRIVATE KEY", "EC PRIVATE KEY", "ENCRYPTED PRIVATE KEY"];

    /// <summary>Returns the certificate with its chain, or null if the configuration has none.</summary>
    /// <exception cref="ConfigException">A file cannot be read, or the two do not belong together.</exception>
    public static SslStreamCertificateContext? Load(ConnectionSettings settings, IConnectorContext context)
    {
        string key = settings.KeyFile is null ? CertificateKey : KeyKey;
        if ((settings.KeyFile ?? settings.CertificateFile) is not { } keyFile)
            return null;
        try
        {
            byte[] secret = Read(key, keyFile, context);
            X509Certificate2Collection chain = IsPkcs12(secret)
                ? X509CertificateLoader.LoadPkcs12Collection(secret, settings.KeyPassword)
                : Combine(secret, settings, context);
            X509Certificate2 own = chain.FirstOrDefault(static each => each.HasPrivateKey)
                ?? throw new ConfigException(key, $"{keyFile} has no private key");
            return SslStreamCertificateContext.Create(own, chain, offline: true);
        }
        catch (CryptographicException invalid)
        {
            throw new ConfigException(key, $"{keyFile} cannot be loaded. Is database.sslpassword right? {invalid.Message}");
        }
    }

    private static X509Certificate2Collection Combine(byte[] secret, ConnectionSettings settings, IConnectorContext context)
    {
        string file = settings.CertificateFile
            ?? throw new ConfigException(CertificateKey, $"needs a value, because {KeyKey} has only a key");
        byte[] content = Read(CertificateKey, file, context);
        string certificates = IsPem(content) ? Encoding.ASCII.GetString(content) : PemEncoding.WriteString("CERTIFICATE", content);
        IEnumerable<string> keys = IsPem(secret)
            ? [Encoding.ASCII.GetString(secret)]
            : KeyLabels.Select(label => PemEncoding.WriteString(label, secret));
        X509Certificate2Collection chain = [];
        chain.ImportFromPem(certificates);
        using X509Certificate2 own = keys.Select(key => TryCombine(certificates, key, settings.KeyPassword))
            .FirstOrDefault(static c => c is not null)
            ?? throw new CryptographicException($"It must hold the key of the certificate in {file}, as PEM, DER or PKCS #12.");
        // Windows cannot use a key for TLS that exists only in memory.
        chain[0] = X509CertificateLoader.LoadPkcs12(own.Export(X509ContentType.Pkcs12), password: null);
        return chain;
    }

    private static X509Certificate2? TryCombine(string certificate, string key, string? password)
    {
        try
        {
            return key.Contains("ENCRYPTED PRIVATE KEY", StringComparison.Ordinal)
                ? X509Certificate2.CreateFromEncryptedPem(certificate, key, password)
                : X509Certificate2.CreateFromPem(certificate, key);
        }
        catch (Exception invalid) when (invalid is CryptographicException or ArgumentException)
        {
            return null;
        }
    }

    private static bool IsPem(byte[] content) => content.AsSpan().IndexOf("-----BEGIN "u8) >= 0;

    private static bool IsPkcs12(byte[] content)
    {
        try
        {
            return content.Length > 0 && X509Certificate2.GetCertContentType(content) == X509ContentType.Pkcs12;
        }
        catch (CryptographicException)
        {
            return false;
        }
    }

    private static byte[] Read(string key, string path, IConnectorContext context)
    {
        try
        {
            return File.ReadAllBytes(context.AllowedPath(path));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new ConfigException(key, failure.Message);
        }
    }
}
