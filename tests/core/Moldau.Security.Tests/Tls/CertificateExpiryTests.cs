using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Moldau.Security.Tls;

namespace Moldau.Security.Tests.Tls;

public sealed class CertificateExpiryTests
{
    private static readonly DateTimeOffset Now = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData(365, 2, 900, "CN=issuer")]
    [InlineData(365, 900, 2, "CN=root")]
    [InlineData(2, 365, 900, "CN=node")]
    public void The_whole_chain_counts_up_to_the_root_in_the_truststore(int node, int issuer, int root, string expected)
    {
        var key = new KeyEntry(Create("CN=node", "CN=issuer", node), [Create("CN=issuer", "CN=root", issuer)]);
        Assert.Equal(expected, CertificateExpiry.FindFirst(key, [Create("CN=root", "CN=root", root)], checksClients: false, Now).Subject);
    }

    [Fact]
    public void A_renewed_root_replaces_its_earlier_certificate_and_an_expired_cross_signature()
    {
        var key = new KeyEntry(Create("CN=node", "CN=root", 365), [Create("CN=root", "CN=ancient", -5)]);
        X509Certificate2Collection trusted = [Create("CN=root", "CN=root", 2), Create("CN=root", "CN=root", 900)];
        Assert.Equal("CN=node", CertificateExpiry.FindFirst(key, trusted, checksClients: true, Now).Subject);
    }

    [Theory]
    [InlineData(true, 2, 0, "CN=clients")]
    [InlineData(false, 2, 0, "CN=node")]
    [InlineData(true, -2, 0, "CN=node")]
    [InlineData(true, 2, 20, "CN=node")]
    public void Another_CA_counts_if_clients_may_depend_on_it(bool checksClients, int days, int publicRoots, string expected)
    {
        X509Certificate2Collection trusted =
        [
            Create("CN=root", "CN=root", 900),
            Create("CN=clients", "CN=clients", days),
            .. Enumerable.Range(0, publicRoots).Select(static i => Create($"CN=public {i}", $"CN=public {i}", 900)),
        ];
        var key = new KeyEntry(Create("CN=node", "CN=root", 365), []);
        Assert.Equal(expected, CertificateExpiry.FindFirst(key, trusted, checksClients, Now).Subject);
    }

    [Fact]
    public void Issuers_that_name_each_other_end_the_search()
    {
        var key = new KeyEntry(Create("CN=node", "CN=a", 365), [Create("CN=a", "CN=b", 900), Create("CN=b", "CN=a", 3)]);
        Assert.Equal("CN=b", CertificateExpiry.FindFirst(key, null, checksClients: false, Now).Subject);
    }

    private static X509Certificate2 Create(string subject, string issuer, int days)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return new CertificateRequest(subject, key, HashAlgorithmName.SHA256).Create(
            new X500DistinguishedName(issuer),
            X509SignatureGenerator.CreateForECDsa(key),
            Now.AddYears(-1),
            Now.AddDays(days),
            [1, .. RandomNumberGenerator.GetBytes(8)]
        );
    }
}
