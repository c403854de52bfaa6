using System.Net;
using System.Net.Http.Headers;
using System.Text;
using Moldau.Cli.Fixtures.Consoles;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.DataFiles;
using Moldau.Operations.AutoBalancing;
using Moldau.Processes;
using Moldau.Protocol;
using Moldau.Tables;

namespace Moldau.Cli.Tests.Services;

/// <summary>Follows docs/security/secure-cluster.md with every service on, under a default quota that would stall each of them.</summary>
public sealed class AddedNodeTests : IAsyncDisposable
{
    private const int Added = 4;

    private readonly ServiceCluster cluster = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("category", "long")]
    public async Task Every_service_works_through_a_node_that_is_added_and_its_removal_leaves_no_ACL()
    {
        string addresses = string.Join(',', Enumerable.Range(0, 3).Select(static _ => ServiceCluster.NextAddress()));
        await cluster.RunAsync("security", "init", cluster.Folder, "--cluster", addresses);
        await cluster.EnableServicesAsync(3);
        await cluster.StartAsync(3);
        await using KafkaClient admin = cluster.Connect("admin", cluster.AdminPassword);
        await PrepareAsync(admin);

        Finished added = await cluster.RunAsync("security", "init", cluster.Folder, "--add", ServiceCluster.NextAddress());
        Assert.Contains("moldau acl add CN=node4 cluster-action,describe cluster", added.Output, StringComparison.Ordinal);
        await cluster.RunAsync("acl", "add", "CN=node4", "cluster-action,describe", "cluster");
        await cluster.StartAsync(1);

        await UseRegistryAsync();
        await UseConsoleAsync();
        await UseAuditLogAsync(admin);
        await cluster.UntilAsync("node 4 balances", async () =>
            (await admin.Admin.Topics.ListAsync(Cancellation)).Any(static topic =>
                topic.Name == "orders" && topic.Partitions.Any(static partition => partition.Isr.Contains(Added))
            )
        );
        await UseTablesAsync(admin);
        await UseObjectStorageAsync(admin);
        Assert.Equal(["would delete orders"], (await cluster.RunAsync("topic", "delete", "*", "--dry-run")).Lines);

        Assert.Equal(0, await cluster.Node(Added).StopAsync());
        Finished removed = await cluster.RunAsync("cluster", "unregister", $"{Added}");
        Assert.Equal(
            ["deleted allow User:CN=node4 cluster-action cluster", "deleted allow User:CN=node4 describe cluster", "unregistered broker 4"],
            removed.Lines.Order(StringComparer.Ordinal)
        );
    }

    public ValueTask DisposeAsync() => cluster.DisposeAsync();

    private static async Task PrepareAsync(KafkaClient admin)
    {
        // The broker with the lowest id that has the key balances.
        foreach (string broker in (string[])["1", "2", "3"])
            await admin.Admin.Configs.AlterAsync(
                new ConfigResource(ConfigResourceType.Broker, broker),
                [new ConfigChange(AutoBalanceOptions.EnableKey, ConfigOperation.Set, "false")],
                cancellation: Cancellation
            );
        await admin.Admin.ScramUsers.SetAsync("eve", "secret", cancellation: Cancellation);
        await SetQuotasAsync("admin", 1e9);
        await SetQuotasAsync(null, 1);
        (await admin.Admin.Topics.CreateAsync([new NewTopic("orders", 12)], cancellation: Cancellation))[0].ThrowIfFailed();
        await using var producer = new Producer(admin);
        await producer.ProduceAsync(new ProducerRecord("orders", "one"u8.ToArray()), Cancellation);

        Task SetQuotasAsync(string? user, double rate) =>
            admin.Admin.Quotas.AlterAsync(
                [new QuotaEntityPart(QuotaEntityType.User, user)],
                new Dictionary<string, double?> { ["producer_byte_rate"] = rate, ["consumer_byte_rate"] = rate },
                cancellation: Cancellation
            );
    }

    private async Task UseRegistryAsync()
    {
        using var http = new HttpClient { BaseAddress = new Uri(cluster.RegistryOf(Added)) };
        string login = Convert.ToBase64String(Encoding.UTF8.GetBytes($"admin:{cluster.AdminPassword}"));
        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Basic", login);
        // The first request creates the topics of schemas and transactions, which may outlast it on a busy machine.
        await cluster.UntilAsync("the registry of node 4 accepts a schema", async () =>
        {
            using var schema = new StringContent("""{"schema":"\"string\""}""", Encoding.UTF8, "application/json");
            using HttpResponseMessage registered = await http.PostAsync("subjects/orders-value/versions", schema, Cancellation);
            return registered.StatusCode == HttpStatusCode.OK;
        });
    }

    private async Task UseConsoleAsync()
    {
        using var browser = new Browser(cluster.ConsoleOf(Added), "admin");
        await browser.LogInAsync(cluster.AdminPassword);
        await browser.UntilAsync("schemas", "orders-value");
    }

    private async Task UseAuditLogAsync(KafkaClient admin)
    {
        await using KafkaClient eve = cluster.Connect("eve", "secret");
        await Assert.ThrowsAnyAsync<KafkaException>(() =>
            eve.Admin.Configs.DescribeAsync(new ConfigResource(ConfigResourceType.Broker, $"{Added}"), cancellation: Cancellation)
        );
        await cluster.UntilAsync("the audit topic exists", async () =>
            (await admin.Admin.Topics.DescribeAsync(["audit"], Cancellation))[0].Error == ErrorCode.None
        );
        await using var consumer = new Consumer(admin, new ConsumerOptions { OffsetReset = OffsetReset.Earliest });
        consumer.Assign([new TopicPartition("audit", 0)]);
        await cluster.UntilAsync("node 4 has recorded the refusal", async () =>
            (await consumer.PollAsync(TimeSpan.FromMilliseconds(200), Cancellation)).Any(static record =>
                Encoding.UTF8.GetString(record.Value.Span).Contains("User:eve", StringComparison.Ordinal)
            )
        );
    }

    // Both topics have their only replica on the new node.
    private async Task UseObjectStorageAsync(KafkaClient admin)
    {
        Dictionary<string, string> tiered = new() { ["remote.storage.enable"] = "true", ["internal.segment.bytes"] = "2800" };
        int[] replicas = [Added];
        NewTopic[] topics = [new("saved") { Assignment = [replicas] }, new("tiered") { Assignment = [replicas], Configs = tiered }];
        foreach (var created in await admin.Admin.Topics.CreateAsync(topics, cancellation: Cancellation))
            created.ThrowIfFailed();
        await using var producer = new Producer(admin);
        await producer.ProduceAsync(new ProducerRecord("saved", "saved by node 4"u8.ToArray()), Cancellation);
        for (int i = 0; i < 2; i++)
            await producer.ProduceAsync(new ProducerRecord("tiered", new byte[2000]), Cancellation);

        await cluster.UntilAsync("node 4 has tiered a segment", async () =>
            await admin.Admin.Partitions.ListOffsetsAsync([new("tiered", 0)], OffsetSpec.LatestTiered, cancellation: Cancellation)
                is [{ Offset: 0 }]
        );
        await cluster.UntilAsync("node 4 has saved the record", () => Task.FromResult(BackupHas("saved by node 4"u8.ToArray())));
        await cluster.RunAsync("topic", "delete", "saved", "tiered", "--yes");
    }

    private bool BackupHas(byte[] value)
    {
        try
        {
            return Directory
                .EnumerateFiles(cluster.Store, "*", SearchOption.AllDirectories)
                .Any(file => File.ReadAllBytes(file).AsSpan().IndexOf(value) >= 0);
        }
        catch (IOException)
        {
            // An upload has been renamed meanwhile.
            return false;
        }
    }

    // The workers get the tables in turn, so that each of the four has one.
    private async Task UseTablesAsync(KafkaClient admin)
    {
        var tables = new TableAdmin(admin);
        for (int i = 0; i < Added; i++)
        {
            var definition = new TableDefinition($"orders{i}", "orders", Path.Combine(cluster.Lake, $"orders{i}"))
            {
                ValueFormat = ColumnFormat.Text,
                CommitInterval = TimeSpan.FromMilliseconds(100),
            };
            await tables.CreateAsync(definition, Cancellation);
        }

        await cluster.UntilAsync("the worker of node 4 has a table with its row", async () =>
            (await tables.ListAsync(Cancellation)).Any(static table =>
                table.Status is { Owner: "broker-4", Rows: 1, State: TableState.Running }
            )
        );
    }
}
