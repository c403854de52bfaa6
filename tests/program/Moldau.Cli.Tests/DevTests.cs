using System.Text.Json;
using Moldau.Cli.Fixtures.Consoles;
using Moldau.Operations;
using Moldau.Processes;
using Moldau.Starting;

namespace Moldau.Cli.Tests;

public sealed class DevTests(MoldauCli cli)
{
    [Fact]
    [Trait("category", "long")]
    public async Task Nodes_of_a_development_cluster_stop_and_start_by_their_number_and_keep_their_data()
    {
        string data = cli.PathOf(MoldauCli.NewName("dev"));
        int port = FreePorts.NextForDev(2);
        string bootstrap = $"127.0.0.1:{port},127.0.0.1:{port + 1}";
        string[] command = ["dev", "--nodes", "2", "--data", data, "--listen", $"127.0.0.1:{port}", "--set", "min.insync.replicas=1"];
        await DevCluster.RunAsync(command, async _ =>
        {
            (await cli.RunAsync("topic", "create", "kept", "--bootstrap", bootstrap)).Succeeded();
            (await cli.RunWithInputAsync("0\n1\n", "produce", "kept", "--bootstrap", bootstrap)).Succeeded();
            JsonElement status = await cli.JsonAsync("cluster", "status", "--bootstrap", bootstrap);
            Assert.Equal((2, true), (status.GetProperty("brokers").GetArrayLength(), status.GetProperty("healthy").GetBoolean()));
        });
        Finished other = await cli.RunAsync("dev", "--nodes", "3", "--data", data);
        Assert.Equal(2, other.ExitCode);
        Assert.Contains("has the data of 2 nodes", other.Errors, StringComparison.Ordinal);
        await DevCluster.RunAsync(command, async process =>
        {
            Assert.Equal(
                ["0", "1"],
                (await cli.RunAsync("consume", "kept", "--from", "beginning", "--exit-at-end", "--bootstrap", bootstrap)).Succeeded().Lines
            );
            await process.StandardInput.WriteLineAsync("2");
            await DevCluster.ReadUntilAsync(process, "Node 2 is down.");
            await process.StandardInput.WriteLineAsync("2");
            await DevCluster.ReadUntilAsync(process, "Node 2 is up.");
            // Neither of two nodes can start without the other.
            foreach (string node in (string[])["1", "2"])
            {
                await process.StandardInput.WriteLineAsync(node);
                await DevCluster.ReadUntilAsync(process, $"Node {node} is down.");
            }

            await process.StandardInput.WriteLineAsync("1\n2");
            await DevCluster.ReadUntilAsync(process, "Node 2 is starting.");
            // They become ready in any order.
            await DevCluster.ReadUntilAsync(process, static line => line is "Node 1 is up." or "Node 2 is up.");
            await DevCluster.ReadUntilAsync(process, static line => line is "Node 1 is up." or "Node 2 is up.");
        });
    }

    [Fact]
    [Trait("category", "full")]
    public async Task The_nodes_of_a_development_cluster_share_a_console_and_a_registry_that_outlive_each_of_them()
    {
        int web = FreePorts.NextPair(),
            port = FreePorts.NextForDev(3);
        string[] cluster = ["dev", "--nodes", "3", "--data", cli.PathOf(MoldauCli.NewName("dev")), "--listen", $"127.0.0.1:{port}"];
        string[] services = ["--console", $"{web}", "--registry", $"{web + 1}"];
        await DevCluster.RunAsync([.. cluster, .. services], async process =>
        {
            await process.StandardInput.WriteLineAsync("1");
            await DevCluster.ReadUntilAsync(process, "Node 1 is down.");
            using var console = new Browser($"http://127.0.0.1:{web}/");
            using var registry = new Browser($"http://127.0.0.1:{web + 1}/");
            await registry.UntilAsync("subjects", static page => page == "[]");
            await console.UntilAsync("topics?internal=1", "_schemas");
        });
    }

    [Theory]
    [InlineData(0, "127.0.0.1:9092", "--nodes 0: expected 1 to 9")]
    [InlineData(10, "127.0.0.1:9092", "--nodes 10: expected 1 to 9")]
    [InlineData(3, "here", "--listen here: expected HOST:PORT, for example 127.0.0.1:9092")]
    [InlineData(3, "127.0.0.1:65534", "--listen 127.0.0.1:65534: expected HOST:PORT, for example 127.0.0.1:9092")]
    public void Invalid_options_are_refused(int nodes, string listen, string message) =>
        Assert.Equal(message, Assert.Throws<UsageException>(() => new DevSettings(nodes, cli.PathOf("never"), listen, []).Load()).Message);
}
