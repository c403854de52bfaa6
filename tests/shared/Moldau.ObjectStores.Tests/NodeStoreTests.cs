using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Moldau.Broker;
using Moldau.Broker.Configuration;
using Moldau.Broker.Metrics;
using Moldau.Broker.Node.Parts;
using Moldau.Configuration;
using Moldau.Metadata.Configuration;
using Moldau.Runtime;
using Moldau.Simulation;
using Moldau.Testing;

namespace Moldau.ObjectStores.Tests;

/// <summary>Checks the way from a node's configuration to its store.</summary>
public sealed class NodeStoreTests : IDisposable
{
    private const string On = "remote.log.storage.system.enable=true",
        Url = "moldau.store=s3://bucket/prod",
        Backend = "storage.backend.class=io.aiven.kafka.tieredstorage.storage.";

    private readonly LogLines log = new();

    [Theory]
    [InlineData("remote.log.storage.manager.class.name: Java classes", On, "remote.log.storage.manager.class.name=com.example.Tier")]
    [InlineData("moldau.store needs it", Url, "remote.log.storage.system.enable=false")]
    [InlineData("Invalid configuration moldau.store: it is shown in logs", "moldau.store=s3://id:hunter2@bucket")]
    [InlineData("did you mean rsm.config.storage.s3.region?", Url, "rsm.config.storage.s3.regoin=x")]
    [InlineData("rsm.config.storage.root: it is missing", On, $"rsm.config.{Backend}filesystem.FileSystemStorage")]
    [InlineData("rsm.config.storage.backend.class: Google", On, $"rsm.config.{Backend}gcs.GcsStorage")]
    [InlineData("another kind of object store", Url, $"rsm.config.{Backend}azure.AzureBlobStorage")]
    public void A_wrong_configuration_is_refused(string expected, params string[] sets)
    {
        string message = Assert.Throws<ConfigException>(() => Load(sets)).Message;
        Assert.Contains(expected, message, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", message, StringComparison.Ordinal);
    }

    [Fact]
    public void Keys_of_a_store_without_effect_are_warnings()
    {
        string[] keys = ["rsm.config.storage.colour=red", "rsm.config.storage.root=x", "rsm.config.storage.s3.region=auto"];
        Assert.Equal(
            [
                "rsm.config.storage.colour: not an object store setting, and ignored",
                "rsm.config.storage.root is accepted and has no effect here",
            ],
            Load([Url, .. keys]).Warnings
        );
        // Without tiered storage none is read.
        Assert.Equal(3, Load(keys).Warnings.Count);
    }

    [Theory]
    [InlineData("rsm.config.", "rlmm.config.")]
    [InlineData("tier.", "topic.")]
    public void The_keys_of_the_plugin_name_the_store_and_the_others_are_passed_on(string prefix, string metadataPrefix)
    {
        NodeConfiguration loaded = Load(
            On,
            "remote.log.storage.manager.class.name=io.aiven.kafka.tieredstorage.RemoteStorageManager",
            $"remote.log.storage.manager.impl.prefix={prefix}",
            $"remote.log.metadata.manager.impl.prefix={metadataPrefix}",
            $"{prefix}{Backend}filesystem.FileSystemStorage",
            $"{prefix}storage.root=store",
            $"{prefix}storage.overwrite.enabled=true",
            $"{prefix}key.prefix=prod/",
            $"{prefix}chunk.size=4194304",
            $"{metadataPrefix}remote.log.metadata.topic.num.partitions=5"
        );
        using IObjectStore store = StoreOptions.Open(loaded.Options.Values, RealScheduler, [])!;
        Assert.EndsWith("/store/prod", store.Address, StringComparison.Ordinal);
        Assert.Equal("4194304", StoreOptions.PluginKeys(loaded.Options.Values)["chunk.size"]);
        Assert.Equal("5", loaded.Options.Values.Others[$"{metadataPrefix}remote.log.metadata.topic.num.partitions"]);
        Assert.DoesNotContain(loaded.Warnings, static warning => !warning.StartsWith("remote.log.", StringComparison.Ordinal));
    }

    [Fact]
    public void DescribeConfigs_shows_the_URL_and_hides_secrets()
    {
        NodeOptions options = Load(Url, "rsm.config.storage.aws.secret.access.key=hunter2").Options;
        var described = new ConfigDescriber(new ConfigLayers(options.FileValues())).Broker().ToDictionary(static entry => entry.Name);
        Assert.Equal("true", described["remote.log.storage.system.enable"].Value);
        Assert.Equal("s3://bucket/prod", described["moldau.store"].Value);
        DescribedConfig secret = described["rsm.config.storage.aws.secret.access.key"];
        Assert.True(secret is { IsSensitive: true, Value: null, Synonyms: [{ Value: null }] });
    }

    [Theory]
    [InlineData(ObjectStoreFailure.NoSuchStore)]
    [InlineData(ObjectStoreFailure.Denied)]
    public void A_store_that_refuses_the_node_stops_its_start(ObjectStoreFailure failure) => Simulate([Url], async (node, store, _) =>
        {
            store.BeforeRequest = _ => throw new ObjectStoreException(failure, "the cause");
            Assert.Equal("the cause", (await Assert.ThrowsAsync<NodeStartException>(() => node.StartAsync())).Message);
            Assert.Contains("Error Node 1 does not start with this object store: the cause", log.Lines);
        });

    [Fact]
    public void A_broker_with_tiered_storage_needs_a_store() =>
        Simulate([On], static async (node, _, _) =>
            Assert.StartsWith(
                "Missing configuration moldau.store",
                (await Assert.ThrowsAsync<NodeStartException>(() => node.StartAsync())).Message,
                StringComparison.Ordinal
            )
        );

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_store_that_is_down_or_hangs_is_a_warning(bool hangs) => Simulate([Url], async (node, store, world) =>
        {
            (store.IsDown, store.Latency) = (true, TimeSpan.FromHours(hangs ? 1 : 0));
            await node.StartAsync();
            Assert.InRange(world.NowTicks, 0, 2 * StorePart.ProbeTime.Ticks);
            Assert.Contains(log.Lines, static line => line.StartsWith("Warning The node starts although", StringComparison.Ordinal));
            await node.StopAsync();
        });

    [Fact]
    public void Requests_bytes_time_and_errors_are_metrics() => Simulate([Url], static async (node, store, _) =>
        {
            await node.StartAsync();
            var before = new Series(node);
            store.Latency = TimeSpan.FromSeconds(2);
            await node.Context.Store!.PutIfAbsentAsync("a", Bytes(10), Token);
            await FailsAsync(ObjectStoreFailure.NoSuchObject, () => node.Context.Store.ReadAsync("b", 0, new byte[1], Token));
            var after = new Series(node);
            double Rise(string name) => after.Values[name] - before.Values[name];
            Assert.Equal(1, Rise("moldau_store_requests_total PutIfAbsent"));
            Assert.Equal(10, Rise("moldau_store_bytes_total PutIfAbsent"));
            Assert.Equal(2, Rise("moldau_store_seconds_total PutIfAbsent"), precision: 2);
            Assert.Equal(1, Rise("moldau_store_errors_total Read NoSuchObject"));
            await node.StopAsync();
        });

    [Fact]
    public void A_node_has_no_store_unless_it_is_given_one() => Simulate([], static async (node, store, _) =>
        {
            await node.StartAsync();
            Assert.Null(node.Context.Store);
            Assert.Equal(0, store.Requests);
            await node.StopAsync();
        });

    [Theory]
    [Trait("category", "full")]
    [InlineData(true)]
    [InlineData(false)]
    public async Task TestKafka_has_a_store_in_memory_or_in_a_folder(bool isInMemory)
    {
        using var folder = new Scratch();
        var options = new TestKafkaOptions { Store = isInMemory ? TestKafkaOptions.MemoryStore : folder.Root, LoggerFactory = log };
        await using TestKafka kafka = await TestKafka.StartAsync(options);
        Assert.Contains(
            $"Information Node 1 uses the object store {(isInMemory ? options.Store : new Uri(folder.Root).AbsoluteUri)}",
            log.Lines
        );
    }

    [Fact]
    public async Task SimulatedKafka_has_a_store()
    {
        var options = new SimulatedKafkaOptions
        {
            Nodes = 1,
            HasStore = true,
            Trace = log.Lines.Enqueue,
        };
        await SimulatedKafka.RunAsync(1, static _ => Task.CompletedTask, options);
        Assert.Contains(log.Lines, static line => line.Contains("uses the object store memory://store", StringComparison.Ordinal));
    }

    public void Dispose() => log.Dispose();

    private static NodeConfiguration Load(params string[] sets) => NodeConfiguration.Load(null, Pairs(sets));

    private void Simulate(string[] sets, Func<BrokerNode, SimulatedObjectStore, SimulatedWorld, Task> scenario)
    {
        using var world = new SimulatedWorld(1);
        SimulatedHost host = world.AddHost("node");
        var store = new SimulatedObjectStore(world.Driver.Scheduler);
        world.Run(async () =>
        {
            SimulatedProcess process = host.Start();
            NodeOptions options = Load(["listeners=PLAINTEXT://node:9092", "log.dirs=/kafka", "moldau.journal.bytes=0", .. sets]).Options;
            var node = new BrokerNode(options, process.Transport, process.Files, process.Scheduler, log)
            {
                StoreProviders = [new Given(store)],
            };
            await process.Scheduler.Start("test", () => scenario(node, store, world));
        });
    }

    private sealed class Given(IObjectStore store) : IStoreProvider
    {
        public StoreKind Kind => StoreKind.S3;

        public IObjectStore Open(StoreSettings settings, IScheduler scheduler) => store;
    }

    private sealed class Series : MetricSink
    {
        private readonly string name = "";

        public Series(BrokerNode node)
        {
            foreach (
                MetricFamily family in node.Part<MonitoringPart>()
                    .Metrics.Families.Where(static each => each.Name.StartsWith("moldau.store.", StringComparison.Ordinal))
            )
            {
                name = family.PrometheusName;
                family.Collect(this);
            }
        }

        public Dictionary<string, double> Values { get; } = [];

        public override void Add(double value, ReadOnlySpan<MetricLabel> labels, string suffix = "") =>
            Values[string.Join(' ', [name, .. labels.ToArray().Select(static label => label.Value)])] = value;
    }

    private sealed class LogLines : ILoggerFactory, ILogger
    {
        public ConcurrentQueue<string> Lines { get; } = new();

        public ILogger CreateLogger(string categoryName) => this;

        public void AddProvider(ILoggerProvider provider) { }

        public void Dispose() { }

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        ) => Lines.Enqueue($"{logLevel} {formatter(state, exception)}");
    }
}
