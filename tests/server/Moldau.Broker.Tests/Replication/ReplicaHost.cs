using Microsoft.Extensions.Logging;
using Moldau.Broker.Configuration;
using Moldau.Broker.Handlers;
using Moldau.Broker.Insight;
using Moldau.Broker.Partitions;
using Moldau.Broker.Publishing;
using Moldau.Broker.Quorum;
using Moldau.Broker.Replication;
using Moldau.Broker.Requests;
using Moldau.Broker.Requests.Connections;
using Moldau.Broker.Scheduling;
using Moldau.Broker.Tests.Controllers;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Simulation;
using Moldau.Storage;

namespace Moldau.Broker.Tests.Replication;

/// <summary>
/// Represents one run of a broker on its own machine: its partitions, their followers, and a listener that serves fetches. The test
/// publishes the metadata.
/// </summary>
internal sealed class ReplicaHost(int id, SimulatedProcess process, IReadOnlyDictionary<string, string> settings, ILogger logger)
{
    public const int Port = 9092;

    private readonly NodeOptions options = NodeOptions.Parse(
        new Dictionary<string, string>(settings)
        {
            ["node.id"] = $"{id}",
            ["log.dirs"] = settings.GetValueOrDefault("log.dirs", "/data"),
            ["listeners"] = $"PLAINTEXT://b{id}:{Port}",
        }
    );

    private PartitionApplier changes = null!;
    private ReplicaFetcherPool fetchers = null!;
    private ReplicationThrottleUpdater throttles = null!;
    private LogStore store = null!;
    private MetadataDelta delta = new(MetadataImage.Empty);
    private int replayed;

    public int Id => id;

    public Uuid Incarnation { get; } = new((long)process.Random.Next(), id);

    public PartitionTable Partitions { get; } = new();

    public MetadataCache Metadata { get; } = new();

    public bool IsRunning { get; private set; }

    /// <summary>Creates an applier for topics without unclean elections.</summary>
    public static FetchedDataApplier NewApplier(IScheduler scheduler, ILogger logger) =>
        new(new CutRecords(static _ => false, logger), scheduler, logger);

    /// <summary>Opens the logs and listens. Runs on the machine.</summary>
    public Task StartAsync() => process.Scheduler.Start("broker", async () =>
        {
            store = await LogStore.OpenAsync(StorageOptions.AtStart(options), process.Files, process.Scheduler, logger);
            var controller = new ScriptedController(static _ => (IResponse?)null);
            var assignments = new DirectoryAssignments(controller, id, static () => 1, static () => true, process.Scheduler, logger);
            var mover = new ReplicaMover(store, assignments, static () => long.MaxValue, 1, process.Scheduler, logger);
            var config = new DynamicConfig(options, logger);
            changes = new PartitionApplier(
                store,
                Partitions,
                assignments,
                mover,
                new TopicSettings(config),
                options,
                Incarnation,
                backup: null,
                ReplicationServices.None,
                new EventLog(id, process.Scheduler.Time, logger),
                process.Scheduler,
                logger
            );
            var replication = new ReplicaFetcherOptions(options);
            throttles = new ReplicationThrottleUpdater(id, options.Values, process.Scheduler.Time);
            var services = new FollowerServices(
                replication,
                throttles.Follower,
                NewApplier(process.Scheduler, logger),
                process.Scheduler,
                logger
            );
            fetchers = new ReplicaFetcherPool(
                Partitions,
                id,
                Incarnation,
                static () => 1,
                (leader, number) =>
                    new ReplicaFetcher(
                        new LeaderConnection(
                            leader,
                            number,
                            replication,
                            () => fetchers.Image,
                            static () => 1,
                            process.Transport,
                            process.Scheduler
                        ),
                        services
                    )
            );
            var events = new LogEvents(Partitions, RaftNode.Partition, static failure => throw failure, logger) { Store = store };
            events.PartitionFlushed += fetchers.LogFlushed;
            events.DirectoryBlocked += fetchers.DirectoryBlocked;
            store.Listener = events;
            Serve();
            IsRunning = true;
        });

    /// <summary>Applies the records that this run has not seen yet.</summary>
    public Task PublishAsync(IReadOnlyList<IMessage> records) => process.Scheduler.Start("publish", async () =>
        {
            while (replayed < records.Count)
                delta.Replay(records[replayed++]);
            MetadataImage next = delta.Apply(new MetadataProvenance(replayed - 1, 1, 0));
            await process.Scheduler.RunBlocking(() => changes.Apply(delta, next));
            throttles.MetadataChanged(delta, next);
            fetchers.MetadataChanged(delta, next);
            Metadata.Publish(next);
            changes.Published();
            delta = new MetadataDelta(next);
        });

    /// <summary>Runs an operation on the machine.</summary>
    public Task RunAsync(Func<Task> operation) => process.Scheduler.Start("operation", operation);

    /// <summary>Stops the followers and closes the logs.</summary>
    public async Task StopAsync()
    {
        IsRunning = false;
        await fetchers.StopAsync();
        await store.CloseAsync(true);
    }

    private void Serve()
    {
        HandlerTable? table = null;
        var purgatory = new Purgatory(process.Scheduler.Time);
        var finder = new PartitionFinder(Partitions, Metadata, id);
        table = new HandlerTable([
            new ApiVersionsHandler(() => table!, Metadata, "cluster", id, static () => 1),
            new FetchHandler(
                new FetchSessionLookup(new FetchSessionCache(process.Scheduler, 1000)),
                new IdleTargets(Metadata, process.Scheduler.Time),
                new FetchReader(finder, throttles.Leader),
                new FetchResponseWriter(Metadata, throttles.Leader),
                new FetchWait(purgatory),
                static () => int.MaxValue
            ),
            new ListOffsetsHandler(finder, purgatory, process.Scheduler),
        ]);
        var parts = new ServerParts(
            new NetworkOptions(),
            table,
            process.Scheduler,
            new BufferPool(),
            new ResponseWriters(),
            logger,
            static failure => throw failure
        );
        var server = new NetworkServer(parts, process.Transport);
        server.Bind(new ListenerEndpoint("PLAINTEXT", "PLAINTEXT", $"b{id}", Port, ListenerKind.Broker));
        server.Start(table, static _ => true);
    }
}
