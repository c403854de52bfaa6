using Microsoft.Extensions.Logging;
using Moldau.Client;
using Moldau.Client.Serialization;
using Moldau.Runtime;
using Moldau.Streams.Disk;

namespace Moldau.Streams.Instances;

/// <summary>Holds what all parts of an instance need. Thread-safe.</summary>
internal sealed class InstanceContext
{
    public static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    public InstanceContext(KafkaClient client, Topology topology, StreamsOptions options, IServiceProvider? services)
    {
        options.Check();
        (Client, Topology, Options, Services) = (client, topology, options, services);
        Logger = options.LoggerFactory.CreateLogger(StreamsTelemetry.Name);
        ReadLosses = new ReadLossLog(Logger);
        Clients = new ClientSettings(topology.ApplicationId, options);
        Memory = new MemoryShares(options);
        Checkpoints = new CheckpointTopic(topology);
        Problems = new ProblemBoard(topology.ApplicationId, Logger, Time);
        Tag = StreamsTelemetry.Application(topology.ApplicationId);
    }

    public KafkaClient Client { get; }

    public Topology Topology { get; }

    public StreamsOptions Options { get; }

    public IServiceProvider? Services { get; }

    public ILogger Logger { get; }

    public ReadLossLog ReadLosses { get; }

    public ClientSettings Clients { get; }

    public MemoryShares Memory { get; }

    public CheckpointTopic Checkpoints { get; }

    public ProblemBoard Problems { get; }

    /// <summary>Gets the tag of the application for metrics.</summary>
    public KeyValuePair<string, object?> Tag { get; }

    public string ApplicationId => Topology.ApplicationId;

    public IScheduler Scheduler => Client.Scheduler;

    /// <summary>Gets the clock of commits, retries and files.</summary>
    public TimeProvider Time => Client.Scheduler.Time;

    /// <summary>Gets the wall time of tasks.</summary>
    public long WallTimeMs => (Options.Clock ?? Time).GetUtcNow().ToUnixTimeMilliseconds();

    public async Task<IStateFolder> OpenFolderAsync()
    {
        IStateFolder? folder = null;
        await Scheduler.RunBlocking(() => folder = (Options.Storage ?? DirectoryStorage.Default).Open(ApplicationId));
        return folder!;
    }
}

/// <summary>Divides <see cref="StreamsOptions.MemoryBytes"/>.</summary>
internal sealed class MemoryShares(StreamsOptions options)
{
    public long BlockCache => Percent(30);

    /// <summary>Gets the committed writes that each thread, and the restoration, holds until they are on the disk.</summary>
    public long CommittedWrites => Percent(35) / (options.Threads + 1);

    /// <summary>Gets the writes and the output of a thread at which it commits early.</summary>
    public long Uncommitted => Percent(10) / options.Threads;

    /// <summary>Gets the part of a burst that fits into <see cref="Uncommitted"/>, with results of 1 KiB.</summary>
    public int ResultsPerStep => (int)Math.Clamp(Uncommitted / 1024, 1, 1024);

    /// <summary>Returns the cache of each task. An instance may get all of them.</summary>
    public long TaskCache(int statefulTasks) => options.CombineUpdates ? Math.Max(1, Percent(25) / Math.Max(1, statefulTasks)) : 0;

    private long Percent(int percent) => options.MemoryBytes / 100 * percent;
}
