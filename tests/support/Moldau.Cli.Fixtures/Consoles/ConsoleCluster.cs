using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Client.Schemas;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Testing;
using Moldau.Web;
using Moldau.Web.Schemas;

namespace Moldau.Cli.Fixtures.Consoles;

/// <summary>Runs a cluster for one test, with a console and a browser.</summary>
internal sealed class ConsoleCluster : IAsyncDisposable
{
    private readonly WebConsole console;
    private readonly Dictionary<string, Producer> producers = [];

    private ConsoleCluster(TestKafka kafka, ConsoleOptions options, ClientOptions? client = null)
    {
        Kafka = kafka;
        var address = new WebAddress(new SocketTransport().Listen("127.0.0.1", 0));
        client ??= ClientOptions.For(kafka.BootstrapServers);
        console = new WebConsole(address, client, Clock, NullLogger.Instance, options);
        Browser = new Browser(console.Url);
    }

    public TestKafka Kafka { get; }

    public Browser Browser { get; }

    /// <summary>Gets the clock of the console.</summary>
    public HurriedClock Clock { get; } = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public static async Task<ConsoleCluster> StartAsync(int nodes = 1, ConsoleOptions? options = null) =>
        new(await TestKafka.StartAsync(nodes), options ?? new ConsoleOptions());

    /// <summary>Starts three nodes, of which a paused one stays registered, and a console with <see cref="WithoutTimeouts"/>.</summary>
    public static async Task<ConsoleCluster> StartWithoutTimeoutsAsync(ConsoleOptions options)
    {
        Dictionary<string, string> configuration = new() { ["broker.session.timeout.ms"] = "3600000" };
        TestKafka kafka = await TestKafka.StartAsync(new TestKafkaOptions { Nodes = 3, Configuration = configuration });
        return new ConsoleCluster(kafka, options, WithoutTimeouts(kafka.BootstrapServers));
    }

    /// <summary>
    /// Returns client options with timeouts that no test outlasts. Code that must not wait for them then hangs if it does, so that the test
    /// need not measure its duration.
    /// </summary>
    public static ClientOptions WithoutTimeouts(string bootstrap) =>
        ClientOptions.For(bootstrap) with
        {
            RequestTimeout = TimeSpan.FromHours(1),
            OperationTimeout = TimeSpan.FromHours(1),
        };

    public static async Task<ConsoleCluster> StartWithRegistryAsync()
    {
        TestKafka kafka = await TestKafka.StartAsync(new TestKafkaOptions { SchemaRegistry = true });
        var registry = new SchemaRegistryOptions { Addresses = [new Uri(kafka.SchemaRegistryUrl)] };
        return new ConsoleCluster(kafka, new ConsoleOptions { Registry = RegistryRoute.To(registry) });
    }

    /// <summary>Starts a node with an authorizer and a registry, whose console acts as a super user.</summary>
    public static async Task<ConsoleCluster> StartWithEverythingAsync(ConsoleOptions options)
    {
        Dictionary<string, string> configuration = new()
        {
            ["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            ["super.users"] = "User:ANONYMOUS",
        };
        TestKafka kafka = await TestKafka.StartAsync(new TestKafkaOptions { SchemaRegistry = true, Configuration = configuration });
        var registry = new SchemaRegistryOptions { Addresses = [new Uri(kafka.SchemaRegistryUrl)] };
        return new ConsoleCluster(kafka, options with { Registry = RegistryRoute.To(registry) });
    }

    /// <summary>Commits an offset of partition 0, which creates the group.</summary>
    public Task CommitAsync(string group, string topic, long offset) =>
        Kafka.Client.Admin.Groups.AlterOffsetsAsync(group, [new CommittedOffset(new TopicPartition(topic, 0), offset)], Cancellation);

    /// <summary>Creates a topic with the replicas of each partition.</summary>
    public async Task CreateAsync(string topic, params int[][] replicas) =>
        (await Kafka.Client.Admin.Topics.CreateAsync([new NewTopic(topic) { Assignment = replicas }], cancellation: Cancellation))[0]
            .ThrowIfFailed();

    /// <summary>Begins a transaction and writes records to partition 0 in it. Its producer lives as long as the cluster.</summary>
    public async Task<Transaction> BeginAsync(string id, string topic, params string[] values)
    {
        if (!producers.TryGetValue(id, out Producer? producer))
            producers[id] = producer = new Producer(Kafka.Client, new ProducerOptions { TransactionalId = id });
        Transaction transaction = await producer.BeginTransactionAsync(cancellation: Cancellation);
        foreach (string value in values)
            await transaction.ProduceAsync(new ProducerRecord(topic, Encoding.UTF8.GetBytes(value)) { Partition = 0 }, Cancellation);
        return transaction;
    }

    public async ValueTask DisposeAsync()
    {
        Browser.Dispose();
        await console.DisposeAsync();
        foreach (Producer producer in producers.Values)
            await producer.DisposeAsync();
        await Kafka.DisposeAsync();
    }
}
