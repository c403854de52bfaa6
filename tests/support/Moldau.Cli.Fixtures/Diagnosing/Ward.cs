using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker;
using Moldau.Broker.Quorum.Formatting;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Hosting;
using Moldau.Hosting.Services;
using Moldau.Processes;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Simulation;
using Moldau.Starting;

namespace Moldau.Cli.Fixtures.Diagnosing;

/// <summary>Runs a cluster in this process whose nodes have settings and disks of their own. Only the first node is a voter.</summary>
internal sealed class Ward : IAsyncDisposable
{
    /// <summary>The setting that gives a node <see cref="Store"/>.</summary>
    public const string WithStore = "remote.log.storage.system.enable=true";

    private readonly string folder = Directory.CreateTempSubdirectory("moldau-ward-").FullName;
    private readonly NodeAddress[] addresses;
    private readonly Func<Ward, int, string[]> settings;
    private readonly bool isKafka;

    private Ward(int count, Func<Ward, int, string[]> settings, bool isKafka, IReadOnlyList<ServiceDefinition> services)
    {
        (this.settings, this.isKafka) = (settings, isKafka);
        addresses =
        [
            .. Enumerable
                .Range(0, count)
                .Select(static _ => FreePorts.NextPair())
                .Select(static port => new NodeAddress("127.0.0.1", port, port + 1)),
        ];
        Disks = [.. addresses.Select(static _ => new AilingDisk())];
        Nodes = new ClusterNodes(
            count,
            Create,
            new ServiceCatalog(TimeProvider.System, NullLoggerFactory.Instance, BuiltInServices.With(services))
        );
        Client = KafkaClient.Create(Bootstrap);
    }

    public ClusterNodes Nodes { get; }

    /// <summary>Gets the disks, from that of node 1 on.</summary>
    public AilingDisk[] Disks { get; }

    public KafkaClient Client { get; }

    public SimulatedObjectStore Store { get; } = new(new ThreadPoolScheduler(TimeProvider.System, static (_, _) => { }));

    /// <summary>Gets the address of node 1.</summary>
    public string Bootstrap => AddressOf(1);

    public string Controller => $"127.0.0.1:{addresses[0].ControllerPort}";

    /// <summary>Starts the nodes.</summary>
    /// <param name="count">Their number.</param>
    /// <param name="settings">Returns further settings of a node, as KEY=VALUE.</param>
    /// <param name="isKafka">Whether they ignore the question for their reports, as Apache Kafka does.</param>
    /// <param name="services">The built-in services that settings can turn on.</param>
    public static async Task<Ward> StartAsync(
        int count,
        Func<Ward, int, string[]>? settings = null,
        bool isKafka = false,
        IReadOnlyList<ServiceDefinition>? services = null
    )
    {
        var ward = new Ward(count, settings ?? (static (_, _) => []), isKafka, services ?? []);
        await Task.WhenAll(Enumerable.Range(1, count).Select(ward.FormatAsync));
        await ward.Nodes.StartAllAsync(Visit.Cancellation);
        await Visit.UntilAsync(() =>
            Task.FromResult(
                ward.Nodes.Running.All(node =>
                    node.Context.Metadata.Image.Cluster.Brokers.Values.Count(static each => !each.Fenced) == count
                )
            )
        );
        return ward;
    }

    public string AddressOf(int node) => $"127.0.0.1:{addresses[node - 1].Port}";

    public string DataFolderOf(int node) => Path.Combine(folder, $"{node}");

    /// <summary>Creates a topic with the replicas of each partition, and waits until all nodes know it.</summary>
    public async Task CreateAsync(string topic, int[][] replicas, params (string Key, string Value)[] configs)
    {
        var created = new NewTopic(topic) { Assignment = replicas, Configs = configs.ToDictionary() };
        (await Client.Admin.Topics.CreateAsync([created], cancellation: Visit.Cancellation))[0].ThrowIfFailed();
        await Visit.UntilAsync(() =>
            Task.FromResult(Nodes.Running.All(node => node.Context.Metadata.Image.Topics.All.Any(each => each.Name == topic)))
        );
    }

    /// <summary>Restarts a node with the settings that it has now, and waits until all nodes know of its return.</summary>
    /// <param name="id">The node.</param>
    /// <param name="isEmptied">Whether it gets a new disk.</param>
    public async Task RestartAsync(int id, bool isEmptied = false)
    {
        await Nodes.StopAsync(id);
        if (isEmptied)
        {
            Directory.Delete(DataFolderOf(id), recursive: true);
            await FormatAsync(id);
        }

        await Nodes.StartAsync(id, Visit.Cancellation);
        await SettleAsync();
    }

    /// <summary>Waits until all nodes know what has been changed so far.</summary>
    public async Task SettleAsync()
    {
        long committed = (await Client.Admin.Quorum.DescribeAsync(Visit.Cancellation)).HighWatermark;
        await Visit.UntilAsync(() =>
            Task.FromResult(Nodes.Running.All(node => node.Context.Metadata.Image.Provenance.LastContainedOffset + 1 >= committed))
        );
    }

    public async ValueTask DisposeAsync()
    {
        await Client.DisposeAsync();
        foreach (AilingDisk disk in Disks)
            disk.FlushTime = TimeSpan.Zero;
        await Task.WhenAll(Enumerable.Range(1, Nodes.Count).Select(Nodes.CrashAsync));
        Store.Dispose();
        Directory.Delete(folder, recursive: true);
    }

    private async Task FormatAsync(int id)
    {
        NodeOptions options = OptionsOf(id);
        await new StorageFormatter(Disks[id - 1], new ThreadPoolScheduler(TimeProvider.System, static (_, _) => { })).EnsureFormattedAsync(
            new FormatOptions
            {
                ClusterId = "",
                NewClusterId = NodeSetup.ClusterId,
                NodeId = (BrokerId)id,
                Directories = options.LogDirs,
                MetadataDirectory = options.MetadataLogDir,
                IsController = id == 1,
                HasConfiguredVoters = true,
            }
        );
    }

    private NodeOptions OptionsOf(int id)
    {
        string[] all =
        [
            $"node.id={id}",
            $"process.roles={(id == 1 ? "broker,controller" : "broker")}",
            $"listeners=PLAINTEXT://{AddressOf(id)}{(id == 1 ? $",CONTROLLER://{Controller}" : "")}",
            "controller.listener.names=CONTROLLER",
            settings(this, id).FirstOrDefault(static each => each.StartsWith("controller.quorum.bootstrap", StringComparison.Ordinal))
                ?? $"controller.quorum.voters=1@{Controller}",
            $"log.dirs={DataFolderOf(id)}",
            "moldau.journal.bytes=0",
            "group.initial.rebalance.delay.ms=0",
            "offsets.topic.num.partitions=1",
            $"offsets.topic.replication.factor={Nodes.Count}",
            "broker.session.timeout.ms=60000",
            .. settings(this, id),
        ];
        return NodeConfiguration
            .Load(
                null,
                all.Select(static each => each.Split('=', 2)).Select(static pair => KeyValuePair.Create(pair[0], pair[1])),
                null,
                ProgramServices.All
            )
            .Options;
    }

    private BrokerNode Create(int id)
    {
        BrokerNode? node = null;
        var scheduler = new ThreadPoolScheduler(TimeProvider.System, (_, failure) => node!.Fail(failure));
        return node = new BrokerNode(OptionsOf(id), new SocketTransport(), Disks[id - 1], scheduler, NullLoggerFactory.Instance)
        {
            RequestFilter = isKafka ? new IgnoringTags() : null,
            Store = settings(this, id).Contains(WithStore) ? Store : null,
        };
    }
}
