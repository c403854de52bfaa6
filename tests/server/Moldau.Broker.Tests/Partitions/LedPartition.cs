using System.Collections.Immutable;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Configuration;
using Moldau.Broker.Partitions;
using Moldau.Broker.Publishing;
using Moldau.Broker.Requests;
using Moldau.Broker.Requests.Connections;
using Moldau.Broker.Scheduling;
using Moldau.Broker.Tests.Node;
using Moldau.Broker.Tests.Requests;
using Moldau.Broker.Tests.Scheduling;
using Moldau.Metadata.Features;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Replication;
using Moldau.Runtime;
using Moldau.Simulation.Disk;
using Moldau.Storage;

namespace Moldau.Broker.Tests.Partitions;

/// <summary>
/// Represents partition 0 of topic "t" on node 1, with replicas on nodes 1 to 3. Requests for changes of the ISR are collected, and the
/// test answers them.
/// </summary>
internal sealed class LedPartition : IAsyncDisposable
{
    public const long LagMs = 1000;
    public static readonly Uuid Topic = new(1, 1);

    private readonly LogStore store;
    private int partitionEpoch;

    private LedPartition(LogStore store, SimulatedDisk disk, ManualScheduler scheduler, MetadataCache metadata)
    {
        this.store = store;
        Disk = disk;
        Scheduler = scheduler;
        Purgatory = new Purgatory(scheduler.Time);
        Metadata = metadata;
        var name = new TopicPartition("t", 0);
        var replication = new ReplicationServices(
            new PublishedBrokers(metadata),
            (_, change) => Changes.Add(change),
            scheduler.Time,
            LagMs
        );
        Partition = new HostedPartition(
            name,
            Topic,
            store.Create(name, Topic, LogConfig.Default),
            new BrokerId(1),
            countsFlushedOnly: false,
            replication
        );
        Partitions.Add(Partition);
        store.Listener = new LogEvents(Partitions, new TopicPartition("none", 0), static _ => { }, NullLogger.Instance) { Store = store };
    }

    public SimulatedDisk Disk { get; }

    public ManualScheduler Scheduler { get; }

    public MetadataCache Metadata { get; }

    public Purgatory Purgatory { get; }

    public PartitionFinder Finder => new(Partitions, Metadata, 1);

    public PartitionTable Partitions { get; } = new();

    public HostedPartition Partition { get; }

    public List<IsrChange> Changes { get; } = [];

    /// <summary>Creates a partition that node 1 leads in epoch 0.</summary>
    public static async Task<LedPartition> CreateAsync(params int[] isr)
    {
        var scheduler = new ManualScheduler();
        var metadata = new MetadataCache();
        metadata.Publish(
            MetadataImage.Empty with
            {
                Cluster = new ClusterImage { Brokers = ClusterImage.Empty.Brokers.AddRange(Enumerable.Range(1, 3).Select(Registration)) },
            }
        );
        var disk = new SimulatedDisk(1);
        LogStore store = await LogStore.OpenAsync(
            new LogStoreOptions { Directories = ["/data"], FlushPolicy = FlushPolicy.PageCache },
            disk,
            scheduler,
            NullLogger.Instance
        );
        var led = new LedPartition(store, disk, scheduler, metadata);
        led.Control(1, 0, isr);
        return led;
    }

    /// <summary>Applies a change by the controller.</summary>
    public void Control(int leader, int epoch, params int[] isr) =>
        Partition.Apply(
            new PartitionRegistration
            {
                Replicas = [1, 2, 3],
                Directories = [Uuid.Zero, Uuid.Zero, Uuid.Zero],
                Isr = [.. isr],
                Leader = leader,
                LeaderEpoch = epoch,
                PartitionEpoch = partitionEpoch++,
            }
        );

    /// <summary>Applies a change by the controller after which a replica outside the ISR is in a lost log directory.</summary>
    public void Lose(int broker, params int[] isr) =>
        Partition.Apply(
            new PartitionRegistration
            {
                Replicas = [1, 2, 3],
                Directories = [.. Enumerable.Range(1, 3).Select(id => id == broker ? Uuid.LostDirectory : Uuid.Zero)],
                Isr = [.. isr],
                Leader = 1,
                LeaderEpoch = Partition.Leadership.Epoch,
                PartitionEpoch = partitionEpoch++,
            }
        );

    /// <summary>Publishes metadata in which a broker is fenced.</summary>
    public void Fence(int broker)
    {
        ClusterImage cluster = Metadata.Image.Cluster;
        Metadata.Publish(
            Metadata.Image with
            {
                Cluster = cluster with { Brokers = cluster.Brokers.SetItem(broker, cluster.Brokers[broker] with { Fenced = true }) },
            }
        );
    }

    /// <summary>Publishes metadata in which all brokers are Moldau nodes. By default the others are those of Apache Kafka.</summary>
    public void ReplaceKafka()
    {
        ClusterImage cluster = Metadata.Image.Cluster;
        var features = ImmutableSortedDictionary<string, LevelRange>.Empty.Add(FeatureCatalog.MoldauVersion, new LevelRange(0, 1));
        Metadata.Publish(
            Metadata.Image with
            {
                Cluster = cluster with
                {
                    Brokers = cluster.Brokers.ToImmutableSortedDictionary(
                        static broker => broker.Key,
                        broker => broker.Value with { SupportedFeatures = features }
                    ),
                },
            }
        );
        Partition.Replicas.ReviewFollowers();
    }

    public AppendResult Append(params string[] values) =>
        Partition.Writer.Append(Batches.Of(Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds(), values), AppendOrigin.Client, 9);

    /// <summary>Records a fetch of a follower, as if it had been read.</summary>
    public ErrorCode Fetch(int follower, long offset, long logStart = 0)
    {
        (BrokerId _, LeaderEpoch epoch) = Partition.Leadership;
        return Partition.Replicas.FollowerFetched(
            new FollowerFetch(new BrokerId(follower), (Offset)offset, (Offset)logStart, Partition.Log.LogEndOffset, -1),
            epoch
        );
    }

    /// <summary>Lets a handler answer a request.</summary>
    public async Task<TResponse> AskAsync<TRequest, TResponse>(
        ApiHandler<TRequest, TResponse> handler,
        short version,
        Action<TRequest> fill
    )
        where TRequest : class, IRequest<TResponse>, new()
        where TResponse : class, IResponse, new()
    {
        var context = new ApiHandler<TRequest, TResponse>.Context(handler) { Version = version };
        var parts = new ServerParts(
            new NetworkOptions(),
            new HandlerTable([handler]),
            Scheduler,
            new BufferPool(),
            new ResponseWriters(),
            NullLogger.Instance,
            static failure => throw failure
        );
        context.Begin(
            new ClientConnection(
                new ScriptedConnection([], 0),
                new ListenerEndpoint("PLAINTEXT", "PLAINTEXT", "", 0, ListenerKind.Broker),
                parts
            )
        );
        fill(context.Request);
        await handler.HandleAsync(context);
        return context.Response;
    }

    public async ValueTask DisposeAsync()
    {
        await store.CloseAsync(clean: false);
        Purgatory.Dispose();
    }

    private static KeyValuePair<int, BrokerRegistration> Registration(int id) =>
        new(
            id,
            BrokerRegistration.From(
                new RegisterBrokerRecord
                {
                    BrokerId = id,
                    BrokerEpoch = 10 + id,
                    Rack = $"rack{id}",
                    Fenced = false,
                    EndPoints =
                    [
                        new()
                        {
                            Name = "PLAINTEXT",
                            Host = $"b{id}",
                            Port = 9092,
                        },
                    ],
                }
            )
        );
}
