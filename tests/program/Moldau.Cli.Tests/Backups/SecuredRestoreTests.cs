using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Moldau.Broker.Backups;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Commands.Storage;
using Moldau.Configuration;
using Moldau.Hosting;
using Moldau.ObjectStores;
using Moldau.Processes;
using Moldau.Security;
using Moldau.Starting;
using Moldau.Tiering.Backups;

namespace Moldau.Cli.Tests.Backups;

/// <summary>Restores secured clusters with real processes, as docs/runbooks/backups.md says.</summary>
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
        (await RunAsync(["produce", "lines", .. AsAdmin])).Succeeded();
        Assert.Equal(
            ["a", "b", "a", "b"],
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

    [Fact]
    public async Task On_a_bucket_with_Object_Lock_transfers_and_ACLs_return_from_before_their_deletion()
    {
        if (StoreServer.Absence(StoreServerKind.Minio) is { } absence)
            Assert.Skip(absence);
        await using StoreServer minio = await StoreServer.StartAsync(StoreServerKind.Minio, Cancellation);
        string url = await LockedBucket.CreateAsync(minio, Cancellation),
            addresses = string.Join(',', Enumerable.Range(0, 3).Select(static _ => $"127.0.0.1:{FreePorts.NextForCluster()}"));
        string[] files = await ConfigureAsync(addresses, url, [.. minio.Keys.Select(static each => $"rsm.config.{each.Key}={each.Value}")]);
        await Task.WhenAll(files.Select(file => StartAsync("--config", file)));
        string[] from = ["--from", url, "--config", files[0]];
        string beforeMistake;
        await using (KafkaClient client = AdminClient(addresses))
        {
            await client.Admin.Acls.CreateAsync(
                [new AclEntry(ResourceType.Topic, Transfers.Topic, "User:teller", AclOperation.Write)],
                Cancellation
            );
            await Transfers.RunAsync(client, () => HasPointsAsync(from, TimeProvider.System.GetUtcNow()), Cancellation);
            beforeMistake = $"{TimeProvider.System.GetUtcNow():O}";
            (await RunAsync(["topic", "trim", Transfers.Topic, "--before", "end", .. AsAdmin])).Succeeded();
            await client.Admin.Acls.DeleteAsync(new AclFilter(), Cancellation);
            await HasPointsAsync(from, TimeProvider.System.GetUtcNow(), count: 1);
        }

        (await RunAsync(["backup", "verify", .. from])).Succeeded();
        await KillAsync();
        string data = Path.Join(folder, "new");
        string[] nodes = [.. files.SelectMany(static file => new[] { "--node-config", file })];
        (await RunAsync(["restore", "--from", url, "--at", beforeMistake, "--data", data, "--take-over", .. nodes])).Succeeded();
        await Task.WhenAll(files.Select((file, i) => StartAsync("--config", file, "--data", Path.Join(data, $"node{i + 1}"))));
        Finished read = await RunAsync([
            "consume",
            Transfers.Topic,
            "--from",
            "beginning",
            "--exit-at-end",
            "-X",
            "isolation.level=read_committed",
            .. AsAdmin,
        ]);
        long[] amounts = [.. read.Succeeded().Lines.Select(static line => long.Parse(line, CultureInfo.InvariantCulture))];
        Assert.Equal((0, true), (amounts.Sum(), amounts.Length > 10));
        await using KafkaClient restored = AdminClient(addresses);
        Assert.Contains(await restored.Admin.Acls.DescribeAsync(new AclFilter(), Cancellation), static acl =>
            acl.Principal == "User:teller"
        );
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

    // Completes when the backup has some consistent restore points after a time.
    private async Task HasPointsAsync(string[] from, DateTimeOffset after, int count = 2)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromSeconds(1));
        for (int found = 0; found < count; await pace.WaitForNextTickAsync(Cancellation))
        {
            if (TimeProvider.System.GetUtcNow() - after > TimeSpan.FromMinutes(2))
                Assert.Fail($"no consistent restore points: {(await RunAsync(["doctor", "--watch", "0.1", .. AsAdmin])).Output}");
            using JsonDocument points = JsonDocument.Parse((await RunAsync(["backup", "list", "--json", .. from])).Succeeded().Output);
            found = points
                .RootElement.EnumerateArray()
                .Count(each => each.GetProperty("consistent").GetBoolean() && each.GetProperty("time").GetDateTimeOffset() > after);
        }
    }

    private KafkaClient AdminClient(string addresses) =>
        KafkaClient.Create(new KafkaProperties(PropertiesText.Parse(File.ReadAllText(AsAdmin[1]))).ApplyTo(ClientOptions.For(addresses)));

    // Returns the files of the nodes.
    private async Task<string[]> ConfigureAsync(string addresses, string store, params string[] settings)
    {
        (await RunAsync("security", "init", Path.Join(folder, "cluster"), "--cluster", addresses)).Succeeded();
        string[] files = [.. addresses.Split(',').Select((_, i) => Path.Join(folder, "cluster", $"node{i + 1}", "server.properties"))];
        string[] backup =
        [
            $"moldau.store={store}",
            "moldau.backup.enable=true",
            "moldau.backup.age.ms=6000",
            $"moldau.backup.secret={new string('s', 32)}",
        ];
        foreach (string file in files)
            await File.AppendAllLinesAsync(file, [.. backup, .. settings], Cancellation);
        return files;
    }

    // Returns the files of the nodes, when the backup has two records.
    private async Task<string[]> StartSecuredAsync(string addresses)
    {
        Directory.CreateDirectory(Store);
        string[] files = await ConfigureAsync(addresses, Store.Replace('\\', '/'));
        await Task.WhenAll(files.Select(file => StartAsync("--config", file)));
        (await RunAsync(["topic", "create", "lines", .. AsAdmin])).Succeeded();
        (await RunAsync(["produce", "lines", .. AsAdmin])).Succeeded();
        long producedMs = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        using var store = new DirectoryObjectStore(Store, OfflineNode.Scheduler, "");
        var reader = new BackupReader(store);
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        while (
            (await reader.RefreshAsync(BackupState.Empty, Cancellation)).Cover() is not { UnsavedPartitions: 0 } cover
            || cover.CompleteAtMs <= producedMs
        )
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
