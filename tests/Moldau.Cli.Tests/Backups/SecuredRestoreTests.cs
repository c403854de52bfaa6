using System.Diagnostics;
using Moldau.Broker.Backups;
using Moldau.Commands.Storage;
using Moldau.Hosting;
using Moldau.ObjectStores;
using Moldau.Processes;
using Moldau.Starting;
using Moldau.Tiering.Backups;

namespace Moldau.Cli.Tests.Backups;

/// <summary>Restores secured clusters with real processes, as docs/operations/backups.md says.</summary>
[Trait("category", "long")]
public sealed class SecuredRestoreTests : IAsyncDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("moldau-secured-restore-").FullName;
    private readonly List<Process> running = [];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private string Store => Path.Join(folder, "store");

    private string[] AsAdmin => ["--command-config", Path.Join(folder, "cluster", "admin.properties")];

    [Theory]
    [InlineData("--node-config")]
    [InlineData("--cluster")]
    public async Task A_secured_cluster_comes_back_with_its_original_files_and_not_without_them(string option)
    {
        string addresses = string.Join(',', Enumerable.Range(0, 3).Select(static _ => $"127.0.0.1:{FreePorts.NextForCluster()}"));
        string[] files = await StartSecuredAsync(addresses);
        await KillAsync();

        string[] nodes =
            option == "--cluster" ? [option, addresses, "--config", files[0]] : [.. files.SelectMany(file => new[] { option, file })];
        string data = Path.Join(folder, "new");
        Finished restore = (await RunAsync(["restore", "--from", Store, "--data", data, "--take-over", .. nodes])).Succeeded();
        Assert.Equal(3, restore.Lines.Count(static line => line.StartsWith("  moldau start --config ", StringComparison.Ordinal)));
        Finished open = await RunAsync("start", "--data", Path.Join(data, "node1"), "--listen", "127.0.0.1:0", "--config", PlainFile());
        Assert.Equal(3, open.ExitCode);
        Assert.Contains("without TLS, SASL and an authorizer", open.Errors, StringComparison.Ordinal);

        await Task.WhenAll(files.Select((file, i) => StartAsync("--config", file, "--data", Path.Join(data, $"node{i + 1}"))));
        Assert.Equal(
            ["a", "b"],
            (await RunAsync(["consume", "lines", "--from", "beginning", "--exit-at-end", .. AsAdmin])).Succeeded().Lines
        );
    }

    [Fact]
    public async Task Beside_its_origin_a_take_over_is_refused_and_a_drill_starts_only_at_other_addresses()
    {
        int port = FreePorts.NextForCluster(),
            other = FreePorts.NextForCluster();
        string file = (await StartSecuredAsync($"127.0.0.1:{port}"))[0],
            data = Path.Join(folder, "drill");
        string[] restore = ["restore", "--from", Store, "--data", data, "--config", file];
        Assert.Contains("still writes", (await RunAsync([.. restore, "--take-over"])).Errors, StringComparison.Ordinal);
        (await RunAsync(restore)).Succeeded();

        string[] start = ["--config", file, "--data", data, "--set", $"listeners={ListenersAt(other)}"];
        Finished refused = await RunAsync(["start", .. start, "--set", $"advertised.listeners={ListenersAt(port)}"]);
        Assert.Contains("still runs, from whose backup it was restored", refused.Errors, StringComparison.Ordinal);
        await StartAsync(start);
        string[] consume = ["consume", "lines", "--from", "beginning", "--exit-at-end", "--bootstrap", $"127.0.0.1:{other}", .. AsAdmin];
        Assert.Equal(["a", "b"], (await RunAsync(consume)).Succeeded().Lines);

        static string ListenersAt(int port) =>
            $"CLIENTS://127.0.0.1:{port},NODES://127.0.0.1:{ClusterAddresses.BrokerPort(port)},CONTROLLER://127.0.0.1:{ClusterSettings.ControllerPort(port)}";
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        Directory.Delete(folder, recursive: true);
    }

    private static Task<Finished> RunAsync(params string[] arguments) =>
        ChildProcess.RunAsync(MoldauCli.Executable, arguments, "a\nb\n", null, TimeSpan.FromMinutes(2), Cancellation);

    private string PlainFile()
    {
        string path = Path.Join(folder, "plain.properties");
        File.WriteAllLines(path, ["node.id=1", "process.roles=broker,controller"]);
        return path;
    }

    // Returns the files of the nodes, when the backup has two records.
    private async Task<string[]> StartSecuredAsync(string addresses)
    {
        Directory.CreateDirectory(Store);
        (await RunAsync("security", "init", Path.Join(folder, "cluster"), "--cluster", addresses)).Succeeded();
        string[] files = [.. addresses.Split(',').Select((_, i) => Path.Join(folder, "cluster", $"node{i + 1}", "server.properties"))];
        string[] backup =
        [
            $"moldau.store={Store.Replace('\\', '/')}",
            "moldau.backup.enable=true",
            "moldau.backup.age.ms=6000",
            $"moldau.backup.secret={new string('s', 32)}",
        ];
        foreach (string file in files)
            await File.AppendAllLinesAsync(file, backup, Cancellation);
        await Task.WhenAll(files.Select(file => StartAsync("--config", file)));
        (await RunAsync(["produce", "lines", .. AsAdmin])).Succeeded();
        long producedMs = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        using var store = new DirectoryObjectStore(Store, OfflineNode.Scheduler, "");
        var reader = new BackupReader(store);
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        while (!((await reader.RefreshAsync(BackupState.Empty, Cancellation)).Cover()?.CompleteAtMs > producedMs))
        {
            Assert.InRange(TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds() - producedMs, 0, 120_000);
            await pace.WaitForNextTickAsync(Cancellation);
        }

        return files;
    }

    private async Task StartAsync(params string[] options)
    {
        Process node = Process.Start(ChildProcess.Describe(MoldauCli.Executable, ["start", .. options]))!;
        running.Add(node);
        Task<string> log = node.StandardError.ReadToEndAsync(Cancellation);
        while (await node.StandardOutput.ReadLineAsync(Cancellation) is { } line)
        {
            if (line.StartsWith("Stop it", StringComparison.Ordinal))
                return;
        }

        Assert.Fail($"the node has ended: {await log}");
    }

    private async Task KillAsync()
    {
        foreach (Process node in running)
        {
            node.Kill();
            await node.WaitForExitAsync();
            node.Dispose();
        }

        running.Clear();
    }
}
