using System.Security.Cryptography.X509Certificates;
using Moldau.Fixtures.Certificates;

namespace Moldau.Broker.Tests.Node.Tls;

/// <summary>A node says at the start that the others cannot use its listener with certificates of the same kind.</summary>
public sealed class NodeCertificateTests
{
    private const string Warning = "Other nodes cannot connect to listener SSL with a certificate like that of this node";

    private readonly NodeStores stores = new();

    [Fact]
    public void A_certificate_for_servers_only_is_reported_if_nodes_must_show_theirs()
    {
        X509Certificate2 server = Issue(stores, TestAuthority.ServerAuthentication);
        string reported = Assert.Single(Reports(server, ("security.inter.broker.protocol", "SSL"), ("ssl.client.auth", "required")));
        Assert.Contains("its extended key usage lacks clientAuth", reported);
        Assert.Single(Reports(server, ("controller.listener.names", "SSL"), ("ssl.client.auth", "requested")));
        Assert.Empty(Reports(server, ("security.inter.broker.protocol", "SSL")));
        Assert.Empty(Reports(server, ("ssl.client.auth", "required")));
    }

    [Fact]
    public void A_certificate_of_an_authority_that_nodes_do_not_trust_is_reported() =>
        Assert.Contains(
            "was issued by an unknown CA",
            Assert.Single(Reports(Issue(new NodeStores(), null), ("security.inter.broker.protocol", "SSL")))
        );

    [Fact]
    public void A_certificate_for_both_sides_is_not_reported() =>
        Assert.Empty(Reports(Issue(stores, null), ("security.inter.broker.protocol", "SSL"), ("ssl.client.auth", "required")));

    private static X509Certificate2 Issue(NodeStores issuer, string? usage) => issuer.Authority.Issue("CN=node", ["driver"], usage: usage);

    private IEnumerable<string> Reports(X509Certificate2 certificate, params (string Key, string Value)[] settings)
    {
        List<string> lines = [];
        TlsWorld.Run([.. stores.Of(certificate), .. settings], world =>
        {
            lines.AddRange(world.Lines);
            return Task.CompletedTask;
        });
        return lines.Where(static line => line.Contains(Warning, StringComparison.Ordinal));
    }
}
