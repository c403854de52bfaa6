using System.Security.Cryptography.X509Certificates;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Security;
using Moldau.Fixtures.Certificates;

namespace Moldau.Broker.Tests.Node.Tls;

/// <summary>A listener with mTLS whose CA is renewed. Both CAs have the same name, and no certificate has a key identifier.</summary>
public sealed class TrustRenewalTests : IDisposable
{
    private const string Location = "listener.name.ssl.ssl.truststore.location",
        Damaged = "-----BEGIN CERTIFICATE-----";

    private static readonly TimeSpan NextCheck = TimeSpan.FromSeconds(11);

    private readonly TestAuthority old = new(),
        renewed = new();
    private readonly string folder = Directory.CreateTempSubdirectory("moldau-trust-").FullName;

    public TrustRenewalTests()
    {
        File.WriteAllText(Keystore, TestAuthority.KeyStorePem(old.Issue("CN=server", ["node"])));
        File.WriteAllText(Truststore, old.Pem);
    }

    private string Keystore => Path.Join(folder, "keystore");

    private string Truststore => Path.Join(folder, "truststore");

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Fact]
    public void Listener_and_client_trust_each_of_two_CAs_with_the_same_name_and_no_third()
    {
        File.WriteAllText(Truststore, $"{old.Pem}\n{renewed.Pem}");
        Run(async world =>
        {
            await ConnectAsync(world, Client(old, trusted: $"{renewed.Pem}\n{old.Pem}"));
            await ConnectAsync(world, Client(renewed, trusted: $"{old.Pem}\n{renewed.Pem}"));
            await AssertRefusedAsync(world, Client(new TestAuthority(), old.Pem));
        });
    }

    [Fact]
    public void Setting_the_truststore_to_its_present_location_reads_it_at_once_and_another_location_is_refused() =>
        Run(async world =>
        {
            File.WriteAllText(Truststore, Damaged);
            Assert.Contains(
                Truststore,
                (await Assert.ThrowsAnyAsync<KafkaException>(() => SetAsync(world, (Location, Truststore)))).Message
            );
            File.WriteAllText(Truststore, renewed.Pem);
            await SetAsync(world, (Location, Truststore));
            await ConnectAsync(world, Client(renewed, old.Pem));

            File.WriteAllText(Truststore, old.Pem);
            await SetAsync(world, (Location, Truststore), ("listener.name.ssl.ssl.keystore.location", Keystore));
            await AssertRefusedAsync(world, Client(renewed, old.Pem));
            KafkaException refused = await Assert.ThrowsAnyAsync<KafkaException>(() => SetAsync(world, (Location, Keystore)));
            Assert.Contains("cannot be updated dynamically", refused.Message);
        });

    [Fact]
    public void Restating_the_truststore_needs_an_existing_listener_but_no_usable_keystore() =>
        Run(async world =>
        {
            File.WriteAllText(Keystore, Damaged);
            File.WriteAllText(Truststore, renewed.Pem);
            await SetAsync(world, (Location, Truststore));
            await ConnectAsync(world, Client(renewed, old.Pem));
            await Assert.ThrowsAnyAsync<KafkaException>(() => SetAsync(world, ("listener.name.ssl.ssl.keystore.location", Keystore)));
            await Assert.ThrowsAnyAsync<KafkaException>(() => SetAsync(world, ("listener.name.sll.ssl.truststore.location", Truststore)));
        });

    [Fact]
    public void A_listener_prefers_a_valid_certificate_to_an_expired_one_with_host_names()
    {
        X509Certificate2 valid = old.Issue("CN=node");
        X509Certificate2Collection entries = [old.Issue("CN=node", ["node"], new DateTimeOffset(valid.NotBefore).AddDays(1)), valid];
        File.WriteAllBytes(Keystore, entries.Export(X509ContentType.Pkcs12)!);
        Run(world => ConnectAsync(world, Client(old, old.Pem)));
    }

    [Fact]
    public void A_listener_reloads_each_store_while_the_other_is_unusable() =>
        Run(async world =>
        {
            File.Delete(Keystore);
            File.WriteAllText(Truststore, renewed.Pem);
            await world.Scheduler.Delay(NextCheck);
            await ConnectAsync(world, Client(renewed, old.Pem));
            await AssertRefusedAsync(world, Client(old, old.Pem));

            File.WriteAllText(Keystore, TestAuthority.KeyStorePem(renewed.Issue("CN=server", ["node"])));
            File.WriteAllText(Truststore, Damaged);
            await world.Scheduler.Delay(NextCheck);
            await ConnectAsync(world, Client(renewed, renewed.Pem));
        });

    [Fact]
    public void A_client_reloads_its_truststore_while_its_keystore_is_damaged() =>
        Run(async world =>
        {
            ClientSecurity client = Client(old, renewed.Pem);
            await AssertRefusedAsync(world, client);
            File.WriteAllText(Path.Join(folder, "client-keys"), Damaged);
            File.WriteAllText(Path.Join(folder, "client-trust"), old.Pem);
            await ConnectAsync(world, client);
        });

    [Theory]
    [InlineData(TestAuthority.ServerAuthentication, "1.3.6.1.5.5.7.3.2", 2035)]
    [InlineData(TestAuthority.ServerAuthentication, "1.3.6.1.5.5.7.3.2", 2045)]
    [InlineData(null, null, 2045)]
    public void Listener_and_client_each_present_their_entry_of_one_keystore(string? serverUsage, string? clientUsage, int clientUntil)
    {
        X509Certificate2Collection entries =
        [
            old.Issue("CN=server", ["node"], new DateTimeOffset(2040, 1, 1, 0, 0, 0, TimeSpan.Zero), usage: serverUsage),
            old.Issue(
                "CN=client",
                clientUsage is null ? null : ["other"],
                new DateTimeOffset(clientUntil, 1, 1, 0, 0, 0, TimeSpan.Zero),
                usage: clientUsage
            ),
        ];
        File.WriteAllBytes(Keystore, entries.Export(X509ContentType.Pkcs12)!);
        Run(world => ConnectAsync(world, ClientWith(Keystore, Truststore)));
    }

    private static ClientSecurity ClientWith(string keystore, string truststore) =>
        ClientSecurity.FromProperties(key =>
            key switch
            {
                "security.protocol" => "SSL",
                "ssl.keystore.location" => keystore,
                "ssl.truststore.location" => truststore,
                _ => null,
            }
        );

    private static async Task SetAsync(NodeWorld world, params (string Key, string Value)[] changes)
    {
        await using var client = new KafkaClient(
            new ClientOptions { BootstrapServers = ["node:9092"] },
            world.World.Driver.Transport,
            world.Scheduler
        );
        await client.Admin.Configs.AlterAsync(
            new ConfigResource(ConfigResourceType.Broker, "1"),
            [.. changes.Select(static change => new ConfigChange(change.Key, ConfigOperation.Set, change.Value))]
        );
    }

    private static async Task ConnectAsync(NodeWorld world, ClientSecurity security)
    {
        await using var client = new KafkaClient(
            new ClientOptions { BootstrapServers = ["node:9093"], Security = security },
            world.World.Driver.Transport,
            world.Scheduler
        );
        await client.ConnectAsync();
    }

    private static async Task AssertRefusedAsync(NodeWorld world, ClientSecurity security) =>
        await Assert.ThrowsAnyAsync<KafkaException>(() => ConnectAsync(world, security));

    private ClientSecurity Client(TestAuthority issuer, string trusted)
    {
        string keystore = Path.Join(folder, "client-keys"),
            truststore = Path.Join(folder, "client-trust");
        File.WriteAllText(keystore, TestAuthority.KeyStorePem(issuer.Issue("CN=client")));
        File.WriteAllText(truststore, trusted);
        return ClientWith(keystore, truststore);
    }

    private void Run(Func<NodeWorld, Task> scenario) =>
        NodeWorld.Run(
            scenario,
            ("listeners", "PLAINTEXT://node:9092,SSL://node:9093"),
            ("ssl.client.auth", "required"),
            ("ssl.keystore.location", Keystore),
            ("ssl.truststore.location", Truststore)
        );
}
