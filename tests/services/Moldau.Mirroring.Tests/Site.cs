using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker;
using Moldau.Broker.Peers;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Connections;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Security;
using Moldau.Insight;
using Moldau.Mirroring.Service;
using Moldau.Protocol;
using Moldau.Simulation;
using Moldau.Simulation.Tests.Mirrors;

namespace Moldau.Mirroring.Tests;

/// <summary>Represents a simulated cluster whose brokers run the mirror service. Nodes are counted from 1.</summary>
internal sealed class Site
{
    private readonly SimulatedWorld world;
    private readonly IReadOnlyList<(string Key, string Value)> settings;
    private readonly BrokerNode[] nodes;

    public Site(SimulatedWorld world, string name, int count, IReadOnlyList<(string Key, string Value)> settings)
    {
        (this.world, this.settings, nodes) = (world, settings, new BrokerNode[count]);
        Hosts = [.. Enumerable.Range(1, count).Select(node => world.AddHost($"{name}{node}"))];
    }

    public IReadOnlyList<SimulatedHost> Hosts { get; }

    /// <summary>Gets how its nodes see the source; null for as it is.</summary>
    public EmulatedSource? Link { get; init; }

    public string Servers => string.Join(',', Hosts.Select(static each => $"{each.Name}:9092"));

    /// <summary>Gets an anonymous client.</summary>
    public KafkaClient Client => field ??= Connect(new ClientSecurity());

    public AdminClient Admin => Client.Admin;

    public MirrorAdmin Mirrors => field ??= new MirrorAdmin(Client);

    /// <summary>Gets the events of the latest run of each node.</summary>
    public IEnumerable<ClusterEvent> Events => nodes.SelectMany(static each => each.Context.Events.Read());

    public KafkaClient Connect(ClientSecurity security) =>
        new(ClientOptions.For(Servers) with { Security = security, MetricsPush = false }, world.Driver.Transport, world.Driver.Scheduler);

    /// <summary>Opens a connection to the first node, for plain requests.</summary>
    public Task<KafkaConnection> OpenAsync() =>
        KafkaConnection.OpenAsync(world.Driver.Transport, world.Driver.Scheduler, Hosts[0].Name, 9092, ClientOptions.For(Servers));

    /// <summary>Starts the nodes that do not run, or all but one of them.</summary>
    public async Task StartAsync(int except = 0)
    {
        foreach (
            Task started in Enumerable
                .Range(1, Hosts.Count)
                .Where(node => node != except && Hosts[node - 1].Process is null)
                .Select(StartNodeAsync)
                .ToArray()
        )
            await started;
    }

    public async Task CreateAsync(string topic, int partitions = 1, params (string Key, string Value)[] configs) =>
        (await Admin.Topics.CreateAsync([new NewTopic(topic, partitions, (short)Hosts.Count) { Configs = configs.ToDictionary() }]))[0]
            .ThrowIfFailed();

    public Task SetAsync(string topic, string key, string? value) =>
        Admin.Configs.AlterAsync(
            new(ConfigResourceType.Topic, topic),
            [new(key, value is null ? ConfigOperation.Delete : ConfigOperation.Set, value)]
        );

    public async Task<string?> ConfigAsync(string topic, string key) =>
        (await Admin.Configs.DescribeAsync(new(ConfigResourceType.Topic, topic))).FirstOrDefault(each => each.Name == key)?.Value;

    /// <summary>Writes each text as a batch. <c>KEY=VALUE</c> has a key, and <c>KEY=</c> is a tombstone.</summary>
    public async Task WriteAsync(string topic, int partition, params IEnumerable<string> texts)
    {
        await using var producer = new Producer(Client);
        foreach (string text in texts)
            await producer.ProduceAsync(Record(topic, partition, text));
    }

    public static ProducerRecord Record(string topic, int partition, string text) =>
        (
            text.Split('=') is [var key, var value]
                ? new ProducerRecord(topic, Encoding.UTF8.GetBytes(key), value.Length == 0 ? null : Encoding.UTF8.GetBytes(value))
                : new ProducerRecord(topic, Encoding.UTF8.GetBytes(text))
        ) with
        {
            Partition = partition,
        };

    public async Task<long> OffsetAsync(
        string topic,
        int partition,
        OffsetSpec spec,
        IsolationLevel isolation = IsolationLevel.ReadUncommitted
    ) => (await Admin.Partitions.ListOffsetsAsync([new TopicPartition(topic, partition)], spec, isolation))[0].Offset;

    public async Task CommitAsync(string group, string topic, long offset) =>
        (await Admin.Groups.AlterOffsetsAsync(group, [new(new(topic, 0), offset)]))[0].ThrowIfFailed();

    public async Task<long> CommittedAsync(string group, string topic) =>
        (await Admin.Groups.OffsetsAsync(group, [new(topic, 0)]))[0].Offset;

    public Task TrimAsync(string topic, int partition, long before) =>
        Admin.Partitions.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new(topic, partition)] = before });

    /// <summary>Returns what a <c>read_committed</c> consumer sees, as <c>OFFSET:TEXT</c>.</summary>
    public async Task<List<string>> ReadAsync(string topic, int partition = 0)
    {
        var name = new TopicPartition(topic, partition);
        long end = await OffsetAsync(topic, partition, OffsetSpec.Latest, IsolationLevel.ReadCommitted);
        await using KafkaClient client = Connect(new ClientSecurity());
        await using var consumer = new Consumer(
            client,
            new ConsumerOptions { OffsetReset = OffsetReset.Earliest, IsolationLevel = IsolationLevel.ReadCommitted }
        );
        consumer.Assign([name]);
        List<string> read = [];
        while (!(consumer.Position(name) >= end))
        {
            foreach (ConsumedRecord each in await consumer.PollAsync(TimeSpan.FromMilliseconds(100)))
                read.Add(
                    $"{each.Offset}:{(each.Key.HasValue ? Encoding.UTF8.GetString(each.Key.Span) + "=" : "")}{Encoding.UTF8.GetString(each.Value.Span)}"
                );
        }

        return read;
    }

    private Task StartNodeAsync(int id)
    {
        string host = Hosts[id - 1].Name;
        (string Key, string Value)[] all =
        [
            ("node.id", $"{id}"),
            ("process.roles", "broker,controller"),
            ("listeners", $"PLAINTEXT://{host}:9092,CONTROLLER://{host}:9093"),
            ("controller.listener.names", "CONTROLLER"),
            ("controller.quorum.voters", string.Join(',', Hosts.Select(static (each, index) => $"{index + 1}@{each.Name}:9093"))),
            ("log.dirs", "/kafka"),
            ("metadata.max.idle.interval.ms", "0"),
            ("group.initial.rebalance.delay.ms", "0"),
            ("offsets.topic.num.partitions", "1"),
            ("transaction.state.log.num.partitions", "1"),
            ("log.cleaner.backoff.ms", "500"),
            ("auto.create.topics.enable", "false"),
            .. settings,
        ];
        NodeOptions options = NodeConfiguration
            .Load(null, [.. all.Select(static each => KeyValuePair.Create(each.Key, each.Value))])
            .Options;
        // Only the host of the service declares its key.
        foreach ((string key, string value) in settings.Where(static each => each.Key == Service.Sources.AllowedSecrets.Key))
            options = options with { Values = NodeOptions.Parse([.. options.FileValues(), new(key, value)]).Values };
        SimulatedProcess process = Hosts[id - 1].Start();
        BrokerNode node = nodes[id - 1] = new BrokerNode(
            options,
            Link?.Wrap(process.Transport) ?? process.Transport,
            process.Files,
            process.Scheduler,
            NullLoggerFactory.Instance
        );
        return process.Scheduler.Start("start", async () =>
        {
            await node.StartAsync();
            ClientOptions asNode = ClientOptions.For($"{host}:9092") with
            {
                Security = NodeIntroduction.AddTo(node.Context.PeerSecurity.ToBrokers, () => node.Context.Introduction),
            };
            var service = new MirrorService(node, asNode, node.Memory.Replication);
            node.Desk.Endpoints[MirrorRequest.Service] = service.AnswerUserAsync;
            node.Desk.Endpoints[NodeRequest.Service] = service.AnswerNodeAsync;
        });
    }
}
