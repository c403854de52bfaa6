using System.Text;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Simulation;

namespace Moldau.Client.Tests.Simulated;

/// <summary>
/// Represents a Moldau node in the simulated world, behind a <see cref="Relay"/>. Time is virtual, so that a scenario of several minutes
/// runs in milliseconds.
/// </summary>
internal sealed class SimulatedCluster
{
    private const int Port = 9092;
    private readonly SimulatedWorld world;
    private readonly SimulatedHost node;
    private readonly SimulatedHost front;

    private SimulatedCluster(SimulatedWorld world)
    {
        this.world = world;
        node = world.AddHost("node");
        front = world.AddHost("front");
        Relay = new Relay(front.Start(), "node", Port);
    }

    /// <summary>Gets the relay between the clients and the node.</summary>
    public Relay Relay { get; }

    /// <summary>Gets the virtual clock.</summary>
    public TimeProvider Time => world.Driver.Scheduler.Time;

    /// <summary>Starts a node and runs a scenario on it.</summary>
    public static void Run(Func<SimulatedCluster, Task> scenario, ulong seed = 1, TimeSpan? limit = null)
    {
        using var world = new SimulatedWorld(seed);
        var cluster = new SimulatedCluster(world);
        world.Run(
            async () =>
            {
                await cluster.StartAsync();
                await scenario(cluster);
            },
            limit
        );
    }

    /// <summary>Creates a client that connects to the relay.</summary>
    public KafkaClient Client(ILoggerFactory? loggers = null)
    {
        var options = new ClientOptions { BootstrapServers = [$"front:{Port}"], LoggerFactory = loggers ?? NullLoggerFactory.Instance };
        return new KafkaClient(options, world.Driver.Transport, world.Driver.Scheduler);
    }

    /// <summary>Creates a topic with a number of records in each partition.</summary>
    public async Task FillAsync(KafkaClient client, string topic, int partitions, int records)
    {
        await client.Admin.Topics.CreateAsync([new Admin.NewTopic(topic, partitions, 1)]);
        await ProduceAsync(client, topic, partitions, records);
    }

    /// <summary>Writes a number of records to each partition.</summary>
    public async Task ProduceAsync(KafkaClient client, string topic, int partitions, int records)
    {
        await using var producer = new Producer(client);
        for (int i = 0; i < records * partitions; i++)
            await producer.EnqueueAsync(
                new ProducerRecord(topic, Encoding.ASCII.GetBytes($"{i / partitions}")) { Partition = i % partitions }
            );
        await producer.FlushAsync();
    }

    /// <summary>Waits for a period of virtual time.</summary>
    public Task Delay(TimeSpan time, CancellationToken cancellation = default) => world.Driver.Scheduler.Delay(time, cancellation);

    /// <summary>Makes network and disk take less than a millisecond from now on, for tests that measure time.</summary>
    public void RemoveDelays()
    {
        world.Weather.LatencyMax = world.Weather.FlushMax = TimeSpan.FromMicroseconds(200);
        world.Weather.SpikePermille = 0;
    }

    /// <summary>Sets the wall clock of the clients, but not their monotonic one.</summary>
    public void MoveClock(TimeSpan by) => world.Driver.Host.MoveClock(by);

    /// <summary>Turns the relay off without closing its connections.</summary>
    public void PowerCut() => front.PowerCut();

    /// <summary>Returns the committed offset of a group for a partition; -1 if there is none.</summary>
    public static async Task<long> CommittedAsync(KafkaClient client, string group, string topic, int partition = 0)
    {
        IReadOnlyList<Admin.CommittedOffset> committed = await client.Admin.Groups.OffsetsAsync(group);
        return committed.FirstOrDefault(each => each.Partition == new TopicPartition(topic, partition))?.Offset ?? -1;
    }

    private async Task StartAsync()
    {
        Dictionary<string, string> settings = new()
        {
            ["node.id"] = "1",
            ["log.dirs"] = "/data",
            ["listeners"] = $"PLAINTEXT://node:{Port}",
            ["advertised.listeners"] = $"PLAINTEXT://front:{Port}",
            ["offsets.topic.replication.factor"] = "1",
            ["transaction.state.log.replication.factor"] = "1",
            ["transaction.state.log.min.isr"] = "1",
            ["transaction.state.log.num.partitions"] = "2",
            ["share.coordinator.state.topic.replication.factor"] = "1",
            ["share.coordinator.state.topic.min.isr"] = "1",
            ["share.coordinator.state.topic.num.partitions"] = "1",
            ["offsets.topic.num.partitions"] = "1",
            ["group.initial.rebalance.delay.ms"] = "0",
        };
        SimulatedProcess process = node.Start();
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _ = process.Scheduler.Start("node", async () =>
        {
            await new BrokerNode(
                NodeOptions.Parse(settings),
                process.Transport,
                process.Files,
                process.Scheduler,
                NullLoggerFactory.Instance
            ).StartAsync();
            started.SetResult();
        });
        await started.Task;
        Relay.Start(Port);
    }
}
