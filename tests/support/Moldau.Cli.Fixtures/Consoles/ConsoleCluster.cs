using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Processes;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Testing;
using Moldau.Testing.Records;
using Moldau.Web;

namespace Moldau.Cli.Fixtures.Consoles;

/// <summary>Gives one test a console and a browser for a cluster of Moldau or Apache Kafka, and a client that prepares the cluster.</summary>
internal class ConsoleCluster : IAsyncDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private readonly WebConsole console;
    private readonly RecordExchange records;
    private readonly Dictionary<string, Producer> producers = [];
    private readonly IEnumerable<IAsyncDisposable> servers;

    /// <summary>Initializes the client, and starts the console.</summary>
    /// <param name="client">The options with which the console connects.</param>
    /// <param name="options">The options of the console.</param>
    /// <param name="servers">What is disposed after the console, in this order.</param>
    public ConsoleCluster(ClientOptions client, ConsoleOptions options, params IEnumerable<IAsyncDisposable> servers)
    {
        this.servers = servers;
        Bootstrap = string.Join(',', client.BootstrapServers);
        Client = KafkaClient.Create(Bootstrap);
        records = new RecordExchange(Client, new TestKafkaOptions().Serdes, Patience, Poll.Real);
        console = new WebConsole(new WebAddress(new SocketTransport().Listen("127.0.0.1", 0)), client, Clock, NullLogger.Instance, options);
        Browser = new Browser(console.Url);
    }

    public string Bootstrap { get; }

    public KafkaClient Client { get; }

    public Browser Browser { get; }

    /// <summary>Gets the address of the console.</summary>
    public string Url => console.Url;

    /// <summary>Gets the address of the schema registry; empty if there is none.</summary>
    public string RegistryUrl { get; init; } = "";

    /// <summary>Gets the clock of the console.</summary>
    public HurriedClock Clock { get; } = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>Creates a topic, and waits until the brokers serve it.</summary>
    public async Task CreateTopicAsync(string name, int partitions = 1, IReadOnlyDictionary<string, string>? configuration = null)
    {
        await records.CreateTopicAsync(name, partitions, configuration);
        Assert.True(await Poll.Real.UntilAsync(IsServedAsync, Patience), $"{name} is not served");

        async Task<bool> IsServedAsync()
        {
            TopicPartition[] all = [.. Enumerable.Range(0, partitions).Select(each => new TopicPartition(name, each))];
            return (await Client.Admin.Partitions.ListOffsetsAsync(all, OffsetSpec.Latest, cancellation: Cancellation)).All(static each =>
                each.Error == ErrorCode.None
            );
        }
    }

    /// <summary>Creates a topic with the replicas of each partition.</summary>
    public async Task CreateAsync(string topic, params int[][] replicas) =>
        (await Client.Admin.Topics.CreateAsync([new NewTopic(topic) { Assignment = replicas }], cancellation: Cancellation))[0]
            .ThrowIfFailed();

    /// <inheritdoc cref="TestKafka.ProduceAsync(ProducerRecord)"/>
    public Task<DeliveryReport> ProduceAsync(ProducerRecord record) => records.ProduceAsync(record);

    /// <inheritdoc cref="TestKafka.ProduceAsync(string, string, string)"/>
    public Task<DeliveryReport> ProduceAsync(string topic, string? key, string? value) => records.ProduceAsync(topic, key, value);

    /// <inheritdoc cref="TestKafka.ReadAllAsync"/>
    public Task<IReadOnlyList<TestRecord>> ReadAllAsync(string topic) => records.ReadAllAsync(topic);

    /// <summary>Commits an offset of partition 0, which creates the group.</summary>
    public async Task CommitAsync(string group, string topic, long offset)
    {
        CommittedOffset[] offsets = [new(new TopicPartition(topic, 0), offset)];
        Assert.Equal(ErrorCode.None, Assert.Single(await Client.Admin.Groups.AlterOffsetsAsync(group, offsets, Cancellation)).Error);
    }

    /// <summary>Begins a transaction and writes records to partition 0 in it. Its producer lives as long as the cluster.</summary>
    public async Task<Transaction> BeginAsync(string id, string topic, params string[] values)
    {
        if (!producers.TryGetValue(id, out Producer? producer))
            producers[id] = producer = new Producer(Client, new ProducerOptions { TransactionalId = id });
        Transaction transaction = await producer.BeginTransactionAsync(cancellation: Cancellation);
        foreach (string value in values)
            await transaction.ProduceAsync(new ProducerRecord(topic, Encoding.UTF8.GetBytes(value)) { Partition = 0 }, Cancellation);
        return transaction;
    }

    /// <summary>Runs a command against the cluster.</summary>
    public Task<Finished> RunAsync(params string[] arguments) => RunWithInputAsync(null, arguments);

    /// <summary>Runs a command against the cluster with text on its standard input.</summary>
    public Task<Finished> RunWithInputAsync(string? input, params string[] arguments) =>
        ChildProcess.RunAsync(MoldauCli.Executable, [.. arguments, "--bootstrap", Bootstrap], input, token: Cancellation);

    public async ValueTask DisposeAsync()
    {
        Browser.Dispose();
        await console.DisposeAsync();
        foreach (Producer producer in producers.Values)
            await producer.DisposeAsync();
        await records.DisposeAsync();
        await Client.DisposeAsync();
        foreach (IAsyncDisposable server in servers)
            await server.DisposeAsync();
    }
}
