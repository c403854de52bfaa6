using System.Security.Cryptography.X509Certificates;
using Moldau.Client.Security;
using Moldau.Fixtures.Certificates;

namespace Moldau.Broker.Tests.Node.Tls;

/// <summary>Certificates of an authority for nodes and clients, as keys with PEM text, so that simulated machines need no files.</summary>
internal sealed class NodeStores
{
    public TestAuthority Authority { get; } = new();

    /// <summary>Returns the keys of a server or client with a certificate.</summary>
    public (string Key, string Value)[] Of(X509Certificate2 certificate, string prefix = "") =>
        [
            ($"{prefix}ssl.keystore.type", "PEM"),
            ($"{prefix}ssl.keystore.certificate.chain", certificate.ExportCertificatePem()),
            ($"{prefix}ssl.keystore.key", TestAuthority.KeyPem(certificate)),
            ($"{prefix}ssl.truststore.type", "PEM"),
            ($"{prefix}ssl.truststore.certificates", Authority.Pem),
        ];

    /// <summary>Returns the security of a client that trusts the authority.</summary>
    public ClientSecurity Client(X509Certificate2? certificate = null)
    {
        Dictionary<string, string> values = (
            certificate is null ? [("ssl.truststore.certificates", Authority.Pem)] : Of(certificate)
        ).ToDictionary(static pair => pair.Key, static pair => pair.Value);
        values["security.protocol"] = "SSL";
        return ClientSecurity.FromProperties(values.GetValueOrDefault);
    }
}
