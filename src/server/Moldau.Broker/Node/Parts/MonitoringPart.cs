using Moldau.Broker.Configuration;
using Moldau.Broker.Metrics;
using Moldau.Broker.Node.Monitoring;
using Moldau.Broker.Node.Monitoring.Lag;
using Moldau.Broker.Partitions;
using Moldau.Broker.Publishing;
using Moldau.Metadata.Configuration;
using Moldau.Runtime;

namespace Moldau.Broker.Node.Parts;

/// <summary>
/// Collects the metrics, and offers them and the health to the host's server if <c>moldau.metrics.listener</c> is set. The first part to
/// start and the last to stop, so that the server also answers while the node recovers its logs.
/// </summary>
internal sealed class MonitoringPart(NodeContext node, NodeRoles roles, LifeSigns life, IReadOnlyList<NodePart> parts) : NodePart
{
    private readonly ControllerMetrics controller = new(node.Metadata, node.Options.NodeId);
    private IAsyncDisposable? server;
    private NodeHealth? health;
    private LeaderLookups? leaders;
    private volatile VolumeSizeMonitor? volumes;
    private volatile GroupLagCalculator? lags;

    public NodeMetrics Metrics { get; } = new();

    /// <summary>Gets what finds the critical problems of the broker.</summary>
    public ProblemSearch Problems => field ??= new ProblemSearch(node, () => lags);

    /// <summary>Gets the address of the server with its actual port; null if there is none.</summary>
    public string? Address { get; private set; }

    public override Task StartAsync(CancellationToken cancellation)
    {
        node.Requests.Traces.Slow = TimeSpan.FromMilliseconds(node.Options.Values.Get(MoldauKeys.TraceSlowMs));
        Metrics.Add(ProcessMetrics.Create(node.Options, roles, () => life.State));
        if (HttpAddress.From(node.Options.Values, MoldauKeys.MetricsListener) is not { } address)
            return Task.CompletedTask;
        if (node.ServeMonitor is not { } serve)
        {
            node.Logger.MetricsNotServed(node.Options.NodeId);
            return Task.CompletedTask;
        }

        IListener listener = Listen(address);
        Address = (address with { Port = listener.Local.Port }).ToString();
        health = new NodeHealth(node, roles.IsBroker, () => life.State, () => Part<StoragePart>()!.Store.Directories);
        server = serve(new NodeMonitor(Metrics, health.Problems, RefreshAsync, node.Scheduler), listener, node.Scheduler, node.Logger);
        // Requests are summed up only for a node that is scraped.
        var requests = new RequestStatistics(node.Scheduler.Time);
        node.Requests.Statistics = requests;
        Metrics.AddForScrapes(new RequestFamilies(requests).Create());
        node.Logger.ServingMetrics(node.Options.NodeId, Address);
        return Task.CompletedTask;
    }

    public override IEnumerable<IMetadataObserver> MetadataObservers
    {
        get
        {
            if (roles.IsController)
                yield return controller;
            if (roles.IsBroker)
            {
                yield return new BrokerEvents(node.Options.NodeId, node.IncarnationId, node.Scheduler.Time, node.Events.Add);
                yield return new ElectionEvents(node.Options.NodeId, node.IncarnationId, node.Events.Add);
            }

            if (health is not null)
                yield return health;
        }
    }

    // At once, and not when all parts have started: a node that waits for its quorum is to be monitored too.
    public override void HasStarted(NodePart part)
    {
        int nodeId = node.Options.NodeId;
        PartitionTable partitions = Part<StoragePart>()!.Partitions;
        switch (part)
        {
            case BackupPart backup:
                Metrics.Add(new BackupMetrics(backup.Backup, backup.Services).Create());
                break;
            case StorePart store:
                Metrics.Add(store.Metrics);
                break;
            case StoragePart storage:
                Add(storage);
                break;
            case IntegrityPart integrity:
                Metrics.Add(new IntegrityMetrics(integrity.Reporter, integrity.History, node.Scheduler.Time).Create());
                break;
            case QuorumPart quorum:
                Metrics.Add(new QuorumMetrics(quorum.Raft, node.Metadata, node.Scheduler.Time, nodeId).Create(roles.IsController));
                if (roles.IsController)
                    Metrics.Add(controller.Create());
                break;
            case ListenersPart listeners:
                Metrics.Add(new ConnectionMetrics(listeners, node).Create());
                Metrics.Add(new MemoryMetrics(node.Memory, listeners.Network).Create());
                Metrics.Add(new CertificateMetrics(node.Tls.All, node.Scheduler.Time).Create());
                Metrics.Add(new QuotaMetrics(node.Quotas).Create());
                Metrics.Add([new NodeOutlook(node, Part<StoragePart>()!, parts).CreateMetric()]);
                break;
            case PartitionsPart hosting:
                Add(hosting, partitions);
                break;
            case ReplicationPart replication:
                Metrics.Add(new ReplicationMetrics(replication.Fetchers).Create());
                leaders = new LeaderLookups(replication.ConnectTo, node.Scheduler);
                break;
            case TieringPart tiering:
                Metrics.Add(new TierMetrics(tiering.Monitor, tiering.Services, tiering.FetchQuota).Create());
                break;
            case CoordinatorsPart coordination:
                var groups = new GroupLagCalculator(
                    coordination.Coordinators.Groups,
                    partitions,
                    node.Metadata,
                    leaders!,
                    nodeId,
                    node.Scheduler
                );
                Metrics.Add(new LagMetrics(groups).Create());
                Metrics.Add(new CoordinatorMetrics(coordination.Coordinators).Create());
                lags = groups;
                Metrics.Add([Problems.CreateMetric()]);
                break;
            case DelayMeter delays:
                Metrics.Add(delays.CreateMetrics());
                break;
            case SharingPart sharing:
                Metrics.Add(sharing.Metrics.Create());
                break;
        }
    }

    public override void Sweep() => lags?.Sweep();

    public override async Task StopAsync(bool clean)
    {
        if (server is not null)
            await server.DisposeAsync();
        if (leaders is not null)
            await leaders.CloseAsync();
        Metrics.Dispose();
    }

    private void Add(PartitionsPart hosting, PartitionTable partitions)
    {
        Metrics.Add(new PartitionMetrics(partitions, node.Metadata, hosting.IsrChanges, node.Options.NodeId).Create());
        Metrics.Add(new TrafficMetrics(partitions).Create());
        Metrics.Add(new ProducerMetrics(partitions, node.Options, node.Scheduler.Time).Create());
        Metrics.Add(FetchSessionMetrics.Create(() => hosting.FetchSessions));
        Metrics.Clients = node.ClientTelemetry;
    }

    private void Add(StoragePart storage)
    {
        storage.Events.PartitionFlushed += log => node.Requests.Traces.Flushed(log.Partition, log.TopicId, log.FlushedOffset);
        volumes = new VolumeSizeMonitor(storage.Store, node.Scheduler);
        Metrics.Add(new DirectoryMetrics(storage.Store, volumes).Create());
        if (server is not null)
            Metrics.Add([FlushMetrics.Create(storage.Store, node.Scheduler.Time)]);
        // Without fsync no write waits for a flush, and the few that there are write whole segments.
        if (node.Options.Values.Get(MoldauKeys.Durability) != "fsync")
            return;
        var flushes = new RecentFlushes(node.Scheduler.Time);
        storage.Store.FlushMeasured += flushes.Add;
        Metrics.Add(flushes.Create());
    }

    private async Task RefreshAsync()
    {
        Task sizes = volumes?.RefreshAsync() ?? Task.CompletedTask;
        if (lags is { } groups)
            await groups.RefreshAsync();
        await sizes;
    }

    private TPart? Part<TPart>()
        where TPart : NodePart => parts.OfType<TPart>().SingleOrDefault();

    private IListener Listen(HttpAddress address)
    {
        try
        {
            return node.Transport.Listen(address.Host, address.Port);
        }
        catch (IOException e)
        {
            throw new IOException($"moldau.metrics.listener: {e.Message}", e);
        }
    }
}
