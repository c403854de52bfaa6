using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Moldau.Mirroring.Tests;

public sealed class SourcePropertyTests
{
    private const string Scram = "security.protocol=SASL_SSL|sasl.mechanism=SCRAM-SHA-512|",
        Login = Scram + "sasl.jaas.config=m required username=u password=\"${env:P}\";|",
        OAuth = "security.protocol=SASL_SSL|sasl.mechanism=OAUTHBEARER|",
        Endpoint = OAuth + "sasl.oauthbearer.token.endpoint.url=";

    [Theory]
    [InlineData(Scram + "sasl.jaas.config=m required username=u password=\"hunter2\";", "sasl.jaas.config: password: a mirror stores no")]
    [InlineData(Scram + "sasl.jaas.config=m required username=u password=\"${env:P}hunter2\";", "as the whole value")]
    [InlineData(Scram + "sasl.jaas.config=m required username=u password=a hunter2=x;", "${file:/PATH:KEY}")]
    [InlineData(Scram + "sasl.jaas.config=m required username=u password=${env:hunter2};", "a reference needs quotes")]
    [InlineData(Scram + "sasl.jaas.config=m required username=\"${env:U}\" password=\"${env:P}\";", "username is no secret")]
    [InlineData(Scram + "sasl.jaas.config=m required username=u password=\"${env:P}\" user_u=hunter2;", "user_u has no effect")]
    [InlineData(Scram + "sasl.password=hunter2", "sasl.password is not supported")]
    [InlineData(Scram, "SCRAM-SHA-512 needs sasl.jaas.config")]
    [InlineData(Login + "ssl.keystore.password=hunter2", "ssl.keystore.password: a mirror stores no secret")]
    [InlineData(Login + "ssl.truststore.password=hunter2", "ssl.truststore.password: a mirror stores no secret")]
    [InlineData(Login + "ssl.key.password=${vault:hunter2}", "ssl.key.password: a mirror stores no secret")]
    [InlineData(Login + "ssl.keystore.key=-----BEGIN PRIVATE KEY----- hunter2", "ssl.keystore.key: a mirror stores no secret")]
    [InlineData(Login + "ssl.keystore.certificate.chain=-----BEGIN PRIVATE KEY----- hunter2", "contains a private key")]
    [InlineData(Login + "ssl.keystore.location=${env:P}", "ssl.keystore.location is no secret")]
    [InlineData("client.id=${file:/secrets/p}", "client.id is no secret")]
    [InlineData("basic.auth.user.info=u:hunter2", "basic.auth.user.info: a mirror stores no secret")]
    [InlineData("basic.auth.user.info=${env:U}:${env:P}", "as the whole value")]
    [InlineData("bearer.auth.token=hunter2", "bearer.auth.token: a mirror stores no secret")]
    [InlineData("schema.registry.ssl.key.password=hunter2", "schema.registry.ssl.key.password: a mirror stores no secret")]
    [InlineData("basic.auth.credentials.source=SASL_INHERIT", "USER_INFO")]
    [InlineData(OAuth + "sasl.oauthbearer.client.credentials.client.secret=hunter2", "client.secret: a mirror stores no secret")]
    [InlineData(OAuth + "sasl.jaas.config=m required clientId=c clientSecret=hunter2;", "clientSecret: a mirror stores no secret")]
    [InlineData(Endpoint + "https://c:hunter2/@issuer.example/token", "contains credentials")]
    [InlineData(Endpoint + "https://issuer.example/token?a=b&client_secret=hunter2", "contains credentials")]
    [InlineData(Endpoint + "/secrets/token", "file:///PATH")]
    [InlineData(OAuth + "sasl.login.callback.handler.class=com.example.ManagedIdentity", "metadata services")]
    [InlineData("security.protocol=SASL_SSL", "ticket cache")]
    [InlineData("security.protocol=SASL_SSL|sasl.mechanism=AWS_MSK_IAM", "MSK IAM")]
    [InlineData("security.protocol=TLS", "expected PLAINTEXT")]
    [InlineData("connections.max.idle.ms=soon", "expected a whole number")]
    public void Properties_are_refused_by_the_tool_and_the_coordinator_without_quoting_a_secret(string text, string reason)
    {
        MirrorDefinition definition = new("m", "old:9092", ["*"]) { SourceConfig = Parse(text), Schemas = new("https://registry.example") };
        foreach (Action check in (Action[])[() => Prepare(text), () => Service.Coordinating.DefinitionRules.Check(definition)])
        {
            string message = Assert.Throws<MirrorException>(check).Message;
            Assert.Contains(reason, message, StringComparison.Ordinal);
            Assert.DoesNotContain("hunter2", message, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("u:hunter2@old:9092", "https://registry.example")]
    [InlineData("old:9092", "https://a.example,https://u:hunter2@b.example")]
    public void Addresses_with_credentials_are_refused(string from, string registry) =>
        Assert.DoesNotContain(
            "hunter2",
            Assert.Throws<MirrorException>(() => SourceProperties.Check(new("m", from, ["*"]) { Schemas = new(registry) })).Message,
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData(Login + "ssl.endpoint.identification.algorithm=|client.id=mirror|basic.auth.user.info=u:${file:/secrets/all:registry}")]
    [InlineData("request.timeout.ms=60000|default.api.timeout.ms=60000|socket.connection.setup.timeout.ms=30000")]
    [InlineData(Scram + "sasl.jaas.config=${file:/secrets/sasl.jaas.config}")]
    [InlineData("security.protocol=SSL|ssl.keystore.location=/secrets/k.jks|ssl.keystore.password=${env:K}|ssl.keystore.type=JKS")]
    [InlineData("security.protocol=SSL|ssl.keystore.key=${file:/secrets/tls.key}|ssl.keystore.certificate.chain=${file:/secrets/tls.crt}")]
    [InlineData(Endpoint + "file:///secrets/token")]
    [InlineData(Endpoint + "https://issuer.example/t?p=a|sasl.jaas.config=m required clientId=c clientSecret=\"${env:S}\" extension_a=b;")]
    public void Prepared_properties_pass_the_coordinator_and_do_not_change_again(string text)
    {
        (IReadOnlyDictionary<string, string> kept, IReadOnlyList<string> warnings) = Prepare(text);
        Assert.Empty(warnings);
        Assert.Equal(Parse(text).Keys.Order(StringComparer.Ordinal), kept.Keys);
        Assert.Equal(kept, SourceProperties.Prepare(kept, static _ => null).Properties);
        SourceProperties.Check(new("m", "old:9092", ["*"]) { SourceConfig = kept, Schemas = new("https://registry.example") });
    }

    [Theory]
    [InlineData("basic.auth.user.info=u:${env:P}|bearer.auth.token=${env:T}", "not both")]
    [InlineData("schema.registry.ssl.truststore.location=/secrets/ca.crt", "https://")]
    public void Registry_properties_that_would_be_ignored_are_refused(string text, string reason)
    {
        MirrorDefinition definition = new("m", "old:9092", ["*"]) { SourceConfig = Parse(text), Schemas = new("http://registry.example") };
        Assert.Contains(reason, Assert.Throws<MirrorException>(() => SourceProperties.Check(definition)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Properties_without_effect_are_named_and_not_stored()
    {
        Dictionary<string, string> given = Parse(
            "bootstrap.servers=old:9092|group.id=g|acks=all|ssl.key.password=hunter2|sasl.mechanism=PLAIN|basic.auth.user.info=u:hunter2"
        );
        (IReadOnlyDictionary<string, string> kept, IReadOnlyList<string> warnings) = SourceProperties.Prepare(
            given,
            static _ => null,
            false
        );
        Assert.Empty(kept);
        Assert.All(given.Keys, key => Assert.Single(warnings, each => each.Split(": ")[1].Split(", ").Contains(key)));
        Assert.All(given, static each =>
            Assert.Throws<MirrorException>(() =>
                SourceProperties.Check(new("m", "old:9092", ["*"]) { SourceConfig = new Dictionary<string, string>([each]) })
            )
        );
    }

    [Fact]
    public void A_password_in_a_comment_or_a_repeated_option_is_not_stored() =>
        Assert.DoesNotContain(
            "hunter2",
            Prepare(Scram + "sasl.jaas.config=m required /* hunter2 */ password=hunter2 username=u password=\"${env:P}\";").Properties[
                "sasl.jaas.config"
            ],
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("PEM")]
    [InlineData("PKCS12")]
    public void A_local_truststore_is_stored_as_its_certificates_alone(string type)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 ca = new CertificateRequest("CN=ca", key, HashAlgorithmName.SHA256).CreateSelfSigned(
            DateTimeOffset.UnixEpoch,
            DateTimeOffset.UnixEpoch.AddYears(100)
        );
        byte[] file =
            type == "PEM"
                ? Encoding.ASCII.GetBytes($"{ca.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}")
                : ca.Export(X509ContentType.Pkcs12, "changeit");
        string text = $"security.protocol=SSL|ssl.truststore.location=ca|ssl.truststore.type={type}|ssl.truststore.password=changeit";
        Assert.Equal(
            Parse("security.protocol=SSL").Append(new("ssl.truststore.certificates", ca.ExportCertificatePem())),
            SourceProperties.Prepare(Parse(text), _ => file).Properties
        );
        Assert.Throws<MirrorException>(() => SourceProperties.Prepare(Parse(text), static _ => [1, 2, 3]));
        Assert.Contains("ssl.truststore.location", Assert.Throws<MirrorException>(() => Prepare(text)).Message, StringComparison.Ordinal);
    }

    internal static Dictionary<string, string> Parse(string text) =>
        text.Split('|', StringSplitOptions.RemoveEmptyEntries)
            .Select(static each => each.Split('=', 2))
            .ToDictionary(static each => each[0], static each => each[1]);

    private static (IReadOnlyDictionary<string, string> Properties, IReadOnlyList<string> Warnings) Prepare(string text) =>
        SourceProperties.Prepare(Parse(text), static _ => throw new FileNotFoundException());
}
