using System.Security.Cryptography.X509Certificates;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Security;
using Moldau.Fixtures.Certificates;

namespace Moldau.Broker.Tests.Node.Tls;

/// <summary>New certificates that are not valid at the time do not replace one that is.</summary>
public sealed class OutdatedRenewalTests : IDisposable
{
    private static readonly TimeSpan AfterCheck = TimeSpan.FromSeconds(11);

    private readonly NodeStores stores = new(),
        next = new();
    private readonly string file = Path.GetTempFileName();

    public void Dispose() => File.Delete(file);

    [Fact]
    public void An_expired_certificate_in_the_file_does_not_replace_a_valid_one() =>
        Run(async world =>
        {
            Save(next.Authority.Issue("CN=server", ["node"], until: world.Time.GetUtcNow().AddDays(-1)));
            await world.Scheduler.Delay(AfterCheck);
            await ConnectsAsync(world, stores);
        });

    [Fact]
    public void A_certificate_is_used_from_the_time_on_at_which_it_becomes_valid() =>
        Run(async world =>
        {
            Save(next.Authority.Issue("CN=server", ["node"], from: world.Time.GetUtcNow().AddSeconds(30)));
            await world.Scheduler.Delay(AfterCheck);
            await ConnectsAsync(world, stores);
            await world.Scheduler.Delay(3 * AfterCheck);
            await ConnectsAsync(world, next);
        });

    [Fact]
    public void A_dynamic_change_to_an_expired_certificate_is_refused() =>
        Run(async world =>
        {
            string expired = Path.GetTempFileName();
            File.WriteAllText(
                expired,
                TestAuthority.KeyStorePem(stores.Authority.Issue("CN=server", ["node"], until: world.Time.GetUtcNow().AddDays(-1)))
            );
            await using var client = new KafkaClient(
                new ClientOptions { BootstrapServers = ["node:9092"] },
                world.World.Driver.Transport,
                world.Scheduler
            );
            KafkaException refused = await Assert.ThrowsAnyAsync<KafkaException>(() =>
                client.Admin.Configs.AlterAsync(
                    new ConfigResource(ConfigResourceType.Broker, "1"),
                    [new ConfigChange("listener.name.ssl.ssl.keystore.location", ConfigOperation.Set, expired)]
                )
            );
            File.Delete(expired);
            Assert.Contains("the new certificate has expired", refused.Message);
        });

    [Fact]
    public void A_client_keeps_its_valid_certificate_when_the_file_gets_an_expired_one() =>
        TlsWorld.Run([.. stores.Of(stores.Authority.Issue("CN=server", ["driver"])), ("ssl.client.auth", "required")], async world =>
        {
            Save(stores.Authority.Issue("CN=client"));
            string trusted = stores.Authority.Pem;
            ClientSecurity client = ClientSecurity.FromProperties(key =>
                key switch
                {
                    "security.protocol" => "SSL",
                    "ssl.truststore.certificates" => trusted,
                    "ssl.keystore.location" => file,
                    _ => null,
                }
            );
            await world.ConnectAsync(client);
            Save(stores.Authority.Issue("CN=client", until: world.Scheduler.Time.GetUtcNow().AddDays(-1)));
            await world.ConnectAsync(client);
            Assert.Equal("User:CN=client", world.Principal);
        });

    private void Run(Func<NodeWorld, Task> scenario)
    {
        Save(stores.Authority.Issue("CN=server", ["node"]));
        NodeWorld.Run(scenario, ("listeners", "PLAINTEXT://node:9092,SSL://node:9093"), ("ssl.keystore.location", file));
    }

    private static async Task ConnectsAsync(NodeWorld world, NodeStores trusted)
    {
        await using var client = new KafkaClient(
            new ClientOptions { BootstrapServers = ["node:9093"], Security = trusted.Client() },
            world.World.Driver.Transport,
            world.Scheduler
        );
        await client.ConnectAsync();
    }

    private void Save(X509Certificate2 certificate) => File.WriteAllText(file, TestAuthority.KeyStorePem(certificate));
}
