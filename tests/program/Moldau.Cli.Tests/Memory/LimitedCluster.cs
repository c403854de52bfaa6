using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using Moldau.Cli.Fixtures.Diagnosing;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Fixtures.Certificates;
using Moldau.Processes;
using Moldau.Protocol;

namespace Moldau.Cli.Tests.Memory;

/// <summary>Runs nodes as processes with the heap that .NET takes in a container. Each has a store and a listener with TLS.</summary>
internal sealed class LimitedCluster : IAsyncDisposable
{
    public const string Subject = "CN=node";

    private readonly string folder = Directory.CreateTempSubdirectory("moldau-limited-").FullName;
    private readonly ConcurrentQueue<string> lines = new();
    private readonly LimitedProgram program;

    private LimitedCluster(int nodes, int containerMebibytes, bool hasServices)
    {
        File.WriteAllText(KeyStore, TestAuthority.KeyStorePem(new TestAuthority().Issue(Subject, ["localhost"])));
        Directory.CreateDirectory(Store);
        Directory.CreateDirectory(Lake);
        program = new LimitedProgram { ContainerMebibytes = containerMebibytes };
        Nodes =
        [
            .. NodeSetup
                .OfCluster(folder, nodes)
                .Select(setup => new NodeProcess(
                    program,
                    setup with
                    {
                        ByPropertiesFile = true,
                        Settings = SettingsOf(setup, hasServices),
                    }
                )),
        ];
        Client = KafkaClient.Create(Bootstrap);
    }

    public NodeProcess[] Nodes { get; }

    public KafkaClient Client { get; }

    public string Bootstrap => Nodes[0].Setup.Seat!.Addresses;

    public string Lake => Path.Combine(folder, "lake");

    /// <summary>Gets the output of all nodes.</summary>
    public IEnumerable<string> Lines => lines;

    /// <summary>Gets the port of the first node, which leads the partitions of <see cref="CreateAsync"/>.</summary>
    public int Port => Nodes[0].Setup.Port;

    /// <summary>Gets the port with TLS of the first node.</summary>
    public int EncryptedPort => EncryptedPortOf(Nodes[0].Setup);

    private string Store => Path.Combine(folder, "store");

    private string KeyStore => Path.Combine(folder, "node.pem");

    public static async Task<LimitedCluster> StartAsync(int nodes, int containerMebibytes, bool hasServices, CancellationToken cancellation)
    {
        var cluster = new LimitedCluster(nodes, containerMebibytes, hasServices);
        try
        {
            foreach (NodeProcess node in cluster.Nodes)
            {
                await node.Program.PrepareAsync(node.Setup, cancellation);
                node.Said += line => cluster.lines.Enqueue($"node {node.Setup.Seat!.Node}: {line}");
                node.Start();
            }

            await Visit.UntilAsync(async () => (await cluster.Client.Admin.Cluster.DescribeAsync(cancellation)).Brokers.Count == nodes);
            return cluster;
        }
        catch (Exception failure)
        {
            await cluster.DisposeAsync();
            throw new InvalidOperationException($"the nodes have not started:\n{string.Join('\n', cluster.lines.TakeLast(20))}", failure);
        }
    }

    /// <summary>Kills the first node, and starts it in a container of another size.</summary>
    public async Task RestartAsync(int containerMebibytes)
    {
        if (Nodes[0].IsRunning)
            await Nodes[0].KillAsync();
        lines.Clear();
        program.ContainerMebibytes = containerMebibytes;
        Nodes[0].Start();
    }

    /// <summary>Returns the address of a service of the first node.</summary>
    public string UrlOf(string key) => $"http://127.0.0.1:{Nodes[0].Setup.Settings[key]}";

    /// <summary>Creates a topic with a replica on each node, and waits until the first node leads it.</summary>
    public async Task CreateAsync(string topic, int partitions, CancellationToken cancellation, params (string Key, string Value)[] configs)
    {
        int[] replicas = [.. Enumerable.Range(1, Nodes.Length)];
        int[][] assignment = [.. Enumerable.Repeat(replicas, partitions)];
        var created = new NewTopic(topic) { Assignment = assignment, Configs = configs.ToDictionary() };
        (await Client.Admin.Topics.CreateAsync([created], cancellation: cancellation))[0].ThrowIfFailed();
        await Visit.UntilAsync(async () =>
            await OffsetsAsync(topic, partitions, OffsetSpec.Latest, cancellation) is var ends && ends.All(static end => end == 0)
        );
    }

    /// <summary>Returns an offset of each partition; -1 after an error.</summary>
    public async Task<long[]> OffsetsAsync(string topic, int partitions, OffsetSpec spec, CancellationToken cancellation)
    {
        TopicPartition[] all = [.. Enumerable.Range(0, partitions).Select(number => new TopicPartition(topic, number))];
        IReadOnlyList<ListedOffset> listed = await Client.Admin.Partitions.ListOffsetsAsync(all, spec, cancellation: cancellation);
        return [.. listed.Select(static each => each.Error == ErrorCode.None ? each.Offset : -1)];
    }

    /// <summary>Returns the resident memory of each node in MiB, without mapped files: a container at its limit drops those pages.</summary>
    public long[] ResidentMebibytes() => Array.ConvertAll(Nodes, static node =>
        {
            using var process = Process.GetProcessById(node.ProcessId);
            return (process.WorkingSet64 - MappedFileBytes(node.ProcessId)) >> 20;
        });

    /// <summary>Checks that all nodes run, and that none has run out of memory.</summary>
    public void AssertUnharmed()
    {
        Assert.All(Nodes, static node => Assert.True(node.IsRunning, $"a node has ended:\n{node.Log}"));
        Assert.DoesNotContain(lines, static line => line.Replace(" ", "").Contains("outofmemory", StringComparison.OrdinalIgnoreCase));
    }

    public async ValueTask DisposeAsync()
    {
        await Client.DisposeAsync();
        foreach (NodeProcess node in Nodes)
            await node.DisposeAsync();
        Directory.Delete(folder, recursive: true);
    }

    private static long MappedFileBytes(int process) =>
        OperatingSystem.IsLinux()
        && File.ReadLines($"/proc/{process}/status").First(static line => line.StartsWith("RssFile:", StringComparison.Ordinal)) is var line
            ? long.Parse(line["RssFile:".Length..^"kB".Length], CultureInfo.InvariantCulture) << 10
            : 0;

    // The port that a secured cluster would use between its brokers.
    private static int EncryptedPortOf(NodeSetup setup) => setup.Port + 5000;

    private Dictionary<string, string> SettingsOf(NodeSetup setup, bool hasServices)
    {
        string listeners = $"PLAINTEXT://127.0.0.1:{setup.Port},SSL://127.0.0.1:{EncryptedPortOf(setup)}";
        var settings = new Dictionary<string, string>
        {
            ["listeners"] = $"{listeners},CONTROLLER://127.0.0.1:{setup.Port + 1}",
            ["advertised.listeners"] = listeners,
            ["listener.security.protocol.map"] = "PLAINTEXT:PLAINTEXT,SSL:SSL,CONTROLLER:PLAINTEXT",
            ["ssl.keystore.type"] = "PEM",
            ["ssl.keystore.location"] = KeyStore,
            ["moldau.store"] = Store,
            ["rlmm.config.remote.log.metadata.topic.num.partitions"] = "1",
            ["rlmm.config.remote.log.metadata.topic.replication.factor"] = $"{setup.Seat!.Ports.Count}",
            ["rsm.config.fetch.chunk.cache.size"] = $"{16 << 20}",
            ["remote.log.manager.task.interval.ms"] = "500",
            ["log.initial.task.delay.ms"] = "0",
            ["log.retention.check.interval.ms"] = "1000",
            ["log.cleaner.backoff.ms"] = "500",
            ["offsets.topic.num.partitions"] = "3",
            ["transaction.state.log.num.partitions"] = "3",
        };
        if (!hasServices)
            return settings;
        foreach (string service in (string[])["console", "registry", "metrics"])
            settings[$"moldau.{service}.listener"] = $"{FreePorts.NextPair()}";
        settings["moldau.tables.places"] = Lake;
        settings["moldau.backup.enable"] = "true";
        settings["moldau.backup.age.ms"] = "30000";
        // On, but it must not take the partitions of the loads from the first node.
        settings["moldau.auto.balance.enable"] = "true";
        settings["moldau.auto.balance.delay.ms"] = $"{int.MaxValue}";
        return settings;
    }

    private sealed class LimitedProgram : NodeProgram
    {
        private readonly MoldauProgram program = new(MoldauCli.Executable);

        public int ContainerMebibytes { get; set; }

        public override string Name => program.Name;

        public override Task PrepareAsync(NodeSetup setup, CancellationToken token) => program.PrepareAsync(setup, token);

        public override ProcessStartInfo Start(NodeSetup setup)
        {
            ProcessStartInfo start = program.Start(setup);
            start.Environment["DOTNET_GCHeapHardLimit"] = $"{((long)ContainerMebibytes << 20) / 4 * 3:X}";
            return start;
        }
    }
}
