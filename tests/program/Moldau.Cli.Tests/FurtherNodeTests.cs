using System.Diagnostics;
using Moldau.Commands.Security;
using Moldau.Processes;

namespace Moldau.Cli.Tests;

/// <summary>Adds a node to a secured cluster, as docs/security/secure-cluster.md says.</summary>
public sealed class FurtherNodeTests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("moldau-further-").FullName;
    private readonly List<Process> nodes = [];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private string Cluster => Path.Combine(folder, "cluster");

    private string Admin => Path.Combine(Cluster, "admin.properties");

    [Fact]
    public async Task A_further_node_joins_with_the_ACLs_of_earlier_releases_and_loses_them_when_it_is_removed()
    {
        (await RunAsync("security", "init", Cluster, "--cluster", $"127.0.0.1:{FreePorts.NextForCluster()}")).Succeeded();
        (await RunAsync("security", "init", Cluster, "--add", $"127.0.0.1:{FreePorts.NextForCluster()}")).Succeeded();

        await StartAsync(1);
        (await RunAsync("acl", "add", "CN=node2", "all", "cluster", "topic:*", "--command-config", Admin)).Succeeded();
        await StartAsync(2);
        string[] create = ["topic", "create", "orders", "--partitions", "2", "--replication-factor", "2"];
        (await RunAsync([.. create, "--config", "min.insync.replicas=2", "--command-config", Admin])).Succeeded();
        (
            await ChildProcess.RunAsync(
                MoldauCli.Executable,
                ["produce", "orders", "--command-config", Admin],
                "a\nb\nc\n",
                null,
                TimeSpan.FromMinutes(1),
                Cancellation
            )
        ).Succeeded();

        string[] unregister = ["cluster", "unregister", "2", "--command-config", Admin];
        Assert.Contains("would delete allow User:CN=node2 all topic:*", (await RunAsync([.. unregister, "--dry-run"])).Succeeded().Lines);
        UnixSignal.Terminate(nodes[1]);
        await nodes[1].WaitForExitAsync(Cancellation);
        (await RunAsync(unregister)).Succeeded();
        Assert.Empty((await RunAsync("acl", "list", "--command-config", Admin)).Succeeded().Lines);
    }

    [Fact]
    public async Task A_node_is_added_only_to_a_cluster_at_a_free_address()
    {
        Finished empty = await RunAsync("security", "init", Cluster, "--add", "127.0.0.1:19092");
        Assert.Equal(2, empty.ExitCode);
        Assert.Contains("has no cluster", empty.Errors, StringComparison.Ordinal);

        (await RunAsync("security", "init", Cluster, "--cluster", "127.0.0.1:19092")).Succeeded();
        Finished used = await RunAsync("security", "init", Cluster, "--add", "127.0.0.1:19092");
        Assert.Contains("node 1 already listens on port 19092", used.Errors, StringComparison.Ordinal);

        File.Move(Path.Combine(Cluster, "ca.key"), Path.Combine(folder, "ca.key"));
        Finished keyless = await RunAsync("security", "init", Cluster, "--add", "127.0.0.1:19093");
        Assert.Contains("ca.key is missing", keyless.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_further_node_gets_the_cluster_wide_settings_and_their_secrets_in_a_private_file()
    {
        string[] carried =
        [
            "config.providers=env",
            "moldau.backup.secret=${env:SECRET}",
            "moldau.mirror.secrets=env:SOURCE_*",
            "moldau.store=s3://bucket/prod",
            "moldau.tables.catalog.lake.token=a token",
            @"rsm.config.storage.aws.secret.access.key=a\u005cb",
        ];
        (await RunAsync("security", "init", Cluster, "--cluster", "127.0.0.1:19092")).Succeeded();
        string[] own = ["moldau.console.listener=8080", "rsm.config.fetch.chunk.cache.path=/cache"];
        await File.AppendAllLinesAsync(Path.Combine(Cluster, "node1", "server.properties"), [.. carried, .. own], Cancellation);

        (await RunAsync("security", "init", Cluster, "--add", "127.0.0.1:19093")).Succeeded();

        string file = Path.Combine(Cluster, "node2", "server.properties");
        Assert.Equal(carried, (await File.ReadAllLinesAsync(file, Cancellation)).Intersect([.. carried, .. own]));
        Assert.Null(PrivateFiles.RepairOf(file));
    }

    public void Dispose()
    {
        foreach (Process node in nodes)
        {
            if (!node.HasExited)
                node.Kill();
            node.WaitForExit();
            node.Dispose();
        }

        Directory.Delete(folder, recursive: true);
    }

    private async Task StartAsync(int node)
    {
        string settings = Path.Combine(Cluster, $"node{node}", "server.properties");
        Process started = Process.Start(ChildProcess.Describe(MoldauCli.Executable, ["start", "--config", settings]))!;
        nodes.Add(started);
        while (await started.StandardOutput.ReadLineAsync(Cancellation) is { } line)
            if (line.StartsWith("Stop it", StringComparison.Ordinal))
                return;
        Assert.Fail($"the node has ended: {await started.StandardError.ReadToEndAsync(Cancellation)}");
    }

    private static Task<Finished> RunAsync(params string[] arguments) =>
        ChildProcess.RunAsync(MoldauCli.Executable, arguments, null, null, TimeSpan.FromMinutes(1), Cancellation);
}
