using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Moldau.Fixtures.Certificates;
using Moldau.Security.Tls;

namespace Moldau.Security.Tests.Tls;

public sealed class StoreContentsTests
{
    private readonly TestAuthority authority = new();
    private readonly X509Certificate2 server;
    private readonly Dictionary<string, byte[]> files = [];

    public StoreContentsTests() => server = authority.Issue("CN=server", ["localhost"]);

    [Fact]
    public void Files_are_read_as_people_save_them()
    {
        string text = $"Bag Attributes\r\n    friendlyName: kafka\r\n{TestAuthority.KeyStorePem(server)}\n{authority.Pem}";
        string withBreaks = text.ReplaceLineEndings("\r\n");
        byte[][] saved =
        [
            Encoding.UTF8.GetBytes(withBreaks),
            [.. Encoding.UTF8.Preamble, .. Encoding.UTF8.GetBytes(withBreaks + "\r\n \r\n")],
            [.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes(text)],
            Encoding.UTF8.GetBytes(authority.Pem + TestAuthority.KeyPem(server) + "\n" + server.ExportCertificatePem()),
        ];
        foreach (byte[] file in saved)
        {
            files["store"] = file;
            KeyEntry key = Load(("ssl.keystore.location", "store")).Key!;
            Assert.Equal(server.Thumbprint, key.Certificate.Thumbprint);
            Assert.True(key.Certificate.HasPrivateKey);
            Assert.Equal(authority.Certificate.Thumbprint, Assert.Single(key.Issuers).Thumbprint);
        }
    }

    [Theory]
    [InlineData(" ")]
    [InlineData("\\n")]
    public void An_inline_value_may_be_one_line(string lineBreak)
    {
        CertificateStores stores = Load(
            ("ssl.keystore.certificate.chain", server.ExportCertificatePem().ReplaceLineEndings(lineBreak)),
            ("ssl.keystore.key", TestAuthority.KeyPem(server).ReplaceLineEndings(lineBreak)),
            ("ssl.truststore.certificates", authority.Pem.ReplaceLineEndings(lineBreak))
        );
        Assert.Equal(server.Thumbprint, stores.Key!.Certificate.Thumbprint);
        Assert.Single(stores.Trusted!);
    }

    [Fact]
    public void An_encrypted_key_needs_its_password()
    {
        using ECDsa key = server.GetECDsaPrivateKey()!;
        string encrypted = key.ExportEncryptedPkcs8PrivateKeyPem(
            "secret",
            new PbeParameters(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 1000)
        );
        files["store"] = Encoding.UTF8.GetBytes(server.ExportCertificatePem() + "\n" + encrypted);
        Assert.NotNull(Load(("ssl.keystore.location", "store"), ("ssl.key.password", "secret")).Key);
        Assert.Contains("set ssl.key.password", Refused(("ssl.keystore.location", "store")));
        string wrong = Refused(("ssl.keystore.location", "store"), ("ssl.key.password", "guessed"));
        Assert.Contains("ssl.keystore.location=store", wrong);
        Assert.Contains("ssl.key.password", wrong);
        Assert.DoesNotContain("guessed", wrong);
    }

    [Fact]
    public void Of_several_keys_the_renewed_one_is_used()
    {
        X509Certificate2 renewed = authority.Issue(
            "CN=server",
            ["localhost"],
            until: new DateTimeOffset(2049, 1, 1, 0, 0, 0, TimeSpan.Zero)
        );
        files["store"] = new X509Certificate2Collection(new[] { authority.Certificate, server, renewed }).Export(
            X509ContentType.Pkcs12,
            "changeit"
        )!;
        Assert.Equal(
            renewed.Thumbprint,
            Load(("ssl.keystore.location", "store"), ("ssl.keystore.password", "changeit")).Key!.Certificate.Thumbprint
        );
        Assert.Contains("check ssl.keystore.password", Refused(("ssl.keystore.location", "store"), ("ssl.keystore.password", "x")));
    }

    [Fact]
    public void Every_mistake_names_the_key_and_the_remedy()
    {
        files["store"] = Encoding.UTF8.GetBytes(server.ExportCertificatePem());
        files["other"] = Encoding.UTF8.GetBytes(server.ExportCertificatePem() + TestAuthority.KeyPem(authority.Certificate));
        files["cut"] = Encoding.UTF8.GetBytes(server.ExportCertificatePem()[..200]);
        files["text"] = "hello"u8.ToArray();
        files["old"] = "-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\n\nAAAA\n-----END RSA PRIVATE KEY-----"u8.ToArray();
        Assert.Contains("there is no private key", Refused(("ssl.keystore.location", "store")));
        Assert.Contains("belongs to none of the certificates", Refused(("ssl.keystore.location", "other")));
        Assert.Contains("cut off", Refused(("ssl.truststore.location", "cut")));
        Assert.Contains("there is no certificate", Refused(("ssl.truststore.location", "text")));
        Assert.Contains("openssl pkcs8 -topk8", Refused(("ssl.keystore.location", "old")));
        Assert.Equal("ssl.truststore.location=missing: the file does not exist", Refused(("ssl.truststore.location", "missing")));
        Assert.Contains("ssl.keystore.certificate.chain", Refused(("ssl.keystore.key", "x")));
        Assert.Contains("remove one of them", Refused(("ssl.truststore.location", "store"), ("ssl.truststore.certificates", "x")));
    }

    [Fact]
    public void A_replaced_file_is_noticed()
    {
        files["store"] = Encoding.UTF8.GetBytes(authority.Pem);
        StoreContents first = Read(("ssl.truststore.location", "store"));
        Assert.True(first.IsSameAs(Read(("ssl.truststore.location", "store"))));
        files["store"] = Encoding.UTF8.GetBytes(new TestAuthority().Pem);
        Assert.False(first.IsSameAs(Read(("ssl.truststore.location", "store"))));
        Assert.False(first.IsSameAs(null));
    }

    [Fact]
    public void A_certificate_of_another_server_is_refused_unless_that_is_allowed()
    {
        X509Certificate2 other = authority.Issue("CN=other", ["localhost"]),
            fewer = authority.Issue("CN=server");
        Assert.Null(KeyChange.Objection(server, authority.Issue("CN=server", ["more", "localhost"]), false, false));
        Assert.Null(KeyChange.Objection(server, authority.Issue("CN=SERVER", ["localhost"]), false, false));
        Assert.Contains("ssl.allow.dn.changes", KeyChange.Objection(server, other, false, false));
        Assert.Null(KeyChange.Objection(server, other, true, false));
        Assert.Contains("localhost", KeyChange.Objection(server, fewer, false, false));
        Assert.Null(KeyChange.Objection(server, fewer, false, true));
    }

    private CertificateStores Load(params (string Key, string Value)[] values) => Read(values).Parse();

    private StoreContents Read(params (string Key, string Value)[] values) =>
        StoreContents.Read(
            key => Array.Find(values, pair => pair.Key == key).Value,
            path => files.TryGetValue(path, out byte[]? file) ? file : throw new FileNotFoundException(path)
        );

    private string Refused(params (string Key, string Value)[] values) => Assert.Throws<TlsStoreException>(() => Load(values)).Message;
}
