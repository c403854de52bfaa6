using Moldau.Client;
using Moldau.Client.Security;
using Moldau.Mirroring.Service.Sources;
using Moldau.Security.Sasl.Jaas;

namespace Moldau.Mirroring.Tests;

/// <summary>Resolves references in a temporary directory, whose folder <c>allowed</c> is laid out as Kubernetes mounts a secret.</summary>
public sealed class SecretTests : IDisposable
{
    private const string Plain = "security.protocol=SASL_PLAINTEXT|sasl.mechanism=PLAIN|sasl.jaas.config=",
        Awkward = "a\"b\\c; x='${env:Y}' //";

    private readonly DirectoryInfo root = Directory.CreateTempSubdirectory("moldau-secrets-");

    public SecretTests()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "symbolic links need a privilege");
        Write("allowed/..2026/password", Awkward + "\n");
        Write("allowed/all.properties", "user=u\npassword = hunter2\n");
        Write("allowed/empty", "");
        Write("allowed/large", new string('x', (1 << 20) + 1));
        Write("allowed-not/password", "hunter2");
        File.CreateSymbolicLink(At("allowed/..data"), "..2026");
        File.CreateSymbolicLink(At("allowed/password"), "..data/password");
        File.CreateSymbolicLink(At("allowed/out"), "../allowed-not");
        File.CreateSymbolicLink(At("allowed/loop"), "loop");
        File.CreateSymbolicLink(At("mount"), "allowed");
    }

    public void Dispose() => root.Delete(recursive: true);

    [Theory]
    [InlineData("ssl.key.password=${file:~/allowed-not/password}", "does not allow")]
    [InlineData("ssl.key.password=${file:~/allowed-not/absent}", "does not allow")]
    [InlineData("ssl.key.password=${file:~/allowed/../allowed-not/password}", "does not allow")]
    [InlineData("ssl.key.password=${file:~/allowed/out/password}", "does not allow")]
    [InlineData("ssl.key.password=${file:allowed/password}", "not an absolute path")]
    [InlineData("ssl.key.password=${file:~/allowed/absent}", "there is no file")]
    [InlineData("ssl.key.password=${file:~/allowed/loop}", "too many symbolic links")]
    [InlineData("ssl.key.password=${file:~/allowed/empty}", "is empty")]
    [InlineData("ssl.key.password=${file:~/allowed/large}", "has more than")]
    [InlineData("ssl.key.password=${file:~/allowed/all.properties:other}", "has no key other")]
    [InlineData("ssl.key.password=${env:MOLDAU_TEST_EXACT_NOT}", "does not allow env:MOLDAU_TEST_EXACT_NOT")]
    [InlineData("ssl.key.password=${env:MOLDAU_TEST_EXACT}", "is not set")]
    [InlineData("ssl.keystore.location=~/allowed-not/password", "does not allow")]
    [InlineData("schema.registry.ssl.truststore.location=~/allowed/out/password", "does not allow")]
    [InlineData("sasl.jaas.config=m required ssl.truststore.location=\"~/allowed-not/password\";", "does not allow")]
    [InlineData("sasl.oauthbearer.token.endpoint.url=file://~/allowed-not/password", "does not allow")]
    [InlineData("sasl.oauthbearer.token.endpoint.url=file://~/allowed/out/password", "does not allow")]
    [InlineData("sasl.jaas.config=${file:~/allowed/all.properties:password}", "line 1")]
    public void A_node_names_the_key_that_it_cannot_resolve(string property, string reason)
    {
        string message = Assert.Throws<MirrorException>(() => Login(property).Resolve()).Message;
        Assert.StartsWith($"broker 7 cannot use {property.Split('=')[0]}: ", message, StringComparison.Ordinal);
        Assert.Contains(reason, message, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", message, StringComparison.Ordinal);
    }

    [Fact]
    public void References_are_resolved_through_links_and_escaped_in_a_login_module()
    {
        Environment.SetEnvironmentVariable("MOLDAU_TEST_ANY_TOKEN", "token");
        KafkaProperties resolved = Login(
                Plain
                    + "m required username=u password=\"${file:~/allowed/password}\";|bearer.auth.token=${env:MOLDAU_TEST_ANY_TOKEN}"
                    + "|basic.auth.user.info=u:${file:~/mount/all.properties:password}|ssl.keystore.location=~/allowed/out/../password"
            )
            .Resolve();
        Assert.Equal(Awkward, JaasText.ParseEntry(resolved["sasl.jaas.config"]!).Option("password"));
        Assert.Equal(
            ("token", "u:hunter2", At("allowed/password")),
            (resolved["bearer.auth.token"], resolved["basic.auth.user.info"], resolved["ssl.keystore.location"])
        );
    }

    [Fact]
    public async Task Each_login_gets_the_current_password()
    {
        Write("allowed/jaas", "m required username=u password=first;");
        SaslOptions sasl = Login(Plain + "${file:~/allowed/jaas}").ApplyTo(ClientOptions.For("old:9092")).Security.Sasl;
        Write("allowed/jaas", "m required username=u password=second;");
        Assert.Equal(("u", "second"), (sasl.UserName, await sasl.PasswordProvider!(TestContext.Current.CancellationToken)));
    }

    [Fact]
    public void A_mirror_logs_in_with_a_secret_of_the_node_and_its_status_has_only_the_reference() =>
        TwoSites.Run(
            async sites =>
            {
                await sites.Source.CreateAsync("t");
                await sites.Source.WriteAsync("t", 0, "a");
                MirrorDefinition Using(string file) =>
                    sites.Definition with
                    {
                        From = "old1:9094",
                        SourceConfig = SourcePropertyTests.Parse(Plain + $"m required username=u password=\"${{file:{At(file)}}}\";"),
                    };
                MirrorException forbidden = await Assert.ThrowsAsync<MirrorException>(() =>
                    sites.CreateAsync(Using("allowed-not/password"))
                );
                Assert.Contains("moldau.mirror.secrets does not allow", forbidden.Message, StringComparison.Ordinal);
                await Assert.ThrowsAsync<MirrorException>(() => sites.CreateAsync(Using("allowed/password")));
                await sites.CreateAsync(Using("allowed/all.properties:password"));
                await sites.CopiedAsync("t");
                MirrorStatus status = await sites.UntilAsync(static _ => true);
                Assert.Equal(Using("allowed/all.properties:password").SourceConfig, status.Definition.SourceConfig);
            },
            here: [(AllowedSecrets.Key, At("allowed"))],
            atSource: Listener("PLAIN", "plain.PlainLoginModule required user_u=hunter2;")
        );

    [Fact]
    public void A_mirror_logs_in_with_a_token_and_the_extensions_of_its_login_module() =>
        TwoSites.Run(
            static async sites =>
            {
                MirrorDefinition Using(string extension) =>
                    sites.Definition with
                    {
                        From = "old1:9094",
                        SourceConfig = SourcePropertyTests.Parse(
                            "security.protocol=SASL_PLAINTEXT|sasl.mechanism=OAUTHBEARER"
                                + $"|sasl.jaas.config=m required unsecuredLoginStringClaim_sub=u extension_{extension}=x;"
                        ),
                    };
                MirrorException reserved = await Assert.ThrowsAsync<MirrorException>(() => sites.CreateAsync(Using("auth")));
                Assert.Contains("'auth' is reserved", reserved.Message, StringComparison.Ordinal);
                await sites.Source.CreateAsync("t");
                Assert.Equal(["t"], (await sites.CreateAsync(Using("logicalCluster"))).Topics);
            },
            atSource: Listener("OAUTHBEARER", "oauthbearer.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub=node;")
        );

    private static (string, string)[] Listener(string mechanism, string module) =>
        [
            ("listeners", "PLAINTEXT://old1:9092,CONTROLLER://old1:9093,SASL_PLAINTEXT://old1:9094"),
            ("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT"),
            ("sasl.enabled.mechanisms", mechanism),
            ($"listener.name.sasl_plaintext.{mechanism.ToLowerInvariant()}.sasl.jaas.config", $"org.apache.kafka.common.security.{module}"),
        ];

    private SourceLogin Login(string properties) =>
        new(
            SourcePropertyTests.Parse(properties.Replace("~", root.FullName, StringComparison.Ordinal)),
            new AllowedSecrets([At("mount"), "env:MOLDAU_TEST_EXACT", "env:MOLDAU_TEST_ANY_*"]),
            nodeId: 7
        );

    private string At(string path) => Path.Join(root.FullName, path);

    private void Write(string path, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(At(path))!);
        File.WriteAllText(At(path), text);
    }
}
