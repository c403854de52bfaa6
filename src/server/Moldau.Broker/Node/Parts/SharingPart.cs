using Moldau.Broker.Coordination.Sharing;
using Moldau.Broker.Handlers;
using Moldau.Broker.Node.Monitoring;
using Moldau.Broker.Partitions;
using Moldau.Broker.Peers;
using Moldau.Broker.Publishing;
using Moldau.Broker.Requests;
using Moldau.Broker.Requests.Pipeline;
using Moldau.Broker.Scheduling;
using Moldau.Broker.Sharing;
using Moldau.Insight;
using Moldau.Metadata.Configuration;

namespace Moldau.Broker.Node.Parts;

/// <summary>Serves the partitions of this node to share groups (KIP-932).</summary>
internal sealed class SharingPart(NodeContext node, StoragePart storage, CoordinatorsPart coordinators) : NodePart
{
    private readonly ShareFetchStops stops = new();
    private readonly ShareStatistics statistics = new(node.Scheduler.Time);
    private PartitionFinder? finder;
    private ShareGroupSettings? settings;
    private SharePartitionTable? shares;
    private BrokerChannel? deadLetters;
    private ShareSessionTable? sessions;

    public ShareMetrics Metrics => new(shares!, statistics);

    /// <summary>Gets the groups whose dead letter topics do not work.</summary>
    public IReadOnlyList<DeadLetterProblem> DeadLetterProblems => shares is null ? [] : DeadLetterOutlook.Of(node, shares);

    public override IEnumerable<IMetadataObserver> MetadataObservers => [shares!];

    public override IEnumerable<ResourceUse> Resources => sessions is null ? [] : [sessions.Count()];

    public override IEnumerable<ApiHandler> Handlers
    {
        get
        {
            sessions = new ShareSessionTable(shares!, node.Options.Values.Get(ShareGroupKeys.GroupShareMaxShareSessions));
            var acknowledgements = new ShareAcknowledgements(shares!, finder!, statistics);
            return
            [
                new ShareFetchHandler(
                    sessions,
                    new ShareFetchReader(shares!, finder!, new DirectoryThreads(node.Scheduler)),
                    acknowledgements,
                    new ShareFetchResponseWriter(finder!, node.Metadata),
                    settings!,
                    stops,
                    node.Metadata,
                    node.Purgatory,
                    () => node.Options.Values.Get(ReplicationKeys.FetchMaxBytes),
                    new RequestQuota(node.Quotas, node.Scheduler.Time)
                ),
                new ShareAcknowledgeHandler(sessions, acknowledgements, settings!, finder!, node.Metadata),
            ];
        }
    }

    public override Task StartAsync(CancellationToken cancellation)
    {
        finder = new PartitionFinder(storage.Partitions, node.Metadata, node.Options.NodeId);
        settings = new ShareGroupSettings(node.DynamicConfig, node.Metadata);
        deadLetters = node.Channel("share-dead-letters");
        ShareStateClient states = coordinators.Coordinators.ShareStates;
        var loader = new SharePartitionLoader(states, settings, statistics, node.Scheduler, node.Logger);
        var topics = new DeadLetterTopics(node.DynamicConfig, node.Metadata, node.Controller, node.Scheduler);
        var queue = new DeadLetterQueue(topics, node.Metadata, deadLetters, statistics, node.Scheduler, node.Logger);
        var losses = new ShareLossLog(node.Events, statistics);
        shares = new SharePartitionTable(
            finder,
            (key, log) => new HostedSharePartition(key, log, loader, states, settings, queue, losses, node.Scheduler),
            node.Scheduler
        );
        node.ShareWaits.Partitions = shares;
        return Task.CompletedTask;
    }

    public override void Sweep()
    {
        shares?.Sweep();
        statistics.Sweep(shares?.ServedGroups() ?? []);
    }

    public override async Task StopAsync(bool clean)
    {
        stops.Stop();
        shares?.Stop();
        if (deadLetters is not null)
            await deadLetters.CloseAsync();
    }
}
