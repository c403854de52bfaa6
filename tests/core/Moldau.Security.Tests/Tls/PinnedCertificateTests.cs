using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Moldau.Fixtures.Certificates;
using Moldau.Security.Tls;

namespace Moldau.Security.Tests.Tls;

/// <summary>Certificates of clients that are themselves in the truststore. Java's trust manager decides in the same way.</summary>
public sealed class PinnedCertificateTests
{
    private const string ClientAuthentication = "1.3.6.1.5.5.7.3.2";

    private static readonly DateTimeOffset Now = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly TestAuthority authority = new("CN=CA");

    [Fact]
    public void An_expired_certificate_is_trusted_if_it_is_in_the_truststore()
    {
        X509Certificate2 expired = authority.Issue("CN=leaf", until: Now.AddDays(-1));
        Assert.Null(Problem(expired, expired));
        Assert.Null(Problem(expired, authority.Certificate, expired));
        Assert.Contains("has expired", Problem(expired, authority.Certificate));
    }

    [Fact]
    public void A_certificate_that_is_not_valid_yet_is_trusted_if_it_is_in_the_truststore()
    {
        X509Certificate2 early = authority.Issue("CN=leaf", from: Now.AddDays(1));
        Assert.Null(Problem(early, early));
        Assert.Contains("is not valid before", Problem(early, authority.Certificate));
    }

    [Fact]
    public void A_certificate_for_servers_is_trusted_for_a_client_only_if_it_is_in_the_truststore()
    {
        X509Certificate2 server = authority.Issue("CN=server", usage: TestAuthority.ServerAuthentication);
        Assert.Null(Problem(server, server));
        Assert.Contains("is not for clients", Problem(server, authority.Certificate));
    }

    [Fact]
    public void An_expired_authority_in_the_truststore_is_trusted_when_the_peer_sends_its_renewed_certificate()
    {
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        X509Certificate2 old = Authority(key, Now.AddYears(-3), Now.AddYears(-1)),
            renewed = Authority(key, Now.AddYears(-2), Now.AddYears(3));
        using ECDsa own = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        X509Certificate2 leaf = new CertificateRequest("CN=leaf", own, HashAlgorithmName.SHA256).Create(
            renewed,
            Now.AddYears(-1),
            Now.AddYears(1),
            [1]
        );
        Assert.Null(Problem(leaf, [renewed], old));
    }

    private static X509Certificate2 Authority(ECDsa key, DateTimeOffset from, DateTimeOffset until)
    {
        var request = new CertificateRequest("CN=renewed CA", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        return request.CreateSelfSigned(from, until);
    }

    private string? Problem(X509Certificate2 leaf, params X509Certificate2[] trusted) => Problem(leaf, [authority.Certificate], trusted);

    // As SslStream does for a client, with the issuers that it has sent.
    private static string? Problem(X509Certificate2 leaf, X509Certificate2[] sent, params X509Certificate2[] trusted)
    {
        var trust = new CertificateTrust([.. trusted]);
        using var chain = new X509Chain { ChainPolicy = trust.PolicyAt(Now) };
        chain.ChainPolicy.ApplicationPolicy.Add(new Oid(ClientAuthentication));
        chain.ChainPolicy.ExtraStore.AddRange(sent);
        SslPolicyErrors errors = chain.Build(leaf) ? SslPolicyErrors.None : SslPolicyErrors.RemoteCertificateChainErrors;
        return trust.FindProblem(leaf, chain, errors, host: null, Now)?.Reason;
    }
}
