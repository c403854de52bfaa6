using Moldau.Client;
using Moldau.Runtime;
using Moldau.Streams.Disk;
using Moldau.Streams.Instances;

namespace Moldau.Streams;

/// <summary>
/// Runs a topology on a cluster. All instances with the same application id share its tasks, and take over those of one that stops or fails.
/// Thread-safe.
/// </summary>
/// <example>
/// <code>
/// await using KafkaClient client = KafkaClient.Create("127.0.0.1:9092");
/// await new StreamsInstance(client, topology).RunAsync(stopping);
/// </code>
/// </example>
public sealed class StreamsInstance
{
    private readonly InstanceContext context;
    private volatile Session? session;
    private volatile StreamsStatus? end;
    private int hasRun;

    /// <summary>Initializes an instance, which does nothing before <see cref="RunAsync"/>.</summary>
    /// <param name="client">The client, which the caller disposes after the instance has stopped.</param>
    /// <param name="topology">The topology.</param>
    /// <param name="options">The options; null for the defaults.</param>
    /// <param name="services">The services of asynchronous calls, each of which gets a scope of its own; null for none.</param>
    /// <exception cref="ArgumentException">An option is out of range, or changes a fixed option of consumers or producers.</exception>
    public StreamsInstance(KafkaClient client, Topology topology, StreamsOptions? options = null, IServiceProvider? services = null)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(topology);
        context = new InstanceContext(client, topology, options ?? new StreamsOptions(), services);
        string[] sources = [.. topology.SubTopologies.SelectMany(static sub => sub.SourceTopics)];
        if (context.Options.Skip.Select(static each => each.Partition.Topic).Except(sources).FirstOrDefault() is { } unread)
            throw new ArgumentException(
                $"Skip names a record of '{unread}', which no task of '{topology.ApplicationId}' reads",
                nameof(options)
            );
    }

    /// <summary>Gets the topology.</summary>
    public Topology Topology => context.Topology;

    /// <summary>Gets what the instance does at the moment, and what it waits for.</summary>
    public StreamsStatus Status => end ?? session?.Status ?? new StreamsStatus(StreamsPhase.Starting, context.Problems.All, [], 0);

    internal (long Disk, long Memory) Usage => session?.Usage ?? default;

    /// <summary>
    /// Deletes the internal topics and the committed offsets of an application whose instances have stopped. The next start has no state, and
    /// reads its input from the beginning. Input and output topics stay. Can be repeated after a failure.
    /// </summary>
    /// <exception cref="InvalidOperationException">The group of the application has members.</exception>
    /// <exception cref="KafkaException">The cluster refuses a step, or cannot be reached.</exception>
    public static Task ResetAsync(KafkaClient client, Topology topology, CancellationToken cancellation = default) =>
        ApplicationReset.RunAsync(client, topology, cancellation);

    /// <summary>
    /// Processes records until the token is cancelled. Then commits, writes the state to the disk, leaves the group and completes without an
    /// exception. Waits through outages of the cluster: <see cref="Status"/> and the log say for what. Can be called once.
    /// </summary>
    /// <exception cref="ProcessingException">A delegate or a serializer has failed for a record.</exception>
    /// <exception cref="TopologyException">The topology does not fit its topics or its state.</exception>
    /// <exception cref="KafkaException">The cluster refuses the application, for example for its permissions or the size of a record.</exception>
    /// <exception cref="IOException">The state cannot be written.</exception>
    /// <exception cref="InvalidOperationException">The instance has run before.</exception>
    public async Task RunAsync(CancellationToken stopping)
    {
        if (Interlocked.Exchange(ref hasRun, 1) != 0)
            throw new InvalidOperationException("an instance runs once: create another one");
        StreamsTelemetry.Running.Add(this, null);
        try
        {
            using IStateFolder folder = await context.OpenFolderAsync();
            await RunSessionsAsync(new StateDisk(folder, context.Scheduler, context.Memory.BlockCache), stopping);
            end = new StreamsStatus(StreamsPhase.Stopped, [], [], 0);
        }
        catch (Exception e)
        {
            end = new StreamsStatus(StreamsPhase.Failed, [e.Message], [], 0);
            throw;
        }
        finally
        {
            StreamsTelemetry.Running.Remove(this);
        }
    }

    /// <summary>Returns the queries of a table, an aggregate without windows or the state of a processor. They work while the instance runs.</summary>
    /// <param name="store">The name of the store.</param>
    /// <exception cref="ArgumentException">The topology has no such store.</exception>
    /// <exception cref="InvalidOperationException">The store has windows, or other types.</exception>
    public KeyValueView<TKey, TValue> Query<TKey, TValue>(string store) => new(new StoreAccess(Topology, store, () => session));

    /// <summary>Returns the queries of an aggregate in windows or sessions. They work while the instance runs.</summary>
    /// <param name="store">The name of the store.</param>
    /// <exception cref="ArgumentException">The topology has no such store.</exception>
    /// <exception cref="InvalidOperationException">The store has no windows, or other types.</exception>
    public WindowView<TKey, TValue> QueryWindows<TKey, TValue>(string store) => new(new StoreAccess(Topology, store, () => session));

    // A session lasts while the topics stay as they are.
    private async Task RunSessionsAsync(StateDisk disk, CancellationToken stopping)
    {
        Guid id = await InstanceIdFile.ReadOrCreateAsync(disk);
        context.Logger.InstanceStarts(Topology.ApplicationId, id, disk.Folder.Name);
        do
        {
            if (await new TopicSetup(context).RunAsync(stopping) is not { } topics)
                return;
            try
            {
                await (session = new Session(context, topics, disk, id)).RunAsync(stopping);
            }
            finally
            {
                session = null;
            }
        } while (await context.Scheduler.PauseAsync(InstanceContext.RetryPause, stopping));
    }
}
