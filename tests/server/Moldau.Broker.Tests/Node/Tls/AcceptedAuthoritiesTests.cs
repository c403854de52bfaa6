using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Moldau.Fixtures.Certificates;
using Moldau.Runtime;
using Moldau.Runtime.Tls;
using Moldau.Security.Tls;

namespace Moldau.Broker.Tests.Node.Tls;

/// <summary>The names of authorities in the request for a certificate. Java clients choose among their certificates by them.</summary>
public sealed class AcceptedAuthoritiesTests
{
    private readonly NodeStores stores = new();
    private readonly TestAuthority second = new("CN=Second CA");

    [Fact]
    public void The_listener_names_the_authorities_that_it_accepts() =>
        Assert.Equal(["CN=Second CA", "CN=Test CA"], NamesFrom(stores.Authority.Certificate, second.Certificate));

    [Fact]
    public void The_listener_names_no_authorities_that_exclude_a_pinned_certificate()
    {
        X509Certificate2 pinned = second.Issue("CN=client");
        Assert.Empty(NamesFrom(stores.Authority.Certificate, pinned));
        Assert.Equal(["CN=client", "CN=Second CA"], NamesFrom(second.Certificate, pinned));
    }

    private string[] NamesFrom(params X509Certificate2[] trusted)
    {
        string[] names = [];
        string pem = string.Join('\n', trusted.Select(static certificate => certificate.ExportCertificatePem()));
        (string Key, string Value)[] settings =
        [
            .. stores
                .Of(stores.Authority.Issue("CN=server", ["driver"]))
                .Select(pair => pair.Key == "ssl.truststore.certificates" ? (pair.Key, pem) : pair),
            ("ssl.client.auth", "requested"),
        ];
        TlsWorld.Run(settings, async world =>
        {
            await using var connection = new TlsConnection(await world.OpenAsync(), new BufferPool());
            await connection.ConnectAsync(
                new SslClientAuthenticationOptions
                {
                    TargetHost = "driver",
                    RemoteCertificateValidationCallback = static (_, certificate, _, _) => certificate is not null,
                    LocalCertificateSelectionCallback = (_, _, _, _, accepted) =>
                    {
                        names = accepted.Length > 0 ? accepted : names;
                        return null!;
                    },
                },
                CancellationToken.None
            );
        });
        return
        [
            .. names
                .Select(static name => DistinguishedName.ToText(new X500DistinguishedName(name)))
                .Order(StringComparer.OrdinalIgnoreCase),
        ];
    }
}
