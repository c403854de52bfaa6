using Microsoft.Extensions.Logging;
using Moldau.Broker.Configuration;
using Moldau.Broker.Insight;
using Moldau.Broker.Node;
using Moldau.Broker.Node.Inheriting;
using Moldau.Broker.Node.Monitoring;
using Moldau.Broker.Node.Parts;
using Moldau.Broker.Quorum;
using Moldau.Broker.Quorum.Membership;
using Moldau.Broker.Recovery.Refills;
using Moldau.Broker.Requests;
using Moldau.Broker.Requests.Pipeline;
using Moldau.ObjectStores;
using Moldau.Runtime;
using Moldau.Runtime.Files;
using Moldau.Storage;
using Moldau.Storage.Files;

namespace Moldau.Broker;

/// <summary>
/// Represents a Kafka node: a broker, a controller, or both, alone or as a member of a cluster. The network, disk, clock and scheduler are
/// injected and there is no static state, so that a process can run many nodes. A node is started once and stopped once. Thread-safe.
/// </summary>
/// <remarks>It serves no HTTP: <c>moldau.metrics.listener</c> needs a node of Moldau.Hosting, and causes a warning in others.</remarks>
public sealed class BrokerNode
{
    private readonly NodeOptions options;
    private readonly ITransport transport;
    private readonly IFileSystem files;
    private readonly IScheduler scheduler;
    private readonly NodeLogger logger;
    private readonly TaskCompletionSource<NodeExit> completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly SemaphoreSlim lifeGate = new(1);
    private readonly CancellationTokenSource startFailed = new();
    private Inheritance? inheritance;
    private RunningNode? running;
    private Exception? failure;

    /// <summary>Initializes a node, which <see cref="StartAsync"/> starts.</summary>
    public BrokerNode(NodeOptions options, ITransport transport, IFileSystem files, IScheduler scheduler, ILoggerFactory loggers)
    {
        this.options = options;
        this.transport = transport;
        this.scheduler = new GuardedScheduler(scheduler, Fail);
        logger = new NodeLogger(loggers.CreateLogger(NodeLogger.Name), options.LogLevel) { Failures = new FailureLog(scheduler.Time) };
        Memory = MemoryOptions.BudgetOf(options);
        this.files = ReopeningFileSystem.Over(files, scheduler, logger);
    }

    /// <summary>
    /// Gets a task that completes when the node has stopped, because of <see cref="StopAsync"/> or a fatal error (<see cref="Failure"/>).
    /// </summary>
    public Task<NodeExit> Completion => completion.Task;

    /// <summary>Gets the error that stopped the node; null if there was none.</summary>
    public Exception? Failure => Volatile.Read(ref failure);

    /// <summary>Gets the id of the cluster. Available after the start.</summary>
    public string ClusterId => Part<StoragePart>().Identity.ClusterId;

    /// <summary>Gets the listeners with their actual ports. Available after the start.</summary>
    public IReadOnlyList<ListenerOptions> Listeners => Part<ListenersPart>().Bound;

    /// <summary>Gets the kinds of object stores that need an SDK, and that the configuration may name.</summary>
    public IReadOnlyList<IStoreProvider> StoreProviders { get; init; } = [];

    /// <summary>
    /// Gets a store that replaces the configured one, as a simulated store does. The node neither probes nor disposes it. The
    /// configuration still needs <c>remote.log.storage.system.enable</c>.
    /// </summary>
    public IObjectStore? Store { get; init; }

    /// <summary>Gets what adds records to the partitions of a topic that are filled from the backup; null for none.</summary>
    internal Func<string, ILogSupplement?>? SupplementOf { get; init; }

    /// <summary>Gets the configuration that the node starts with. After the start it includes the inherited settings.</summary>
    internal NodeOptions Options => inheritance?.Options ?? options;

    /// <summary>Gets the memory budget. Unless the host or <c>moldau.memory.bytes</c> gives one, it is larger than any load.</summary>
    internal MemoryBudget Memory { get; init; }

    /// <summary>Gets the network.</summary>
    internal ITransport Transport => transport;

    /// <summary>Gets the file system.</summary>
    internal IFileSystem Files => files;

    /// <summary>Gets the scheduler.</summary>
    internal IScheduler Scheduler => scheduler;

    /// <summary>Gets what the parts of the started node share.</summary>
    internal NodeContext Context => Started.Context;

    /// <summary>Gets the filter that requests pass before they are handled; null: none.</summary>
    internal IRequestFilter? RequestFilter { get; init; }

    /// <summary>Gets what serves <c>moldau.metrics.listener</c>; null if the host of the node does not.</summary>
    internal ServeMonitor? ServeMonitor { get; init; }

    /// <summary>Gets where built-in services take requests. They may register before the start.</summary>
    internal ServiceDesk Desk { get; } = new();

    private RunningNode Started => running ?? throw new InvalidOperationException("the node has not been started");

    /// <summary>Gets a part of the started node.</summary>
    internal TPart Part<TPart>()
        where TPart : NodePart => Started.Part<TPart>();

    /// <summary>
    /// Formats new log directories if the options allow it, recovers the logs, joins the quorum and registers with the controller.
    /// Completes when the node accepts connections.
    /// </summary>
    /// <param name="cancellation">Cancels the start and stops the node.</param>
    /// <param name="progress">Receives the progress of recovery.</param>
    /// <exception cref="NodeStartException">The configuration or a log directory does not allow a start. The message says what to
    /// do.</exception>
    /// <exception cref="IOException">The disk failed, an address is in use, or another process uses a log directory.</exception>
#pragma warning disable CA1068 // All callers pass the token; only the command line passes a progress.
    public async Task StartAsync(CancellationToken cancellation = default, IProgress<RecoveryProgress>? progress = null)
#pragma warning restore CA1068
    {
        using SemaphoreHold held = await SemaphoreHold.TakeAsync(lifeGate, cancellation);
        if (running is not null)
            throw new InvalidOperationException("the node has already been started");
        MemoryOptions.Warn(options, Memory, logger);
        new MemoryLog(Memory, scheduler.Time, logger).Start();
        inheritance = new Inheritance(options, files, scheduler, logger) { StoreProviders = StoreProviders };
        await inheritance.LoadAsync(cancellation);
        for (bool isRestarted = false; await StartPartsAsync(isRestarted, progress, cancellation) is { } cluster; isRestarted = true)
            await scheduler.RunBlocking(() => NodeIdentity.Join(options, files, cluster));
    }

    /// <summary>
    /// Stops the node: moves leadership to other brokers, completes the requests that are being handled, flushes the logs and marks them as
    /// cleanly closed. Does nothing if the node has already stopped.
    /// </summary>
    public Task StopAsync() => EndAsync(isCrash: false);

    /// <summary>
    /// Stops the node as the end of its process does: the others are not told, and the next start recovers the logs. Does nothing if the
    /// node has already stopped.
    /// </summary>
    internal Task CrashAsync() => EndAsync(isCrash: true);

    private async Task EndAsync(bool isCrash)
    {
        using SemaphoreHold held = await SemaphoreHold.TakeAsync(lifeGate, CancellationToken.None);
        if (running is null || completion.Task.IsCompleted)
            return;
        logger.Stopping(options.NodeId);
        await running.StopAsync(clean: Failure is null && !isCrash);
        completion.TrySetResult(Failure is null ? NodeExit.Stopped : NodeExit.Failed);
    }

    // Returns the cluster that the node has to join instead of the one that it has proposed; null when it has started.
    private async Task<FoundCluster?> StartPartsAsync(
        bool isRestarted,
        IProgress<RecoveryProgress>? progress,
        CancellationToken cancellation
    )
    {
        FoundCluster? joined = null;
        using var restart = new CancellationTokenSource();
        var context = new NodeContext(inheritance!.Options, transport, files, scheduler, logger, Fail)
        {
            ClusterFound = cluster =>
            {
                joined = cluster;
                restart.Cancel();
            },
            Inheritance = inheritance,
            SettingsInherited = restart.Cancel,
            IsRestarted = isRestarted,
            Memory = Memory,
            Services = Desk,
            RequestFilter = RequestFilter,
            ServeMonitor = ServeMonitor,
            StoreProviders = StoreProviders,
            ReadyStore = Store,
            SupplementOf = SupplementOf,
        };
        running = new RunningNode(context, NodeComposition.Create(context, NodeRoles.OrBoth(options.Values), progress));
        try
        {
            using var giveUp = CancellationTokenSource.CreateLinkedTokenSource(cancellation, startFailed.Token, restart.Token);
            await running.StartAsync(giveUp.Token);
            return null;
        }
        catch (OperationCanceledException)
            when (restart.IsCancellationRequested && Failure is null && !cancellation.IsCancellationRequested)
        {
            // A broker that has inherited settings stops cleanly, so that the controller accepts its next registration at once.
            await running.StopAsync(clean: joined is null);
            return joined ?? await StartPartsAsync(isRestarted: false, progress, cancellation);
        }
        catch (Exception e)
        {
            // First, because the stop releases the state.
            var shortage = (Failure ?? e).GetBaseException() as OutOfMemoryException;
            string? need = shortage is null ? null : Memory.State.DescribeNeed();
            await running.StopAsync(clean: false);
            completion.TrySetResult(NodeExit.Failed);
            if (shortage is not null)
                throw new NodeStartException($"the node has run out of memory while it started. {need}", shortage);
            ThrowExplained(e);
            throw;
        }
    }

    private void ThrowExplained(Exception e)
    {
        if (e is UnsupportedQuorumException)
            throw new NodeStartException($"{e.Message}; a meta.properties that was copied from another directory has the same effect", e);
        if (e is OperationCanceledException && Failure is { } cause)
            throw new IOException(cause.Message, cause);
        if (
            (e as DiskException ?? e.InnerException as DiskException) is { Failure: not DiskFailure.Taken } disk
            && DirectoryAdvice.For(disk) is var advice
            && !e.Message.Contains(advice, StringComparison.Ordinal)
        )
        {
            throw new IOException($"{e.Message}. {advice}", e);
        }
    }

    /// <summary>
    /// Stops the node because of a fatal error; the first one counts. Without the mark of a clean shutdown, the next start recovers the
    /// logs.
    /// </summary>
    internal void Fail(Exception cause)
    {
        if (Interlocked.CompareExchange(ref failure, cause, null) is not null)
            return;
        LogFailure(cause);
        _ = scheduler.Start("stop after failure", StopAfterFailureAsync);
    }

    /// <summary>Logs the error because of which the node stops.</summary>
    internal void LogFailure(Exception cause)
    {
        string reason =
            cause is OutOfMemoryException
                ? $"it has run out of memory while it changed or loaded its state. {Memory.State.DescribeNeed()}"
                : cause.Message;
        // The message of a disk failure says what to do; a stack trace would only hide it.
        logger.NodeFailed(options.NodeId, reason, cause is IOException ? null : cause);
    }

    // Cancels a start that is in progress, because it may wait for the part that has failed.
    private async Task StopAfterFailureAsync()
    {
        startFailed.Cancel();
        await StopAsync();
    }
}

/// <summary>Specifies how a node has stopped. The values are the exit codes of the process.</summary>
public enum NodeExit
{
    /// <summary>The node was stopped on request.</summary>
    Stopped = 0,

    /// <summary>The node failed to start or had a fatal error.</summary>
    Failed = 1,
}

/// <summary>
/// The exception that is thrown when the configuration or the data of a node does not allow a start. The message says what to do.
/// </summary>
public sealed class NodeStartException(string message, Exception? inner = null) : Exception(message, inner);
