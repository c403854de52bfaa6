using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Security;
using Moldau.Client.Tests.Clusters;
using Moldau.Fixtures.Certificates;
using Moldau.Protocol;
using Moldau.Security.Sasl.OAuth;

namespace Moldau.Client.Tests.Security;

/// <summary>Clients whose tokens and certificates come from the code of the application, against a real node.</summary>
public sealed class SecuredNodeTests
{
    private static readonly TestAuthority Authority = new();
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Tokens_of_a_service_log_in_a_producer_and_a_consumer()
    {
        await using ConfiguredNode node = await StartWithTokensAsync();
        HostApplicationBuilder builder = Host.CreateApplicationBuilder();
        builder.Configuration["ConnectionStrings:kafka"] =
            $"bootstrap.servers={node.Bootstrap};security.protocol=SASL_PLAINTEXT;sasl.mechanism=OAUTHBEARER";
        builder.Services.AddSingleton<Identity>();
        builder
            .AddKafka("kafka")
            .ConfigureClient(
                static (services, options) =>
                    options with
                    {
                        Security = options.Security with
                        {
                            Sasl = options.Security.Sasl with { TokenProvider = services.GetRequiredService<Identity>().GetTokenAsync },
                        },
                    }
            );
        using IHost host = builder.Build();
        await RoundTripAsync(host.Services.GetRequiredService<KafkaClient>());
        Assert.Equal(1, host.Services.GetRequiredService<Identity>().Calls);
    }

    [Fact]
    public async Task A_token_that_the_broker_refuses_is_reported_with_its_principal()
    {
        await using ConfiguredNode node = await StartWithTokensAsync();
        await using KafkaClient client = KafkaClient.Create(
            ClientOptions.For(node.Bootstrap) with
            {
                Security = new ClientSecurity
                {
                    Protocol = SecurityProtocol.SaslPlaintext,
                    Sasl = new SaslOptions
                    {
                        Mechanism = "OAUTHBEARER",
                        TokenProvider = static _ =>
                            Task.FromResult(new OAuthToken("a.b.c", DateTimeOffset.MaxValue) { Principal = "alice" }),
                    },
                },
            }
        );
        KafkaException refused = await Assert.ThrowsAsync<KafkaException>(() => client.ConnectAsync(Cancellation));
        Assert.Equal(ErrorCode.SaslAuthenticationFailed, refused.Code);
        Assert.Contains("with OAUTHBEARER as alice failed", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Each_login_asks_the_provider_for_the_current_password()
    {
        await using ConfiguredNode node = await ConfiguredNode.StartAsync(
            "SASL_PLAINTEXT",
            new()
            {
                ["sasl.enabled.mechanisms"] = "PLAIN",
                ["listener.name.sasl_plaintext.plain.sasl.jaas.config"] =
                    "org.apache.kafka.common.security.plain.PlainLoginModule required user_alice=\"new\";",
            }
        );
        Func<string> vault = static () => throw new InvalidOperationException("the vault is sealed");
        var login = new SaslOptions
        {
            Mechanism = "PLAIN",
            UserName = "alice",
            PasswordProvider = _ => Task.FromResult(vault()),
        };
        await using KafkaClient client = KafkaClient.Create(
            ClientOptions.For(node.Bootstrap) with
            {
                Security = new ClientSecurity { Protocol = SecurityProtocol.SaslPlaintext, Sasl = login },
            }
        );
        KafkaException failure = await Assert.ThrowsAsync<KafkaException>(() => client.ConnectAsync(Cancellation));
        Assert.Contains("PasswordProvider has failed: the vault is sealed", failure.Message, StringComparison.Ordinal);
        vault = static () => "old";
        Assert.Equal(
            ErrorCode.SaslAuthenticationFailed,
            (await Assert.ThrowsAsync<KafkaException>(() => client.ConnectAsync(Cancellation))).Code
        );
        vault = static () => "new";
        await RoundTripAsync(client);
    }

    [Fact]
    public async Task Certificates_in_memory_are_used_as_objects_or_as_text()
    {
        X509Certificate2 server = Authority.Issue("CN=server", ["127.0.0.1"]);
        await using ConfiguredNode node = await ConfiguredNode.StartAsync(
            "SSL",
            new()
            {
                ["ssl.client.auth"] = "required",
                ["ssl.keystore.certificate.chain"] = server.ExportCertificatePem(),
                ["ssl.keystore.key"] = TestAuthority.KeyPem(server),
                ["ssl.truststore.certificates"] = Authority.Pem,
                ["super.users"] = "User:CN=alice",
            }
        );
        var division = new TestAuthority("CN=Division", Authority);
        X509Certificate2 alice = division.Issue("CN=alice");
        string folder = Directory.CreateTempSubdirectory("moldau-pem-").FullName;
        KeyValuePair<string, string>[] files =
        [
            await WriteAsync("SslCaLocation", Authority.Pem),
            await WriteAsync("SslCertificateLocation", $"{alice.ExportCertificatePem()}\n{division.Pem}"),
            await WriteAsync("SslKeyLocation", TestAuthority.KeyPem(alice)),
        ];
        TlsOptions[] usable =
        [
            new()
            {
                Certificate = alice,
                CertificateIssuers = [division.Certificate],
                TrustedCertificates = [Authority.Certificate],
            },
            new()
            {
                KeyStoreCertificateChain = $"{alice.ExportCertificatePem()}\n{division.Pem}",
                KeyStoreKey = TestAuthority.KeyPem(alice),
                TrustStoreCertificates = Authority.Pem,
            },
            new KafkaProperties(files).ToSecurity().Tls,
        ];
        foreach (TlsOptions tls in usable)
        {
            await using KafkaClient client = Create(node, tls);
            await RoundTripAsync(client);
        }

        Directory.Delete(folder, recursive: true);
        async Task<KeyValuePair<string, string>> WriteAsync(string name, string pem)
        {
            await File.WriteAllTextAsync(Path.Join(folder, name), pem, Cancellation);
            return new(name, Path.Join(folder, name));
        }

        using X509Certificate2 withoutKey = X509CertificateLoader.LoadCertificate(alice.RawData);
        (TlsOptions Options, string Reason)[] wrong =
        [
            (usable[0] with { Certificate = withoutKey }, "CN=alice has no private key"),
            (usable[0] with { TrustedCertificates = [] }, "TrustedCertificates is empty"),
            (usable[0] with { TrustStoreCertificates = Authority.Pem }, "both set"),
            (usable[1] with { Certificate = alice }, "both set"),
            (usable[0] with { Certificate = null }, "the broker requires a certificate of the client"),
        ];
        foreach ((TlsOptions options, string reason) in wrong)
        {
            await using KafkaClient client = Create(node, options);
            KafkaException refused = await Assert.ThrowsAnyAsync<KafkaException>(() => client.ConnectAsync(Cancellation));
            Assert.Contains(reason, refused.Message, StringComparison.Ordinal);
        }
    }

    private static KafkaClient Create(ConfiguredNode node, TlsOptions tls) =>
        KafkaClient.Create(
            ClientOptions.For(node.Bootstrap) with
            {
                Security = new ClientSecurity { Protocol = SecurityProtocol.Ssl, Tls = tls },
            }
        );

    private static Task<ConfiguredNode> StartWithTokensAsync() =>
        ConfiguredNode.StartAsync(
            "SASL_PLAINTEXT",
            new()
            {
                ["sasl.enabled.mechanisms"] = "OAUTHBEARER",
                ["listener.name.sasl_plaintext.oauthbearer.sasl.jaas.config"] =
                    "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub=\"node\";",
                ["sasl.mechanism.inter.broker.protocol"] = "OAUTHBEARER",
            }
        );

    private static async Task RoundTripAsync(KafkaClient client)
    {
        await using var producer = new Producer(client);
        await producer.ProduceAsync(new ProducerRecord("t", "hello"u8.ToArray()), Cancellation);
        await using var consumer = new Consumer(client, new ConsumerOptions { GroupId = "g", OffsetReset = OffsetReset.Earliest });
        consumer.Subscribe(["t"]);
        await foreach (ConsumedRecord record in consumer.ReadAsync(Cancellation))
        {
            Assert.Equal("hello"u8.ToArray(), record.Value.ToArray());
            break;
        }
    }

    private sealed class Identity
    {
        private int calls;

        public int Calls => calls;

        public Task<OAuthToken> GetTokenAsync(CancellationToken cancellation)
        {
            Interlocked.Increment(ref calls);
            DateTimeOffset now = TimeProvider.System.GetUtcNow(),
                expiry = now.AddHours(1);
            string token = TokenClaims.WriteUnsecured(
                new Dictionary<string, object>
                {
                    ["sub"] = "alice",
                    ["iat"] = now.ToUnixTimeSeconds() - 1.0,
                    ["exp"] = expiry.ToUnixTimeSeconds() + 0.0,
                }
            );
            return Task.FromResult(
                new OAuthToken(token, expiry) { Extensions = new Dictionary<string, string> { ["logicalCluster"] = "lkc-1" } }
            );
        }
    }
}
