using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Moldau.Fixtures.Certificates;
using Moldau.Security.Tls;

namespace Moldau.Security.Tests.Tls;

public sealed class CertificateTrustTests
{
    private static readonly DateTimeOffset Now = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly TestAuthority root = new("CN=Root"),
        intermediate;

    public CertificateTrustTests() => intermediate = new TestAuthority("CN=Intermediate", root);

    [Fact]
    public void The_root_the_intermediate_and_the_certificate_itself_can_be_trusted()
    {
        X509Certificate2 leaf = intermediate.Issue("CN=leaf");
        Assert.Null(Problem(leaf, root.Certificate));
        Assert.Null(Problem(leaf, intermediate.Certificate));
        Assert.Null(Problem(leaf, leaf));
        Assert.Null(Problem(leaf, new TestAuthority("CN=Other").Certificate, root.Certificate));
    }

    [Fact]
    public void Each_of_several_CAs_with_the_same_name_counts()
    {
        X509Certificate2 leaf = intermediate.Issue("CN=leaf"),
            otherRoot = new TestAuthority("CN=Root").Certificate,
            otherIntermediate = new TestAuthority("CN=Intermediate", root).Certificate;
        foreach (X509Certificate2 other in (X509Certificate2[])[otherRoot, otherIntermediate])
        {
            foreach (X509Certificate2 anchor in (X509Certificate2[])[root.Certificate, intermediate.Certificate])
            {
                Assert.Null(Problem(leaf, other, anchor));
                Assert.Null(Problem(leaf, anchor, other));
            }
        }

        Assert.NotNull(Problem(leaf, otherRoot, otherIntermediate));
        Assert.Contains("has expired", Problem(root.Issue("CN=leaf", until: Now.AddHours(-1)), otherRoot, root.Certificate));
    }

    [Fact]
    public void An_unknown_authority_is_named()
    {
        string problem = Problem(intermediate.Issue("CN=leaf"), new TestAuthority("CN=Other").Certificate)!;
        Assert.Contains("CN=leaf was issued by an unknown CA, CN=Intermediate", problem);
        Assert.Contains("truststore", problem);
    }

    [Fact]
    public void Names_from_clients_are_logged_shortened_and_on_one_line()
    {
        var name = new X500DistinguishedNameBuilder();
        name.AddCommonName("x\n2026-01-01T00:00:00.000Z info");
        for (int i = 0; i < 1000; i++)
            name.AddOrganizationalUnitName("unit");
        string problem = Problem(new TestAuthority("CN=Other").Issue(name.Build()), root.Certificate)!;
        Assert.DoesNotContain('\n', problem);
        Assert.InRange(problem.Length, 256, 600);
        name = new X500DistinguishedNameBuilder();
        name.AddCommonName("x\ny");
        Assert.Contains("CN=x?y was issued", Problem(new TestAuthority("CN=Other").Issue(name.Build()), root.Certificate));
    }

    [Fact]
    public void A_certificate_that_only_names_a_trusted_issuer_is_refused()
    {
        Assert.NotNull(Problem(new TestAuthority("CN=Root").Issue("CN=leaf"), root.Certificate));
        Assert.NotNull(Problem(new TestAuthority("CN=Intermediate").Issue("CN=leaf"), intermediate.Certificate));
        Assert.NotNull(Problem(new TestAuthority("CN=Intermediate").Issue("CN=leaf"), intermediate.Certificate, root.Certificate));
        Assert.NotNull(Problem(new TestAuthority("CN=Intermediate", new TestAuthority("CN=Root")).Issue("CN=leaf"), root.Certificate));
    }

    [Fact]
    public void Dates_are_shown_in_local_time()
    {
        Assert.Contains(
            "has expired on 2025-12-31 23:00:00Z; the clock of this machine shows 2026-01-01 00:00:00Z",
            Problem(intermediate.Issue("CN=leaf", until: Now.AddHours(-1)), root.Certificate)
        );
        Assert.Contains(
            "is not valid before 2026-01-01 01:00:00Z",
            Problem(intermediate.Issue("CN=leaf", from: Now.AddHours(1)), root.Certificate)
        );
    }

    [Fact]
    public void A_wrong_host_name_is_reported_with_the_names_in_the_certificate()
    {
        X509Certificate2 leaf = intermediate.Issue("CN=leaf", ["a.example", "10.0.0.1"]);
        var trust = new CertificateTrust([root.Certificate]);
        using X509Chain chain = Build(trust, leaf);
        string problem = trust.FindProblem(leaf, chain, SslPolicyErrors.RemoteCertificateNameMismatch, "b.example", Now)!.Reason;
        Assert.Contains("valid for a.example, 10.0.0.1, but not for b.example", problem);
        Assert.Null(trust.FindProblem(leaf, chain, SslPolicyErrors.RemoteCertificateNameMismatch, host: null, Now));
    }

    [Fact]
    public void A_trusted_certificate_that_is_no_authority_is_trusted_only_itself()
    {
        var notForCertificates = new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, true);
        X509Extension authority = new X509BasicConstraintsExtension(true, false, 0, true),
            noAuthority = new X509BasicConstraintsExtension(false, false, 0, true);
        AssertIssues(false);
        AssertIssues(false, noAuthority);
        AssertIssues(false, authority, notForCertificates);
        AssertIssues(false, new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign, true));
        AssertIssues(true, authority);

        void AssertIssues(bool may, params X509Extension[] extensions)
        {
            (X509Certificate2 alice, X509Certificate2 admin) = Issued(extensions);
            if (extensions.Length == 0)
                Assert.Null(Problem(alice, alice));
            Assert.Equal(may, Problem(admin, alice) is null);
        }
    }

    // .NET issues no certificates for those who may not.
    private static (X509Certificate2 Alice, X509Certificate2 Admin) Issued(X509Extension[] extensions)
    {
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var own = new CertificateRequest("CN=alice", key, HashAlgorithmName.SHA256);
        foreach (X509Extension extension in extensions)
            own.CertificateExtensions.Add(extension);
        // As keytool does: it writes this extension into every certificate, which makes it one of version 3.
        own.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(own.PublicKey, false));
        X509Certificate2 alice = own.CreateSelfSigned(Now.AddYears(-1), Now.AddYears(1));
        var other = new CertificateRequest("CN=admin", key, HashAlgorithmName.SHA256);
        return (alice, other.Create(alice.SubjectName, X509SignatureGenerator.CreateForECDsa(key), Now.AddYears(-1), Now.AddYears(1), [1]));
    }

    private string? Problem(X509Certificate2 leaf, params X509Certificate2[] trusted)
    {
        var trust = new CertificateTrust([.. trusted]);
        using X509Chain chain = Build(trust, leaf);
        return trust
            .FindProblem(
                leaf,
                chain,
                chain.ChainStatus.Length == 0 ? SslPolicyErrors.None : SslPolicyErrors.RemoteCertificateChainErrors,
                null,
                Now
            )
            ?.Reason;
    }

    // As SslStream does, with the issuers that the peer has sent.
    private X509Chain Build(CertificateTrust trust, X509Certificate2 leaf)
    {
        var chain = new X509Chain { ChainPolicy = trust.PolicyAt(Now) };
        chain.ChainPolicy.ExtraStore.Add(intermediate.Certificate);
        chain.Build(leaf);
        return chain;
    }
}
