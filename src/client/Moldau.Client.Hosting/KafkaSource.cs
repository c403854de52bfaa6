using System.Collections.Concurrent;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Moldau.Client.Consuming;
using Moldau.Client.Groups;
using Moldau.Client.Hosting.Workers;
using Moldau.Client.Producing;
using Moldau.Client.Serialization;
using Moldau.Client.Sharing;
using Moldau.Protocol.Compression;

namespace Moldau.Client.Hosting;

/// <summary>
/// Creates the client and the producer of a name from the configuration, when the application first needs them. Thread-safe.
/// </summary>
internal sealed class KafkaSource : IAsyncDisposable
{
    /// <summary>
    /// The compression of failed records that are too large otherwise. It finds repetitions that are too far apart for gzip.
    /// </summary>
    public const CompressionType LargeRecordCompression = CompressionType.Zstd;

    /// <summary>More than a consumer decompresses for one batch.</summary>
    private const int LargeRecordBytes = 256 * 1024 * 1024;

    /// <summary>Records that a worker of a share group acquires at once, unless it has more handlers.</summary>
    private const int SharedRecordsPerPoll = 10;

    // Properties of consumers that are settings of the group in a share group, or do not exist there.
    private static readonly string[] NotForShareGroups =
    [
        "auto.offset.reset",
        "isolation.level",
        "group.instance.id",
        "group.protocol",
        "group.remote.assignor",
        "partition.assignment.strategy",
        "session.timeout.ms",
        "heartbeat.interval.ms",
        "enable.auto.commit",
        "auto.commit.interval.ms",
        "max.partition.fetch.bytes",
    ];

    private readonly KafkaRegistration registration;
    private readonly ILogger logger;
    private readonly TimeProvider? ownClock;
    private readonly KafkaProperties properties;
    private readonly Lazy<SerdeSet> serdes;
    private readonly Lazy<KafkaClient> client;
    private readonly Lazy<ProducerOptions> producerOptions;
    private readonly Lazy<Producer> producer;
    private readonly Lazy<Producer> safeProducer;
    private readonly Lazy<Producer> compressingProducer;

    public KafkaSource(KafkaRegistration registration, IConfiguration configuration, ILoggerFactory loggers, IServiceProvider services)
    {
        this.registration = registration;
        properties = KafkaConfiguration.Read(configuration, registration.Name);
        logger = loggers.CreateLogger(typeof(KafkaSource).Namespace!);
        IEnumerable<string> clients = services.GetServices<KafkaRegistration>().Select(static each => each.Name);
        string[] unknown =
        [
            .. properties.UnknownNames.Except(registration.SerdeServices.Count > 0 ? KafkaProperties.RegistryNames : []),
            .. KafkaConfiguration.UnreadPaths(configuration, registration.Name, clients),
        ];
        if (unknown.Length > 0)
            logger.PropertiesIgnored(registration.Name, string.Join(", ", unknown));
#pragma warning disable RS0030 // Frameworks register the system's clock by themselves, which must not replace that of a simulated client.
        ownClock = services.GetService<TimeProvider>() is { } registered && registered != TimeProvider.System ? registered : null;
#pragma warning restore RS0030
        serdes = new(() => registration.SerdeServices.Aggregate(registration.Serdes, (set, add) => add(services, set)));
        client = new(() => registration.CreateClient(OptionsWith(services, loggers)));
        producerOptions = new(() => registration.ChangeProducer(properties.ApplyTo(new ProducerOptions { TraceHeaders = true })));
        producer = new(() => new Producer(Client, producerOptions.Value));
        safeProducer = new(() => new Producer(Client, SafeOptions));
        compressingProducer = new(() =>
            new Producer(
                Client,
                SafeOptions with
                {
                    Compression = LargeRecordCompression,
                    CompressionLevel = null,
                    RequestBytesMax = LargeRecordBytes,
                    BufferBytes = LargeRecordBytes,
                }
            )
        );
    }

    public KafkaClient Client => client.Value;

    public Producer Producer => producer.Value;

    /// <summary>Gets the options of <see cref="Producer"/>.</summary>
    public ProducerOptions ProducerOptions => producerOptions.Value;

    /// <summary>
    /// Gets a producer for records that a worker must not lose, because it commits them next. It waits for all replicas, uses no
    /// transactions, and leaves the trace context of the records as it is.
    /// </summary>
    public Producer SafeProducer => safeProducer.Value;

    /// <summary>Gets a producer like <see cref="SafeProducer"/> that compresses, and takes records of any size.</summary>
    public Producer CompressingProducer => compressingProducer.Value;

    /// <summary>
    /// Gets the clock of retries, pauses and time limits: the application's <see cref="TimeProvider"/>. The client keeps its own clock, so
    /// that heartbeats and timeouts go on while a test holds this one.
    /// </summary>
    public TimeProvider Clock => ownClock ?? Client.Scheduler.Time;

    /// <summary>Gets the workers of the client, for its health check.</summary>
    public ConcurrentQueue<WorkerWatch> Workers { get; } = new();

    public SerdeSet Serdes => serdes.Value;

    public KafkaProperties Properties => properties;

    public ILogger Logger => logger;

    private ProducerOptions SafeOptions => ProducerOptions with { Acks = Acks.All, TransactionalId = null, TraceHeaders = false };

    private IEnumerable<Producer> CreatedProducers =>
        new[] { producer, safeProducer, compressingProducer }.Where(static each => each.IsValueCreated).Select(static each => each.Value);

    /// <summary>Returns the options of a worker's consumer.</summary>
    public ConsumerOptions ConsumerOptionsOf(WorkerSettings worker) =>
        worker.ChangeConsumer(
            properties.ApplyTo(
                new ConsumerOptions
                {
                    AutoCommitInterval = TimeSpan.FromSeconds(1),
                    OffsetReset = OffsetReset.Earliest,
                    CommitStart = true,
                    // The last commit waits for a rebalance, which takes some heartbeats. With the time for handlers (DrainWithin), that is
                    // the time of a host.
                    CloseTimeout = TimeSpan.FromSeconds(10),
                    // A rebalance interrupts only the partitions that change their worker.
                    Assignors = [new CooperativeStickyAssignor()],
                }
            ) with
            {
                GroupId = worker.Group,
            }
        );

    /// <summary>Warns of the properties that a worker with these options overrules.</summary>
    public void WarnOfOverruled(WorkerSettings worker, ConsumerOptions options)
    {
        WarnOfGroup(worker, options.GroupId);
        if (!properties.ApplyTo(new ConsumerOptions()).AutoCommit)
            logger.PropertyOverruled(
                worker.Group,
                "enable.auto.commit",
                "it always commits the records that are done, every auto.commit.interval.ms"
            );
    }

    /// <summary>
    /// Returns the options of the consumer of a worker in a share group, and warns of properties that do not apply to it.
    /// </summary>
    /// <exception cref="InvalidOperationException">The application has chosen implicit acknowledgements.</exception>
    public ShareConsumerOptions ShareOptionsOf(WorkerSettings worker)
    {
        if (NotForShareGroups.Where(name => properties[name] is not null).ToArray() is { Length: > 0 } ignored)
            logger.PropertiesNotShared(worker.Group, string.Join(", ", ignored));
        var defaults = new ShareConsumerOptions
        {
            GroupId = worker.Group,
            PollRecordsMax = Math.Max(SharedRecordsPerPoll, worker.Handlers),
        };
        ShareConsumerOptions options = worker.ChangeShareConsumer(
            properties.ApplyTo(defaults) with
            {
                GroupId = worker.Group,
                AcknowledgementMode = AcknowledgementMode.Explicit,
                // The worker polls while its handlers run.
                RenewAcrossPolls = true,
            }
        );
        WarnOfGroup(worker, options.GroupId);
        if (properties.ApplyTo(options).AcknowledgementMode != options.AcknowledgementMode)
            logger.PropertyOverruled(worker.Group, "share.acknowledgement.mode", "it acknowledges each record when its handler has ended");
        return options.AcknowledgementMode == AcknowledgementMode.Explicit
            ? options
            : throw new InvalidOperationException(
                $"the worker of share group '{worker.Group}' acknowledges each record when its handler has ended: leave AcknowledgementMode at Explicit"
            );
    }

    /// <summary>Delivers the records in the buffer of the producer and closes the connections.</summary>
    /// <param name="cancellation">Fails the remaining records.</param>
    /// <exception cref="KafkaException">Records were not delivered, and nobody has awaited them.</exception>
    public async Task CloseAsync(CancellationToken cancellation)
    {
        try
        {
            // Only the application enqueues records without awaiting them, so that its producer is the last one.
            foreach (Producer created in CreatedProducers.Reverse())
                await created.CloseAsync(cancellation);
        }
        finally
        {
            await DisposeAsync();
        }
    }

    /// <summary>Closes what <see cref="CloseAsync"/> has not closed, because the host was never started.</summary>
    public async ValueTask DisposeAsync()
    {
        try
        {
            foreach (Producer created in CreatedProducers.Reverse())
                await created.DisposeAsync();
        }
        finally
        {
            if (client.IsValueCreated)
                await client.Value.DisposeAsync();
        }
    }

    private void WarnOfGroup(WorkerSettings worker, string? group)
    {
        if (properties["group.id"] is { } configured && configured != group)
            logger.PropertyOverruled(
                group ?? worker.Group,
                $"group.id={configured}",
                $"its group is the argument 'group' of {(worker.IsShared ? "AddShareWorker" : "AddWorker")}. To take it from the configuration, pass builder.Configuration[\"Kafka:group.id\"] there"
            );
    }

    private ClientOptions OptionsWith(IServiceProvider services, ILoggerFactory loggers)
    {
        string servers = properties["bootstrap.servers"]
            ?? throw new InvalidOperationException(
                $"client '{registration.Name}' has no brokers: set ConnectionStrings:{registration.Name} to their addresses, such as 127.0.0.1:9092, in appsettings.json or the environment (ConnectionStrings__{registration.Name})"
            );
        ClientOptions defaults = ClientOptions.For(servers) with
        {
            LoggerFactory = loggers,
            RecordClock = ownClock is IClusterClock ? ownClock : null,
        };
        return registration.ChangeClient(services, properties.ApplyTo(defaults));
    }
}

/// <summary>Represents what the application has registered for a name.</summary>
internal sealed class KafkaRegistration(string name)
{
    public string Name => name;

    public SerdeSet Serdes { get; set; } = SerdeSet.Default;

    /// <summary>Gets what adds the serializers that need a service, such as a schema registry.</summary>
    public List<Func<IServiceProvider, SerdeSet, SerdeSet>> SerdeServices { get; } = [];

    /// <summary>Gets the middleware of all workers, the outermost first.</summary>
    public List<HandlerMiddleware> Middleware { get; } = [];

    public Func<ClientOptions, KafkaClient> CreateClient { get; set; } = static options => KafkaClient.Create(options);

    public Func<IServiceProvider, ClientOptions, ClientOptions> ChangeClient { get; set; } = static (_, options) => options;

    public Func<ProducerOptions, ProducerOptions> ChangeProducer { get; set; } = static options => options;
}
