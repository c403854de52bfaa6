using Microsoft.Extensions.Logging;
using Moldau.Broker;
using Moldau.Broker.Configuration;
using Moldau.Broker.Recovery.Refills;
using Moldau.Metadata.Configuration;
using Moldau.ObjectStores;
using Moldau.Runtime;
using Moldau.Runtime.Files;

namespace Moldau.Hosting;

/// <summary>
/// Creates the nodes of this process on its clock, sockets and disks. They share its file descriptors and its heap, and each has its own
/// threads for blocking work.
/// </summary>
/// <param name="time">The clock.</param>
/// <param name="nodes">The number of nodes in this process.</param>
/// <param name="minimumLevel">The minimum level to log.</param>
internal sealed class NodeHost(TimeProvider time, int nodes, LogLevel minimumLevel)
{
    private readonly DescriptorBudget descriptors = new(DescriptorBudget.OfProcess().Limit / nodes);

    /// <summary>
    /// Gets the action for an exception that escapes a loop of a node. That is a bug that may have corrupted the state of the node. By
    /// default the node stops, and the process goes on.
    /// </summary>
    public Action<BrokerNode, string, Exception> LoopFailed { get; init; } =
        static (node, loop, failure) =>
            node.Fail(failure as OutOfMemoryException ?? (Exception)new InvalidOperationException($"{loop}: {failure.Message}", failure));

    /// <summary>Gets what is called with each new node; null for nothing.</summary>
    public Action<BrokerNode>? Created { get; init; }

    /// <summary>Gets the disks; null for those of the machine.</summary>
    public IFileSystem? Files { get; init; }

    /// <summary>Gets the kinds of object stores that need an SDK.</summary>
    public IReadOnlyList<IStoreProvider> StoreProviders { get; init; } = [];

    /// <summary>Gets a store that replaces the configured one.</summary>
    public IObjectStore? Store { get; init; }

    /// <summary>Gets what adds records to the partitions of a topic that are filled from the backup; null for none.</summary>
    public Func<string, ILogSupplement?>? SupplementOf { get; init; }

    /// <summary>Creates a node.</summary>
    public BrokerNode Create(NodeOptions options, ILoggerFactory log)
    {
        // The other half of the file descriptors is left for flushes, cleaning and fetches in progress.
        options = options with { CachedLogFilesMax = descriptors.CachedFiles, LogLevel = minimumLevel };
        BrokerNode? node = null;
        var scheduler = new ThreadPoolScheduler(time, (loop, failure) => LoopFailed(node!, loop, failure));
        MemoryBudget memory = MemoryOptions.BudgetOf(options, MemoryOptions.ProcessBytes / nodes);
        node = new BrokerNode(
            options,
            NewTransport(options, descriptors, scheduler, memory.Buffers),
            Files ?? new PhysicalFileSystem(),
            scheduler,
            log
        )
        {
            Memory = memory,
            ServeMonitor = MonitoringServer.Start,
            StoreProviders = StoreProviders,
            Store = Store,
            SupplementOf = SupplementOf,
        };
        Created?.Invoke(node);
        return node;
    }

    /// <summary>Creates the sockets of a node with the options that its configuration gives them.</summary>
    internal static SocketTransport NewTransport(
        NodeOptions options,
        DescriptorBudget? descriptors,
        IScheduler scheduler,
        BufferPool? buffers = null
    ) =>
        new(buffers)
        {
            AcceptedSendBufferBytes = options.Values.Has(ListenerKeys.SocketSendBufferBytes) ? options.SocketSendBufferBytes : 0,
            FitsSendBuffers = !options.Values.Has(ListenerKeys.SocketSendBufferBytes),
            AcceptedReceiveBufferBytes = options.SocketReceiveBufferBytes,
            Backlog = options.SocketListenBacklogSize ?? TransportLimits.Backlog,
            UsesIoUring = options.Values.Get(MoldauKeys.IoUring),
            Descriptors = descriptors,
            RunBlocking = scheduler.RunColdRead,
        };
}
