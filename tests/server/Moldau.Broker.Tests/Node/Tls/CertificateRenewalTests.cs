using System.Security.Cryptography.X509Certificates;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Fixtures.Certificates;

namespace Moldau.Broker.Tests.Node.Tls;

/// <summary>New certificates for a node that runs: through its dynamic configuration, and in the same file.</summary>
public sealed class CertificateRenewalTests : IDisposable
{
    private readonly NodeStores stores = new();
    private readonly string file = Path.GetTempFileName();

    public void Dispose() => File.Delete(file);

    [Fact]
    public void A_replaced_file_is_used_and_a_damaged_one_is_not() =>
        Run(
            async (world, client) =>
            {
                Save(stores.Authority.Issue("CN=server", ["node"], until: new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero)));
                await world.Scheduler.Delay(TimeSpan.FromSeconds(11));
                await ConnectsAsync(world);
                File.WriteAllText(file, "-----BEGIN CERTIFICATE-----");
                await world.Scheduler.Delay(TimeSpan.FromSeconds(11));
                await ConnectsAsync(world);

                // Another authority: clients that trust only the first one notice which certificate is used.
                var other = new NodeStores();
                Save(other.Authority.Issue("CN=server", ["node"]));
                await world.Scheduler.Delay(TimeSpan.FromSeconds(11));
                await Assert.ThrowsAsync<KafkaConnectionException>(() => ConnectsAsync(world));
                await ConnectsAsync(world, other);
            }
        );

    [Fact]
    public void Dynamic_keys_replace_the_certificate_and_wrong_ones_are_refused() =>
        Run(
            async (world, client) =>
            {
                var other = new NodeStores();
                X509Certificate2 renewed = other.Authority.Issue("CN=server", ["node"]);
                KafkaException refused = await Assert.ThrowsAnyAsync<KafkaException>(() =>
                    ChangeAsync(client, ("listener.name.ssl.ssl.keystore.location", "/nowhere.pem"))
                );
                Assert.Contains("/nowhere.pem: the file does not exist", refused.Message);
                await ConnectsAsync(world);

                string next = Path.GetTempFileName();
                File.WriteAllText(next, TestAuthority.KeyStorePem(renewed));
                await ChangeAsync(client, ("listener.name.ssl.ssl.keystore.location", next));
                await world.Scheduler.Delay(TimeSpan.FromSeconds(1));
                await ConnectsAsync(world, other);
                File.Delete(next);
            }
        );

    private static Task ChangeAsync(KafkaClient client, params (string Key, string Value)[] changes) =>
        client.Admin.Configs.AlterAsync(
            new ConfigResource(ConfigResourceType.Broker, "1"),
            [.. changes.Select(static change => new ConfigChange(change.Key, ConfigOperation.Set, change.Value))]
        );

    private async Task ConnectsAsync(NodeWorld world, NodeStores? trusted = null)
    {
        await using var client = new KafkaClient(
            new ClientOptions { BootstrapServers = ["node:9093"], Security = (trusted ?? stores).Client() },
            world.World.Driver.Transport,
            world.Scheduler
        );
        await client.ConnectAsync();
    }

    private void Save(X509Certificate2 certificate) => File.WriteAllText(file, TestAuthority.KeyStorePem(certificate));

    private void Run(Func<NodeWorld, KafkaClient, Task> scenario)
    {
        File.WriteAllText(file, TestAuthority.KeyStorePem(stores.Authority.Issue("CN=server", ["node"])));
        NodeWorld.Run(
            async world =>
            {
                await using var client = new KafkaClient(
                    new ClientOptions { BootstrapServers = ["node:9092"] },
                    world.World.Driver.Transport,
                    world.Scheduler
                );
                await scenario(world, client);
            },
            ("listeners", "PLAINTEXT://node:9092,SSL://node:9093"),
            ("ssl.keystore.location", file)
        );
    }
}
