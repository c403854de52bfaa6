using System.Diagnostics;
using System.Net;
using System.Text;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Client.Schemas.Registry;
using Moldau.Client.Security;
using Moldau.Commands;
using Moldau.Processes;

namespace Moldau.Cli.Tests.Securing;

/// <summary>
/// Follows docs/security/secure-cluster.md with three processes that have every service. The administrator works on a copy of the
/// directory, and copies its files to one node after the other, as to three machines.
/// </summary>
public sealed class CertificateRotationTests : IAsyncDisposable
{
    private const string Topic = "orders";

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly string root = Directory.CreateTempSubdirectory("moldau-rotation-").FullName;
    private readonly int metrics = FreePorts.NextRange(3),
        console = FreePorts.NextRange(3),
        registry = FreePorts.NextRange(3);
    private readonly List<NodeProcess> nodes = [];
    private KafkaClient client = null!;
    private int started,
        changes;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private string Live => Path.Combine(root, "live");

    private string Copy => Path.Combine(root, "copy");

    private string Admin => Path.Combine(Live, "admin.properties");

    [Fact]
    [Trait("category", "long")]
    public async Task Certificates_are_renewed_and_the_CA_is_replaced_under_load_without_a_failed_record()
    {
        await StartAsync();
        // It trusts the first CA, and is used again when the nodes have the second.
        using var https = new HttpClient(
            new RegistryTls(new TlsOptions { TrustStoreLocation = Path.Combine(Live, "ca.crt") }, TimeProvider.System)
        );
        await AssertServesAsync(https);
        using var done = new CancellationTokenSource();
        Task<int> load = ProduceAsync(done.Token);

        (await RenewAsync()).Succeeded();
        await InterruptCopyAsync();
        await DistributeAsync("node.pem", next: ["check"]);
        (await RenewAsync("--ca", "add")).Succeeded();
        File.Copy(Path.Combine(Copy, "ca.crt"), Path.Combine(Live, "ca.crt"), overwrite: true);
        await DistributeAsync("ca.crt", next: ["renew", "--ca", "switch"]);
        await DistributeAsync("node.pem", next: ["renew", "--ca", "retire"], restarted: 2);
        File.Copy(Path.Combine(Copy, "ca.crt"), Path.Combine(Live, "ca.crt"), overwrite: true);
        await DistributeAsync("ca.crt", next: OperatingSystem.IsLinux() ? ["check"] : null, restarted: 1);

        await done.CancelAsync();
        int produced = await load;
        Finished read = (await RunAsync("consume", Topic, "--from", "beginning", "--exit-at-end")).Succeeded();
        Assert.Equal(Enumerable.Range(0, produced), read.Lines.Select(int.Parse).Order());
        (await RunAsync("security", "check", Copy)).Succeeded();
        await AssertServesAsync(https);
        // Node 3 has never restarted. Its HTTPS servers read their files by their own timer.
        string[] schemas = ["schema", "list", "--registry", $"https://127.0.0.1:{registry + 2}"];
        await UntilAsync(async () => (await RunAsync(schemas)).Output.Contains("orders-value", StringComparison.Ordinal));
    }

    public async ValueTask DisposeAsync()
    {
        if (client is not null)
            await client.DisposeAsync();
        foreach (NodeProcess node in nodes)
            await node.DisposeAsync();
        Directory.Delete(root, recursive: true);
    }

    private async Task StartAsync()
    {
        string addresses = string.Join(',', Enumerable.Range(0, 3).Select(static _ => $"127.0.0.1:{FreePorts.NextPair()}"));
        string[] options =
        [
            .. $"--cluster {addresses} --metrics {metrics} --console {console} --registry {registry}".Split(' '),
            .. $"--broker-port {FreePorts.NextRange(3)} --controller-port {FreePorts.NextRange(3)}".Split(' '),
            .. "--set rlmm.config.remote.log.metadata.topic.num.partitions=1 --set offsets.topic.num.partitions=1".Split(' '),
        ];
        (await RunAsync(["security", "init", Live, "--store", Path.Combine(root, "store"), .. options])).Succeeded();
        foreach (
            string file in Directory.EnumerateFiles(
                Live,
                "*",
                new EnumerationOptions { RecurseSubdirectories = true, MaxRecursionDepth = 1 }
            )
        )
        {
            string target = Path.Combine(Copy, Path.GetRelativePath(Live, file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(file, target);
        }

        for (int id = 1; id <= 3; id++)
        {
            nodes.Add(new NodeProcess(new AsConfigured(), new NodeSetup(Path.Combine(Live, $"node{id}"), 0)));
            nodes[^1].Said += line => Interlocked.Add(ref started, line.StartsWith("Stop it", StringComparison.Ordinal) ? 1 : 0);
            nodes[^1].Start();
        }

        await UntilAsync(() => Task.FromResult(Volatile.Read(ref started) == 3));
        client = KafkaClient.Create(ClientProperties.Load(Admin).ApplyTo(ClientOptions.For(addresses)));
        (await RunAsync("topic", "create", Topic, "--partitions", "3", "--config", "remote.storage.enable=true")).Succeeded();
        await File.WriteAllTextAsync(Path.Combine(root, "order.avsc"), "\"string\"", Cancellation);
        (await RunAsync("schema", "register", "orders-value", Path.Combine(root, "order.avsc"))).Succeeded();
    }

    private async Task AssertServesAsync(HttpClient https)
    {
        using HttpResponseMessage page = await https.GetAsync($"https://127.0.0.1:{console}/login", Cancellation),
            subjects = await https.GetAsync($"https://127.0.0.1:{registry}/subjects", Cancellation);
        Assert.Contains("password", await page.Content.ReadAsStringAsync(Cancellation), StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.Unauthorized, subjects.StatusCode);
        Assert.Contains(
            "moldau_backup_age_seconds",
            await https.GetStringAsync($"http://127.0.0.1:{metrics}/metrics", Cancellation),
            StringComparison.Ordinal
        );
    }

    // While the last node lacks its file, the next command refuses. Connections outlive certificates, so a restart forces new ones.
    private async Task DistributeAsync(string file, string[]? next, int? restarted = null)
    {
        for (int id = 1; id <= 3; id++)
        {
            if (id == 3 && restarted is { } one)
                await RestartAsync(one);
            if (id == 3 && next is not null)
                await UntilAsync(() => RefusesAsync(next, $"node3/{file} to the node"));
            File.Copy(Path.Combine(Copy, $"node{id}", file), Path.Combine(Live, $"node{id}", file), overwrite: true);
            await ReloadAsync();
        }

        if (next is not null)
            (await RunAsync(["security", .. next, Copy, "--timeout", "100"])).Succeeded();
    }

    // On a busy machine the reason can also be that a node has not answered in time.
    private async Task<bool> RefusesAsync(string[] command, string reason)
    {
        Finished early = await RunAsync(["security", .. command, Copy, "--timeout", "0.1"]);
        Assert.Equal(1, early.ExitCode);
        return (early.Output + early.Errors).Contains(reason, StringComparison.Ordinal);
    }

    // Node 3 gets its new certificate without the new key. It keeps the old pair, and stays in the cluster.
    private async Task InterruptCopyAsync()
    {
        const string KeyBegins = "-----BEGIN PRIVATE KEY-----";
        string target = Path.Combine(Live, "node3", "node.pem"),
            old = await File.ReadAllTextAsync(target, Cancellation),
            renewed = await File.ReadAllTextAsync(Path.Combine(Copy, "node3", "node.pem"), Cancellation);
        await File.WriteAllTextAsync(target, renewed.Split(KeyBegins)[0] + KeyBegins + old.Split(KeyBegins)[1], Cancellation);
        await ReloadAsync();
        await UntilAsync(() => Task.FromResult(nodes[2].Log.Contains("keeps its certificates", StringComparison.Ordinal)));
    }

    // Any dynamic change makes the nodes read their files, which spares the test their interval.
    private async Task ReloadAsync() =>
        await client.Admin.Configs.AlterAsync(
            new ConfigResource(ConfigResourceType.Broker, ""),
            [new ConfigChange("log.retention.ms", ConfigOperation.Set, $"{1_000_000_000 + ++changes}")],
            cancellation: Cancellation
        );

    private async Task RestartAsync(int id)
    {
        int before = Volatile.Read(ref started);
        Assert.Equal(0, await nodes[id - 1].StopAsync());
        nodes[id - 1].Start();
        await UntilAsync(async () =>
            Volatile.Read(ref started) > before
            && (await client.Admin.Topics.DescribeAsync([Topic], Cancellation))[0].Partitions.All(static each => each.Isr.Count == 3)
        );
    }

    // A failed record throws. The default is acks=all.
    private async Task<int> ProduceAsync(CancellationToken done)
    {
        await using var producer = new Producer(client);
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
        int count = 0;
        while (!done.IsCancellationRequested && await pace.WaitForNextTickAsync(Cancellation))
        {
            await producer.ProduceAsync(
                new ProducerRecord(Topic, Encoding.UTF8.GetBytes($"{count}")) { Partition = count % 3 },
                Cancellation
            );
            count++;
        }

        return count;
    }

    private async Task UntilAsync(Func<Task<bool>> holds)
    {
        long begun = Stopwatch.GetTimestamp();
        var pace = new PollPace(TimeSpan.FromMilliseconds(200));
        while (!await holds())
        {
            if (Stopwatch.GetElapsedTime(begun) > Patience || !nodes.TrueForAll(static node => node.IsRunning))
                Assert.Fail(string.Join("\n\n", nodes.Select(static node => node.Log)));
            await pace.PauseAsync(Cancellation);
        }
    }

    private Task<Finished> RenewAsync(params string[] options) => RunAsync(["security", "renew", Copy, .. options]);

    private Task<Finished> RunAsync(params string[] arguments) =>
        ChildProcess.RunAsync(
            MoldauCli.Executable,
            arguments,
            null,
            new Dictionary<string, string> { ["MOLDAU_COMMAND_CONFIG"] = Admin },
            Patience,
            Cancellation
        );

    private sealed class AsConfigured : NodeProgram
    {
        public override string Name => "moldau";

        public override Task PrepareAsync(NodeSetup setup, CancellationToken token) => Task.CompletedTask;

        public override ProcessStartInfo Start(NodeSetup setup) =>
            ChildProcess.Describe(MoldauCli.Executable, ["start", "--config", setup.PropertiesFile]);
    }
}
