using System.Text;
using Moldau.Broker.Backups;
using Moldau.Broker.Backups.Restoring;
using Moldau.Broker.Node.Parts;
using Moldau.Broker.Quorum.Formatting;
using Moldau.Broker.Recovery;
using Moldau.Broker.Recovery.Refills;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Insight;
using Moldau.Metadata.Image;
using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Restore;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Nodes;
using Moldau.Tiering.Backups;
using Moldau.Tiering.Objects;

namespace Moldau.Simulation.Tests.Backups;

/// <summary>A simulated cluster with a store, which keeps a backup or was restored from one. Called from the driver.</summary>
internal sealed class SavedCluster
{
    public const string Data = "/data",
        Secret = "0123456789abcdef0123456789abcdef";

    public static readonly TimeSpan Age = TimeSpan.FromSeconds(3);

    private readonly SimulatedWorld world;
    private readonly string name;
    private Task supervising = Task.CompletedTask;
    private string[] settings = [];
    private KafkaClient? client;

    private SavedCluster(SimulatedWorld world, string name, int nodes)
    {
        (this.world, this.name) = (world, name);
        string[] hosts = [.. Enumerable.Range(1, nodes).Select(id => $"{name}{id}")];
        Servers = [.. hosts.Select(static host => $"{host}:{SimulatedNode.Port}")];
        Nodes =
        [
            .. hosts.Select(
                (host, index) => new SimulatedNode(world, host) { NeedsOthers = true, Properties = PropertiesOf(hosts, index) }
            ),
        ];
    }

    /// <summary>The settings of a topic whose segments are small, and leave the disk at once.</summary>
    public static string[] Tiered => ["internal.segment.bytes=2048", "remote.storage.enable=true", "local.retention.bytes=1"];

    /// <summary>The settings of a topic that is compacted as early as possible.</summary>
    public static string[] Compacted =>
        ["internal.segment.bytes=1024", "cleanup.policy=compact", "delete.retention.ms=1000", "min.cleanable.dirty.ratio=0.01"];

    public IReadOnlyList<SimulatedNode> Nodes { get; private set; }

    public IReadOnlyList<string> Servers { get; }

    public RestoreReport Report { get; private set; } = null!;

    /// <summary>A client on the driver.</summary>
    public KafkaClient Client => client ??= ManagedClient.On(world.Driver, Servers);

    public NodeBackup Backup => Nodes[0].Running!.Part<BackupPart>().Backup;

    /// <summary>The backups of the nodes that serve.</summary>
    public IEnumerable<NodeBackup> Backups =>
        from node in Nodes
        where node.IsServing && node.Running is not null
        select node.Running!.Part<BackupPart>().Backup;

    /// <summary>The metadata of the nodes that serve.</summary>
    public IEnumerable<MetadataImage> Images =>
        from node in Nodes
        where node.IsServing && node.Running is not null
        select node.Running!.Context.Metadata.Image;

    /// <summary>The ranges that the nodes know to be damaged.</summary>
    public IEnumerable<DamageStatus> Damage => Nodes.SelectMany(static node => node.Running?.Context.Damage.Open ?? []);

    public long NowMs => world.Driver.Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Starts a new cluster with a backup.</summary>
    public static Task<SavedCluster> StartAsync(SimulatedWorld world, IObjectStore store, int nodes, params string[] settings) =>
        new SavedCluster(world, "old", nodes).StartAsync(store, ["moldau.backup.enable=true", .. settings]);

    /// <summary>Starts another cluster with one node, and without a store.</summary>
    public static Task<SavedCluster> StartWithoutStoreAsync(SimulatedWorld world, string name) =>
        new SavedCluster(world, name, 1).StartAsync(store: null, []);

    /// <summary>Formats a new node with the id of a cluster, and lets it try to start with the backup of that one.</summary>
    public static async Task<SavedCluster> FormatAsync(SimulatedWorld world, IObjectStore store, string clusterId)
    {
        var cluster = new SavedCluster(world, "blank", 1) { settings = ["moldau.backup.enable=true"] };
        SimulatedNode node = cluster.Nodes[0];
        await new StorageFormatter(node.Host.Disk, world.Driver.Scheduler).FormatAsync(
            new FormatOptions
            {
                ClusterId = clusterId,
                NodeId = (BrokerId)1,
                Directories = [Data],
                MetadataDirectory = Data,
                IsController = true,
                ControllerListener = "PLAINTEXT",
                ControllerAddress = (node.Host.Name, SimulatedNode.Port),
                Quorum = InitialQuorum.Standalone,
            }
        );
        cluster.Supervise(node, store);
        return cluster;
    }

    /// <summary>Runs <c>moldau storage detach</c> on a new machine for the copy of a broker's directory, and starts it.</summary>
    public static Task<SavedCluster> DetachAsync(SimulatedWorld world, Rewinds.DiskCopy copy)
    {
        var cluster = new SavedCluster(world, "copy", 1);
        copy.PutBack(Data, cluster.Nodes[0].Host.Disk);
        new CopyDetachment(
            cluster.Nodes[0].Host.Disk,
            [
                [Data],
            ],
            world.Driver.Scheduler
        ).Run(cluster: null, origin: null);
        return cluster.StartAsync(store: null, []);
    }

    /// <summary>Restores a backup onto new machines, and starts them.</summary>
    /// <param name="world">The world.</param>
    /// <param name="origin">The store with the backup.</param>
    /// <param name="name">What the names of the machines begin with.</param>
    /// <param name="nodes">Their number.</param>
    /// <param name="change">Changes the options.</param>
    /// <param name="own">The store of a drill, in which it keeps a backup.</param>
    /// <param name="before">Runs before the restore, when the machines exist.</param>
    /// <param name="acceptsLoss">Whether the id of the plan is given.</param>
    /// <param name="more">Further settings of the nodes.</param>
    public static async Task<SavedCluster> RestoreAsync(
        SimulatedWorld world,
        IObjectStore origin,
        string name,
        int nodes,
        Func<RestoreOptions, RestoreOptions>? change = null,
        IObjectStore? own = null,
        Func<SavedCluster, RestoreOptions, Task>? before = null,
        bool acceptsLoss = false,
        params string[] more
    )
    {
        var cluster = new SavedCluster(world, name, nodes);
        var options = new RestoreOptions(origin, "origin", [.. cluster.Nodes.Select(static node => new NewNode(node.Host.Disk, Data))])
        {
            Cluster = nodes == 1 ? null : string.Join(',', cluster.Servers),
            OpenOrigin = static url => throw new BrokenPromiseException($"the backup names the origin {url}"),
        };
        options = change?.Invoke(options) ?? options;
        if (before is not null)
            await before(cluster, options);
        cluster.Report = await RunAsync(world, options, acceptsLoss);
        // What was not flushed does not count.
        foreach (SimulatedNode node in cluster.Nodes)
            node.Host.PowerCut();
        string[] settings = [.. cluster.Report.Settings.Select(static each => $"{each.Key}={each.Value}")];
        return await cluster.StartAsync(
            options.TakesOver ? origin
                : settings.Length > 0 || own is not null
                    ? new ReadThroughStore(own, [origin]) { Local = new MemoryObjectStore(world.Driver.Scheduler.Time) }
                : null,
            own is null ? [.. settings, .. more] : [.. settings, .. more, "moldau.store=own", "moldau.backup.enable=true"]
        );
    }

    /// <summary>Plans a restore and carries it out, as <c>moldau restore</c> does.</summary>
    public static async Task<RestoreReport> RunAsync(SimulatedWorld world, RestoreOptions options, bool acceptsLoss = false)
    {
        ClusterRestore restore = await ClusterRestore.PlanAsync(options, world.Driver.Scheduler, CancellationToken.None);
        return await restore.RunAsync(acceptsLoss ? restore.Plan.Id : null, CancellationToken.None);
    }

    /// <summary>Returns the state of a backup, and throws unless the store has every object that it names.</summary>
    public static async Task<BackupState> VerifyAsync(MemoryObjectStore store)
    {
        var reader = new BackupReader(store);
        BackupState state = await reader.RefreshAsync(BackupState.Empty, CancellationToken.None);
        foreach (SavedLog log in state.Metadata is null ? [] : new BackupGarbage(state).Logs.Select(static each => each.Log))
        {
            foreach (TailPiece piece in log.Tail)
                await reader.ReadAsync(piece, CancellationToken.None);
            foreach (SavedSegment own in (await reader.ReadCatalogAsync(log, CancellationToken.None)).Where(static each => !each.IsTiered))
            {
                if (SegmentKey.Of(own.Segment).Path + SegmentKey.LogSuffix is var key && store.Find(key) is null)
                    throw new BrokenPromiseException($"the backup needs {key}, which was deleted");
            }
        }

        return state;
    }

    /// <summary>Starts another broker of a cluster with several nodes.</summary>
    public Task AddBrokerAsync()
    {
        string[] hosts = [.. Enumerable.Range(1, Nodes.Count + 1).Select(id => $"{name}{id}")];
        Nodes = [.. Nodes, new SimulatedNode(world, hosts[^1]) { NeedsOthers = true, Properties = PropertiesOf(hosts, Nodes.Count) }];
        Supervise(Nodes[^1], Nodes[0].Store);
        return Nodes[^1].ServingAsync();
    }

    /// <summary>Replaces the client, which ignores metadata with older leader epochs than it has seen.</summary>
    public async Task RestartClientAsync()
    {
        await Client.DisposeAsync();
        client = null;
    }

    /// <summary>Starts a node that was stopped for good, and waits until it serves.</summary>
    public async Task StartAgainAsync(SimulatedNode node)
    {
        // Until the loop that has supervised it has ended.
        await PauseAsync(TimeSpan.FromSeconds(3));
        node.IsSupervised = true;
        _ = node.SuperviseAsync();
        await node.ServingAsync();
    }

    /// <summary>Creates a topic with one partition on certain brokers.</summary>
    public async Task CreateOnAsync(string topic, int[] replicas, params string[] configs)
    {
        var placed = new NewTopic(topic, -1, -1)
        {
            Assignment = [replicas],
            Configs = configs.Select(static each => each.Split('=')).ToDictionary(static each => each[0], static each => each[1]),
        };
        (await Client.Admin.Topics.CreateAsync([placed]))[0].ThrowIfFailed();
    }

    public Task CreateAsync(string topic, int partitions, params string[] settings) =>
        TopicKeeper.CreateAsync(
            world.Driver,
            Client,
            new NewTopic(topic, partitions, (short)Math.Min(3, Nodes.Count))
            {
                Configs = settings.Select(static each => each.Split('=')).ToDictionary(static each => each[0], static each => each[1]),
            }
        );

    public Producer NewProducer(string? transactionalId = null) =>
        new(
            Client,
            new ProducerOptions
            {
                DeliveryTimeout = ManagedClient.Patience,
                BlockTimeout = ManagedClient.Patience,
                TransactionalId = transactionalId,
            }
        );

    /// <summary>Returns a record of about 100 bytes, or a tombstone.</summary>
    public static ProducerRecord RecordOf(string topic, int partition, string key, string? value) =>
        new(topic, Encoding.UTF8.GetBytes(key), value is null ? null : Encoding.UTF8.GetBytes(value.PadRight(100)))
        {
            Partition = partition,
        };

    /// <summary>Writes numbered records, each in a batch of its own.</summary>
    public async Task ProduceAsync(string topic, int first, int count, int partition = 0)
    {
        await using Producer producer = NewProducer();
        foreach (int number in Enumerable.Range(first, count))
            await producer.ProduceAsync(RecordOf(topic, partition, $"k{number}", $"{number}"));
    }

    public async Task<long> OffsetAsync(string topic, int partition, OffsetSpec which)
    {
        while (true)
        {
            ListedOffset listed = (
                await ManagedClient.AskAsync(world.Driver, () =>
                    Client.Admin.Partitions.ListOffsetsAsync([new TopicPartition(topic, partition)], which)
                )
            )[0];
            if (listed.Error == ErrorCode.None)
                return listed.Offset;
            await PauseAsync(TimeSpan.FromMilliseconds(200));
        }
    }

    /// <summary>Reads the committed records of a partition. An open transaction keeps it from ending.</summary>
    public async Task<List<(long Offset, string Key, string? Value)>> ReadAsync(string topic, int partition = 0)
    {
        var name = new TopicPartition(topic, partition);
        long end = await OffsetAsync(topic, partition, OffsetSpec.Latest);
        await using var consumer = new Consumer(
            Client,
            new ConsumerOptions { OffsetReset = OffsetReset.Earliest, IsolationLevel = IsolationLevel.ReadCommitted }
        );
        consumer.Assign([name]);
        List<(long, string, string?)> records = [];
        while (!(consumer.Position(name) >= end))
        {
            foreach (ConsumedRecord each in await ManagedClient.PollAsync(consumer, TimeSpan.FromMilliseconds(100)))
                records.Add(
                    (
                        each.Offset,
                        Encoding.UTF8.GetString(each.Key.Span),
                        each.Value.HasValue ? Encoding.UTF8.GetString(each.Value.Span).Trim() : null
                    )
                );
        }

        return records;
    }

    /// <summary>Gives an order to each broker, as <c>moldau topic accept-gap</c> and <c>moldau cluster scrub</c> do.</summary>
    public async Task OrderAsync(IntegrityOrder order)
    {
        for (int broker = 1; broker <= Nodes.Count; broker++)
            await (await Client.Cluster.BrokerAsync(broker, LinkPurpose.Reports, default)).SendAsync(
                InsightTag.Ask(InsightParts.None, order)
            );
    }

    /// <summary>Asks a running broker for the plan of <c>moldau topic restore</c>.</summary>
    public async Task<(RestorePlan? Plan, string? Refusal)> PlanTopicAsync(string name, string wanted)
    {
        int broker = 1 + Nodes.Index().First(static each => each.Item is { IsServing: true, Running: not null }).Index;
        DescribeClusterResponse answer = await ManagedClient.AskAsync(world.Driver, async () =>
            await (await Client.Cluster.BrokerAsync(broker, LinkPurpose.Reports, default)).SendAsync(PlanTag.Ask(name, wanted))
        );
        return (PlanTag.PlanOf(answer), answer.ErrorMessage);
    }

    /// <summary>Sends the request of <c>moldau topic restore</c>.</summary>
    public async Task<TopicCreation> RestoreTopicAsync(string name, string wanted, string? acceptedPlan = null)
    {
        Dictionary<string, string> configs = new() { [Metadata.RestoredTopicId.Key] = wanted };
        if (acceptedPlan is not null)
            configs[Metadata.RestoredTopicId.AcceptedPlanKey] = acceptedPlan;
        return (await Client.Admin.Topics.CreateAsync([new NewTopic(name, -1, -1) { Configs = configs }]))[0];
    }

    /// <summary>Restores a deleted topic whose plan has a shortfall, as the refusal advises.</summary>
    public async Task AcceptLossAsync(string name)
    {
        string refusal = (await RestoreTopicAsync(name, "")).Message!;
        (await RestoreTopicAsync(name, "", refusal.Split("--consent ")[1])).ThrowIfFailed();
    }

    public Task PauseAsync(TimeSpan time) => world.Driver.Scheduler.Delay(time);

    /// <summary>Waits until something holds. The world's limit of time ends the wait for what never does.</summary>
    public async Task UntilAsync(Func<bool> holds)
    {
        while (!holds())
            await PauseAsync(TimeSpan.FromMilliseconds(100));
    }

    /// <summary>Waits until the backup has everything that was committed before the call.</summary>
    public async Task SavedAsync()
    {
        long nowMs = NowMs;
        await UntilAsync(() => Backups.Any(backup => backup.State.Cover() is { UnsavedPartitions: 0 } cover && cover.CompleteAtMs > nowMs));
        // With transactions, a restore takes the last consistent point.
        if (Backups.Any(static backup => backup.State.Metadata?.HasTransactions == true))
            await PointSinceAsync(nowMs);
    }

    /// <summary>Waits for a consistent restore point with everything that was committed before the call. Returns a time after it.</summary>
    public async Task<long> PointAsync()
    {
        await SavedAsync();
        await PointSinceAsync(NowMs);
        return NowMs;
    }

    /// <summary>Ends all nodes at once, for good.</summary>
    public async Task LoseAsync()
    {
        foreach (SimulatedNode node in Nodes)
        {
            node.IsSupervised = false;
            node.Host.Resume();
            node.Host.PowerCut();
        }

        await supervising;
    }

    private static SortedDictionary<string, string> PropertiesOf(string[] hosts, int index)
    {
        string replicas = $"{Math.Min(3, hosts.Length)}";
        SortedDictionary<string, string> properties = new(StringComparer.Ordinal)
        {
            ["node.id"] = $"{index + 1}",
            [SimulatedNode.Demotion] = "false",
            ["log.dirs"] = Data,
            ["listeners"] = $"PLAINTEXT://{hosts[index]}:{SimulatedNode.Port}",
            ["offsets.topic.replication.factor"] = replicas,
            ["offsets.topic.num.partitions"] = "2",
            ["transaction.state.log.replication.factor"] = replicas,
            ["transaction.state.log.num.partitions"] = "1",
            ["transaction.state.log.min.isr"] = "1",
            ["share.coordinator.state.topic.replication.factor"] = replicas,
            ["share.coordinator.state.topic.num.partitions"] = "1",
            ["share.coordinator.state.topic.min.isr"] = "1",
            ["rlmm.config.remote.log.metadata.topic.num.partitions"] = "2",
            ["group.initial.rebalance.delay.ms"] = "0",
            ["log.initial.task.delay.ms"] = "500",
            ["log.retention.check.interval.ms"] = "1000",
            ["log.cleaner.backoff.ms"] = "1000",
            ["log.cleaner.dedupe.buffer.size"] = "1048576",
            ["remote.log.manager.task.interval.ms"] = "1000",
            ["moldau.journal.bytes"] = "0",
            ["moldau.backup.age.ms"] = $"{Age.TotalMilliseconds}",
            ["moldau.backup.segment.bytes"] = "3000",
            ["moldau.backup.delete.delay.ms"] = "0",
            ["moldau.backup.window.ms"] = "2000",
        };
        if (hosts.Length == 1)
            return properties;
        bool isVoter = index < 3;
        properties["process.roles"] = isVoter ? SimulatedCluster.Both : SimulatedCluster.Broker;
        properties["listeners"] += isVoter ? $",CONTROLLER://{hosts[index]}:{SimulatedCluster.ControllerPort}" : "";
        properties["controller.listener.names"] = "CONTROLLER";
        properties["controller.quorum.voters"] = string.Join(
            ',',
            hosts.Take(3).Select(static (host, i) => $"{i + 1}@{host}:{SimulatedCluster.ControllerPort}")
        );
        return properties;
    }

    private Task PointSinceAsync(long timeMs) =>
        UntilAsync(() => Backups.Any(backup => backup.Points.Report()?.ConsistentAgeMs < NowMs - timeMs));

    private async Task<SavedCluster> StartAsync(IObjectStore? store, string[] all)
    {
        settings = all;
        foreach (SimulatedNode node in Nodes)
            Supervise(node, store);
        foreach (SimulatedNode node in Nodes)
            await node.ServingAsync();
        return this;
    }

    private void Supervise(SimulatedNode node, IObjectStore? store)
    {
        node.Store = store;
        node.Properties["remote.log.storage.system.enable"] = store is null ? "false" : "true";
        foreach (string[] setting in settings.Select(static each => each.Split('=', 2)))
            node.Properties[setting[0]] = setting[1];
        supervising = Task.WhenAll(supervising, node.SuperviseAsync());
    }
}
