using System.Text;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Registry.Store;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Registries;

/// <summary>Three nodes that compact <c>_schemas</c> all the time. Called from the driver.</summary>
internal sealed class RegistryCluster
{
    private const string TransactionTopic = "__transaction_state";

    private readonly SimulatedWorld world;

    public RegistryCluster(SimulatedWorld world)
    {
        this.world = world;
        Markers = new LateMarkers(world);
        SortedDictionary<string, string> properties = new(StringComparer.Ordinal) { ["min.insync.replicas"] = "2" };
        NodeProperties.DrawQuietCluster(properties, world.Random);
        properties["transaction.state.log.num.partitions"] = "1";
        properties["log.cleaner.backoff.ms"] = "500";
        properties["log.cleaner.dedupe.buffer.size"] = "4194304";
        Nodes = new SimulatedCluster(world, [SimulatedCluster.Both, SimulatedCluster.Both, SimulatedCluster.Both], properties);
        world.Weather.PacketBytesMax = Math.Max(world.Weather.PacketBytesMax, 1460);
    }

    public SimulatedCluster Nodes { get; }

    public LateMarkers Markers { get; }

    public Task StartAsync()
    {
        _ = Nodes.SuperviseAsync();
        return HealAsync();
    }

    /// <summary>Creates the topic, with another leader than the coordinator of the registries, so that markers cross the network.</summary>
    public async Task CreateTopicAsync(TimeSpan deleteRetention)
    {
        await using KafkaClient client = Connect();
        await using (var producer = new Producer(client, new ProducerOptions { TransactionalId = SchemaTopic.TransactionalId }))
            await (await producer.BeginTransactionAsync()).AbortAsync();
        await HealAsync();
        int coordinator = Nodes.Nodes[0].Running!.Context.Metadata.Image.Topics.Find(TransactionTopic)!.Partition(0)!.Leader;
        NewTopic topic = new(SchemaLog.Topic)
        {
            Assignment =
            [
                [.. Nodes.BrokerIds.OrderBy(id => id == coordinator)],
            ],
            Configs = new Dictionary<string, string>
            {
                ["cleanup.policy"] = "compact",
                ["segment.ms"] = "500",
                ["min.cleanable.dirty.ratio"] = "0.01",
                ["delete.retention.ms"] = $"{(long)deleteRetention.TotalMilliseconds}",
            },
        };
        await TopicKeeper.CreateAsync(world.Driver, client, topic);
        await HealAsync();
    }

    public KafkaClient Connect() => ManagedClient.On(world.Driver, Nodes.Servers);

    /// <summary>Waits until all nodes serve, and all replicas are in sync.</summary>
    public async Task HealAsync()
    {
        long end = world.NowTicks + TimeSpan.FromMinutes(2).Ticks;
        while (Nodes.FindTrouble() is { } trouble)
        {
            if (world.NowTicks > end)
                throw new BrokenPromiseException($"two minutes after the last fault, {trouble}");
            await world.Driver.Scheduler.Delay(TimeSpan.FromMilliseconds(100));
        }
    }

    /// <summary>Returns the keys of the committed records in the topic.</summary>
    public async Task<List<string>> ReadKeysAsync()
    {
        await using KafkaClient client = Connect();
        long end = await SchemaLog.EndAsync(client, IsolationLevel.ReadCommitted, CancellationToken.None);
        await using var consumer = new Consumer(
            client,
            new ConsumerOptions { OffsetReset = OffsetReset.Earliest, IsolationLevel = IsolationLevel.ReadCommitted }
        );
        TopicPartition partition = new(SchemaLog.Topic, 0);
        consumer.Assign([partition]);
        List<string> keys = [];
        while ((consumer.Position(partition) ?? 0) < end)
        {
            foreach (ConsumedRecord record in await consumer.PollAsync(TimeSpan.FromMilliseconds(100)))
                keys.Add(Encoding.UTF8.GetString(record.Key.Span));
        }

        return keys;
    }
}
