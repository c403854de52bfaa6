using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Moldau.Commands.Security;

/// <summary>An authority that issues the certificates of a cluster.</summary>
internal sealed class CertificateIssuer : IDisposable
{
    private static readonly TimeSpan AuthorityLife = TimeSpan.FromDays(3650),
        NodeLife = TimeSpan.FromDays(825);

    private const string ServerAuthentication = "1.3.6.1.5.5.7.3.1",
        ClientAuthentication = "1.3.6.1.5.5.7.3.2";

    // Clocks of machines differ.
    private static readonly TimeSpan Earlier = TimeSpan.FromDays(1);

    private readonly DateTimeOffset now;
    private readonly ECDsa key;
    private readonly X509Certificate2 certificate;

    private CertificateIssuer(X509Certificate2 certificate, ECDsa key, DateTimeOffset now) =>
        (this.certificate, this.key, this.now) = (certificate, key, now);

    /// <summary>Creates an authority with a certificate and key of its own.</summary>
    /// <param name="name">The name of the authority.</param>
    /// <param name="now">The present time.</param>
    public static CertificateIssuer Create(string name, DateTimeOffset now)
    {
        ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        CertificateRequest request = RequestFor(name, key);
        request.CertificateExtensions.Add(
            new X509BasicConstraintsExtension(
                certificateAuthority: true,
                hasPathLengthConstraint: true,
                pathLengthConstraint: 0,
                critical: true
            )
        );
        request.CertificateExtensions.Add(
            new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, critical: true)
        );
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        return new CertificateIssuer(request.CreateSelfSigned(now - Earlier, now + AuthorityLife), key, now);
    }

    /// <summary>Reads an authority that <see cref="Create"/> has created, from its certificate and private key as PEM.</summary>
    /// <exception cref="CryptographicException">They are damaged, or do not belong together.</exception>
    public static CertificateIssuer Load(string certificate, string key, DateTimeOffset now)
    {
        X509Certificate2 loaded = X509Certificate2.CreateFromPem(certificate, key);
        return new CertificateIssuer(
            loaded,
            loaded.GetECDsaPrivateKey() ?? throw new CryptographicException("the CA's key is not an elliptic curve key"),
            now
        );
    }

    /// <summary>Gets the certificate of the authority as PEM.</summary>
    public string Certificate => certificate.ExportCertificatePem() + "\n";

    /// <summary>Gets the private key of the authority as PEM.</summary>
    public string Key => key.ExportPkcs8PrivateKeyPem() + "\n";

    /// <summary>Returns a certificate and its private key as PEM, for a node that is both server and client.</summary>
    /// <param name="name">The common name.</param>
    /// <param name="host">The host name or address that others use.</param>
    public string Issue(string name, string host)
    {
        using var own = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        CertificateRequest request = RequestFor(name, own);
        var names = new SubjectAlternativeNameBuilder();
        if (IPAddress.TryParse(host, out IPAddress? address))
            names.AddIpAddress(address);
        else
            names.AddDnsName(host);
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(
            new X509BasicConstraintsExtension(
                certificateAuthority: false,
                hasPathLengthConstraint: false,
                pathLengthConstraint: 0,
                critical: true
            )
        );
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true));
        request.CertificateExtensions.Add(
            new X509EnhancedKeyUsageExtension([new Oid(ServerAuthentication), new Oid(ClientAuthentication)], critical: false)
        );
        request.CertificateExtensions.Add(
            X509AuthorityKeyIdentifierExtension.CreateFromCertificate(
                certificate,
                includeKeyIdentifier: true,
                includeIssuerAndSerial: false
            )
        );
        DateTimeOffset until = now + NodeLife,
            last = certificate.NotAfter;
        using X509Certificate2 issued = request.Create(
            certificate,
            now - Earlier,
            until < last ? until : last,
            RandomNumberGenerator.GetBytes(16)
        );
        return $"{issued.ExportCertificatePem()}\n{own.ExportPkcs8PrivateKeyPem()}\n";
    }

    public void Dispose()
    {
        certificate.Dispose();
        key.Dispose();
    }

    private static CertificateRequest RequestFor(string name, ECDsa key)
    {
        var subject = new X500DistinguishedNameBuilder();
        subject.AddCommonName(name);
        return new CertificateRequest(subject.Build(), key, HashAlgorithmName.SHA256);
    }
}
