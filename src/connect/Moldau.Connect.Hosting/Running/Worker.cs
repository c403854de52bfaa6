using Microsoft.Extensions.Logging;
using Moldau.Client;
using Moldau.Client.Producing;
using Moldau.Connect.Hosting.Configuration;
using Moldau.Connect.Hosting.Storage;
using Moldau.Runtime;
using Moldau.ServiceSupport.Topics;

namespace Moldau.Connect.Hosting.Running;

/// <summary>Holds what the parts of a worker share: its configuration, its plug-ins, and the three internal topics. Thread-safe.</summary>
internal sealed class Worker : IAsyncDisposable
{
    /// <summary>The options of producers whose callers await each record.</summary>
    public static readonly ProducerOptions StateProducer = new() { Linger = TimeSpan.Zero, ThrowOnUnobservedFailures = false };

    private readonly FencedWriter<ConfigState> writer;

    public Worker(WorkerConfig config, ConnectPlugins plugins, (string Id, string Url) address, IScheduler scheduler, LogLevels loggers)
    {
        Config = config;
        Plugins = plugins;
        (Id, Url) = address;
        Scheduler = scheduler;
        Loggers = loggers;
        Logger = loggers.CreateLogger("Moldau.Connect");
        Client = Connect(config.HasClientId ? config.Client : config.Client with { ClientId = $"connect-{Id}" });
        Producer = new Producer(Client, StateProducer);
        ConfigRecords = new ConfigLog(Client, config.ConfigTopic, Logger) { IsCreated = config.CreatesInternalTopics };
        StatusRecords = new StatusLog(Client, config.StatusTopic, Logger) { IsCreated = config.CreatesInternalTopics };
        Configs = new(ConfigRecords, scheduler, Logger);
        Statuses = new(StatusRecords, scheduler, Logger);
        Offsets = new(new OffsetLog(Client, config.OffsetTopic, Logger) { IsCreated = config.CreatesInternalTopics }, scheduler, Logger);
        writer = new(Client, Configs.Follower, $"connect-cluster-{config.GroupId}", scheduler, Logger);
    }

    /// <summary>Gets the advertised host and port.</summary>
    public string Id { get; }

    /// <summary>Gets where other workers reach this one.</summary>
    public string Url { get; }

    public WorkerConfig Config { get; }

    public ConnectPlugins Plugins { get; }

    public IScheduler Scheduler { get; }

    public TimeProvider Time => Scheduler.Time;

    public LogLevels Loggers { get; }

    public ILogger Logger { get; }

    /// <summary>Gets the client with the worker's own identity, which connectors never get.</summary>
    public KafkaClient Client { get; }

    /// <summary>Gets the producer of statuses and offsets.</summary>
    public Producer Producer { get; }

    public ConfigLog ConfigRecords { get; }

    public StatusLog StatusRecords { get; }

    public FollowedTopic<ConfigState> Configs { get; }

    public FollowedTopic<StatusState> Statuses { get; }

    public FollowedTopic<OffsetState> Offsets { get; }

    /// <summary>Creates or checks the internal topics, and reads them. May be called again after a failure.</summary>
    public Task StartAsync(CancellationToken cancellation) =>
        Task.WhenAll(Configs.StartAsync(cancellation), Statuses.StartAsync(cancellation), Offsets.StartAsync(cancellation));

    /// <summary>Returns a new client, which the caller disposes.</summary>
    public KafkaClient Connect(ClientOptions options) => KafkaClient.Create(options with { LoggerFactory = Loggers }, Time);

    /// <summary>Resolves the configuration of a connector.</summary>
    public ConnectorSettings Resolve(Properties config) => new(Config, Plugins, config);

    /// <summary>Returns the class of a connector; null if this worker lacks it.</summary>
    public Plugin? PluginOf(ConnectorEntry entry) =>
        Plugins.Find(PluginKind.Connector, entry.Config?.GetValueOrDefault("connector.class") ?? "");

    /// <summary>Returns whether the tasks of a connector have to wait until their predecessors are fenced.</summary>
    public bool AwaitsFencing(ConnectorEntry entry) =>
        Config.IsExactlyOnce && !entry.IsFenced && PluginOf(entry)?.Kind == PluginKind.Source;

    /// <summary>Returns the transactional id of a source task.</summary>
    public string TransactionalIdOf(JobId task) => $"{Config.GroupId}-{task.ToKey()}";

    /// <summary>
    /// Writes what a function decides on the whole config topic, and returns the state on which it has decided. The caller is a member of
    /// the group, so that no worker of Java's has the transactional id.
    /// </summary>
    public async Task<ConfigState> ChangeAsync(Func<ConfigState, IReadOnlyList<ProducerRecord>> decide, CancellationToken cancellation)
    {
        // Taking the id fences the other workers, which is needless if nothing changes.
        ConfigState known = await Configs.ReadAsync(cancellation);
        try
        {
            return decide(known).Count == 0 && !writer.IsInDoubt ? known : await writer.WriteAsync(now => (now, decide(now)), cancellation);
        }
        catch (KafkaException e) when (e.IsRetriable)
        {
            throw new KafkaException(
                e.Code,
                $"The config topic cannot be written: {e.Message}. The worker needs transactions: with fewer than three brokers, "
                    + "they need a lower transaction.state.log.replication.factor and transaction.state.log.min.isr.",
                e
            );
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await writer.DisposeAsync();
        await Configs.DisposeAsync();
        await Statuses.DisposeAsync();
        await Offsets.DisposeAsync();
        await Producer.DropAsync();
        await Client.DisposeAsync();
    }
}
