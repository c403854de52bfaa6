using Moldau.Broker.Configuration;
using Moldau.Broker.Publishing;
using Moldau.Broker.Recovery.Sources;
using Moldau.Broker.Replication;
using Moldau.Metadata.Configuration;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Broker.Node.Parts;

/// <summary>Copies the partitions that other brokers lead.</summary>
internal sealed class ReplicationPart(NodeContext node, StoragePart storage) : NodePart
{
    private ReplicaFetcherPool? fetchers;

    /// <summary>Gets the throttles for reassignments.</summary>
    public ReplicationThrottleUpdater Throttles { get; } = new(node.Options.NodeId, node.Options.Values, node.Scheduler.Time);

    /// <summary>Gets or sets what starts replicas from the tier; null without one. Set before the start.</summary>
    public TierStarts? TierStarts { get; set; }

    public CutRecords Cuts { get; } =
        new(topic => new TopicSettings(node.DynamicConfig).AllowsUncleanElection(node.Metadata.Image, topic), node.Logger);

    /// <summary>Gets the fetchers. Set by the start.</summary>
    public ReplicaFetcherPool Fetchers => fetchers!;

    /// <summary>Creates a connection to another broker, for requests that no fetcher sends.</summary>
    public LeaderConnection ConnectTo(BrokerId broker) => ConnectionTo(broker, 0, Options, node.PeerTransport);

    /// <summary>Creates the sources for one loop of repairs. A source is used by one caller at a time.</summary>
    public RepairSources NewRepairSources() => new(node.Options.NodeId, node.Metadata, ConnectTo, node.RepairSources, node.Scheduler);

    private ReplicaFetcherOptions Options => new(node.Options) { Security = () => node.PeerSecurity.ToBrokers };

    public override IEnumerable<IMetadataObserver> MetadataObservers => [Throttles, fetchers!];

    public override Task StartAsync(CancellationToken cancellation)
    {
        ReplicaFetcherOptions options = Options;
        var services = new FollowerServices(
            options,
            Throttles.Follower,
            new FetchedDataApplier(Cuts, node.Scheduler, node.Logger),
            node.Scheduler,
            node.Logger
        )
        {
            TierStarts = TierStarts,
            LeaderLost = node.Session.ReportLostPeer,
            Memory = node.Memory.Replication,
        };
        fetchers = new ReplicaFetcherPool(
            storage.Partitions,
            options.NodeId,
            node.IncarnationId,
            () => node.DynamicConfig.Current.Values.Get(ReplicationKeys.NumReplicaFetchers),
            (leader, number) => new ReplicaFetcher(ConnectionTo(leader, number, options, node.PeerTransport.OnLoops), services)
        );
        storage.Events.PartitionFlushed += fetchers.LogFlushed;
        storage.DirectoryBlocked += fetchers.DirectoryBlocked;
        return Task.CompletedTask;
    }

    public override async Task StopAsync(bool clean)
    {
        if (fetchers is not null)
            await fetchers.StopAsync();
    }

    private LeaderConnection ConnectionTo(BrokerId leader, int number, ReplicaFetcherOptions options, ITransport transport) =>
        new(leader, number, options, () => fetchers!.Image, () => node.BrokerEpoch, transport, node.Scheduler);
}
