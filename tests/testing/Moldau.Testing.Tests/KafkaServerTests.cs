using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Hosting;
using Moldau.Protocol;

namespace Moldau.Testing.Tests;

public sealed class KafkaServerTests(ITestOutputHelper output) : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("moldau-hosting-").FullName;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Records_outlive_the_server()
    {
        var options = new KafkaServerOptions { DataDirectory = folder, Listen = "127.0.0.1:0" };
        string cluster;
        await using (KafkaServer before = await KafkaServer.StartAsync(options, Cancellation))
        {
            cluster = before.ClusterId;
            await ProduceAsync(before, "orders");
        }

        await using KafkaServer after = await KafkaServer.StartAsync(options, Cancellation);
        Assert.Equal(cluster, after.ClusterId);
        await using KafkaClient client = KafkaClient.Create(after.BootstrapServers);
        IReadOnlyList<ListedOffset> ends = await client.Admin.Partitions.ListOffsetsAsync(
            [new TopicPartition("orders", 0)],
            OffsetSpec.Latest,
            cancellation: Cancellation
        );
        Assert.Equal(1, ends[0].Offset);
    }

    [Fact]
    public async Task A_cluster_serves_clients_while_a_node_is_stopped()
    {
        using var log = new OutputLog(output);
        await using KafkaServer server = await KafkaServer.StartAsync(
            new KafkaServerOptions
            {
                DataDirectory = folder,
                Listen = "127.0.0.1:0",
                Nodes = 3,
                LoggerFactory = log,
            },
            Cancellation
        );
        string all = server.BootstrapServers;
        await server.StopNodeAsync(2);
        Assert.Equal(2, server.BootstrapServers.Split(',').Length);
        await ProduceAsync(server, "orders");
        await server.StartNodeAsync(2, Cancellation);
        Assert.Equal(all, server.BootstrapServers);
        Assert.Equal(["node1", "node2", "node3"], Directory.GetDirectories(folder).Select(Path.GetFileName).Order());
    }

    [Theory]
    [InlineData(0, "127.0.0.1:0", "num.partitions", "1", "Nodes = 0: expected 1 to 9")]
    [InlineData(1, "127.0.0.1", "num.partitions", "1", "Listen = 127.0.0.1: expected HOST:PORT")]
    [InlineData(1, "127.0.0.1:0", "num.partitions", "many", "num.partitions")]
    [InlineData(1, "127.0.0.1:0", "moldau.auto.balance.enable", "true", "runs inside another program")]
    public async Task Wrong_options_are_refused(int nodes, string listen, string key, string value, string message)
    {
        var options = new KafkaServerOptions
        {
            DataDirectory = folder,
            Nodes = nodes,
            Listen = listen,
            Configuration = new Dictionary<string, string> { [key] = value },
        };
        KafkaServerException refused = await Assert.ThrowsAsync<KafkaServerException>(() => KafkaServer.StartAsync(options, Cancellation));
        Assert.Contains(message, refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_cluster_does_not_start_beside_the_data_of_a_single_node()
    {
        var single = new KafkaServerOptions { DataDirectory = folder, Listen = "127.0.0.1:0" };
        await using (await KafkaServer.StartAsync(single, Cancellation)) { }
        Assert.Equal(
            $"{folder} has the data of a single node: set Nodes = 1, or another DataDirectory",
            (await Assert.ThrowsAsync<KafkaServerException>(() => KafkaServer.StartAsync(single with { Nodes = 3 }, Cancellation))).Message
        );
    }

    [Fact]
    public async Task A_copy_of_the_data_starts_only_when_its_original_has_stopped()
    {
        var original = new KafkaServerOptions { DataDirectory = Path.Combine(folder, "original"), Listen = "127.0.0.1:0" };
        KafkaServerOptions copy = original with { DataDirectory = Path.Combine(folder, "copy") };
        await using (await KafkaServer.StartAsync(original, Cancellation))
        {
            await AssertCopyIsRefusedAsync(original.DataDirectory, copy.DataDirectory);
        }

        Directory.Delete(copy.DataDirectory, recursive: true);
        Directory.Move(original.DataDirectory, copy.DataDirectory);
        await using KafkaServer moved = await KafkaServer.StartAsync(copy, Cancellation);
        await ProduceAsync(moved, "orders");
    }

    [Fact, Trait("category", "full")]
    public async Task A_copy_is_refused_also_if_its_original_is_slow_to_answer()
    {
        using var port = new PortReservation();
        await using var relay = new SlowRelay(port.Port, TimeSpan.FromSeconds(3));
        var original = new KafkaServerOptions
        {
            DataDirectory = Path.Combine(folder, "original"),
            Listen = $"127.0.0.1:{port.Port}",
            Configuration = new Dictionary<string, string> { ["advertised.listeners"] = $"PLAINTEXT://127.0.0.1:{relay.Port}" },
        };
        await using KafkaServer running = await KafkaServer.StartAsync(original, Cancellation);
        await AssertCopyIsRefusedAsync(original.DataDirectory, Path.Combine(folder, "copy"));
    }

    [Fact]
    public async Task A_moved_node_says_so_if_it_cannot_tell_what_runs_at_its_old_address()
    {
        var options = new KafkaServerOptions { DataDirectory = folder, Listen = "127.0.0.1:0" };
        await using (await KafkaServer.StartAsync(options, Cancellation)) { }
        using var nothing = new PortReservation();
        await using var relay = new SlowRelay(nothing.Port, TimeSpan.Zero);
        await File.WriteAllTextAsync(Path.Combine(folder, "moldau-address"), $"127.0.0.1:{relay.Port}", Cancellation);

        using var log = new OutputLog(output);
        await using KafkaServer moved = await KafkaServer.StartAsync(options with { LoggerFactory = log }, Cancellation);
        Assert.Single(log.Lines, line => line.Contains($"still runs at 127.0.0.1:{relay.Port}: ", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_server_without_a_folder_is_refused() =>
        Assert.Equal(
            "set DataDirectory, the folder for the data",
            (await Assert.ThrowsAsync<KafkaServerException>(() => KafkaServer.StartAsync(new KafkaServerOptions(), Cancellation))).Message
        );

    public void Dispose() => Directory.Delete(folder, recursive: true);

    private static async Task AssertCopyIsRefusedAsync(string original, string copy)
    {
        Directory.CreateDirectory(copy);
        foreach (string name in (string[])["meta.properties", "moldau-address"])
            File.Copy(Path.Combine(original, name), Path.Combine(copy, name));
        var options = new KafkaServerOptions { DataDirectory = copy, Listen = "127.0.0.1:0" };
        KafkaServerException refused = await Assert.ThrowsAsync<KafkaServerException>(() => KafkaServer.StartAsync(options, Cancellation));
        Assert.Contains("is a copy: node 1 of its cluster runs at 127.0.0.1:", refused.Message, StringComparison.Ordinal);
    }

    private static async Task ProduceAsync(KafkaServer server, string topic)
    {
        await using KafkaClient client = KafkaClient.Create(server.BootstrapServers);
        await using var producer = new Producer(client);
        await producer.ProduceAsync(new ProducerRecord(topic, "x"u8.ToArray()), Cancellation);
    }
}
