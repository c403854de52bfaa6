using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Moldau.Fixtures.Certificates;

/// <summary>
/// An authority that issues certificates for tests, as an operator would with openssl. Its keys are elliptic curves, because those are
/// created at once.
/// </summary>
public sealed class TestAuthority
{
    /// <summary>The purpose of certificates for servers.</summary>
    public const string ServerAuthentication = "1.3.6.1.5.5.7.3.1";

    private static readonly DateTimeOffset From = new(2020, 1, 1, 0, 0, 0, TimeSpan.Zero),
        Until = new(2049, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private int serial;

    /// <summary>Creates an authority, which signs its own certificate unless it has an issuer.</summary>
    public TestAuthority(string name = "CN=Test CA", TestAuthority? issuer = null)
    {
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(name, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, true));
        Certificate = issuer is null
            ? request.CreateSelfSigned(From, Until)
            : request.Create(issuer.Certificate, From, Until, issuer.NextSerial()).CopyWithPrivateKey(key);
    }

    /// <summary>The certificate with its private key.</summary>
    public X509Certificate2 Certificate { get; }

    /// <summary>The certificate as PEM text, for truststores.</summary>
    public string Pem => Certificate.ExportCertificatePem();

    /// <summary>Issues a certificate with its private key.</summary>
    /// <param name="subject">The distinguished name.</param>
    /// <param name="hosts">The names and addresses of the server.</param>
    /// <param name="until">When it expires.</param>
    /// <param name="from">When its validity begins.</param>
    /// <param name="usage">The only purpose, as an object identifier; null: any.</param>
    public X509Certificate2 Issue(
        string subject,
        string[]? hosts = null,
        DateTimeOffset? until = null,
        DateTimeOffset? from = null,
        string? usage = null
    ) => Issue(new X500DistinguishedName(subject), hosts, until, from, usage);

    /// <summary>Issues a certificate for a name that other software has encoded.</summary>
    public X509Certificate2 Issue(
        X500DistinguishedName subject,
        string[]? hosts = null,
        DateTimeOffset? until = null,
        DateTimeOffset? from = null,
        string? usage = null
    )
    {
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        if (hosts is not null)
        {
            var names = new SubjectAlternativeNameBuilder();
            foreach (string host in hosts)
            {
                if (IPAddress.TryParse(host, out IPAddress? address))
                    names.AddIpAddress(address);
                else
                    names.AddDnsName(host);
            }

            request.CertificateExtensions.Add(names.Build());
        }

        if (usage is not null)
            request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid(usage)], critical: false));
        using X509Certificate2 issued = request.Create(Certificate, from ?? From, until ?? Until.AddYears(-1), NextSerial());
        return issued.CopyWithPrivateKey(key);
    }

    /// <summary>Returns a certificate and its private key as PEM text.</summary>
    public static string KeyStorePem(X509Certificate2 certificate) =>
        certificate.ExportCertificatePem() + "\n" + KeyPem(certificate) + "\n";

    /// <summary>Returns the private key of a certificate as PEM text.</summary>
    public static string KeyPem(X509Certificate2 certificate)
    {
        using ECDsa key = certificate.GetECDsaPrivateKey()!;
        return key.ExportPkcs8PrivateKeyPem();
    }

    private byte[] NextSerial() => [1, (byte)(++serial / 256), (byte)serial];
}
