using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Moldau.Load.Compare.Brokers;

/// <summary>A listener with TLS beside the plain one, in keys that both programs know. All nodes have the same self-signed certificate.</summary>
internal static class EncryptedListener
{
    private static readonly (string Certificate, string Key) Pem = CreateCertificate();

    /// <summary>Gets the certificate that clients have to trust.</summary>
    public static string Certificate => Pem.Certificate;

    /// <summary>Gets the configuration with which replication and the KRaft quorum use TLS too. It overrides <see cref="Settings"/>.</summary>
    public static IEnumerable<KeyValuePair<string, string>> BetweenNodes =>
        new Dictionary<string, string>
        {
            ["listener.security.protocol.map"] = "PLAINTEXT:PLAINTEXT,SSL:SSL,CONTROLLER:SSL",
            ["inter.broker.listener.name"] = "SSL",
            ["ssl.truststore.type"] = "PEM",
            ["ssl.truststore.certificates"] = OnOneLine(Pem.Certificate),
        };

    /// <summary>The configuration of a node whose plain listener has one port, its controller the next, and this one another.</summary>
    public static IEnumerable<KeyValuePair<string, string>> Settings(int plainPort, int port)
    {
        string listeners = $"PLAINTEXT://127.0.0.1:{plainPort},SSL://127.0.0.1:{port}";
        return new Dictionary<string, string>
        {
            ["listeners"] = $"{listeners},CONTROLLER://127.0.0.1:{plainPort + 1}",
            ["advertised.listeners"] = listeners,
            ["listener.security.protocol.map"] = "PLAINTEXT:PLAINTEXT,SSL:SSL,CONTROLLER:PLAINTEXT",
            ["ssl.keystore.type"] = "PEM",
            ["ssl.keystore.certificate.chain"] = OnOneLine(Pem.Certificate),
            ["ssl.keystore.key"] = OnOneLine(Pem.Key),
        };
    }

    private static (string, string) CreateCertificate()
    {
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        names.AddDnsName("localhost");
        request.CertificateExtensions.Add(names.Build());
        using X509Certificate2 certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(30));
        return (certificate.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem());
    }

    // As properties files write the end of a line within a value.
    private static string OnOneLine(string pem) => pem.Replace("\n", "\\n", StringComparison.Ordinal);
}
