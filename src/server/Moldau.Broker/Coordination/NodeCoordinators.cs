using Moldau.Broker.Configuration;
using Moldau.Broker.Controllers;
using Moldau.Broker.Coordination.Groups;
using Moldau.Broker.Coordination.Runtime;
using Moldau.Broker.Coordination.Sharing;
using Moldau.Broker.Coordination.Transactions;
using Moldau.Broker.Insight;
using Moldau.Broker.Partitions;
using Moldau.Broker.Peers;
using Moldau.Broker.Publishing;
using Moldau.Broker.Scheduling;
using Moldau.Metadata.Configuration;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Broker.Coordination;

/// <summary>
/// Represents the coordinators of a node. A new coordinator is added here; loading, leadership changes, FindCoordinator and the stop of the
/// node follow from it.
/// </summary>
internal sealed class NodeCoordinators
{
    private readonly IReadOnlyList<ICoordinatorRuntime> runtimes;
    private readonly IReadOnlyList<BrokerChannel> channels;

    public NodeCoordinators(
        NodeOptions options,
        DynamicConfig config,
        IPartitionTable partitions,
        MetadataCache metadata,
        ProducerIdAllocator producerIds,
        Func<string, BrokerChannel> connect,
        TopicAutoCreation topics,
        LeadershipCheck leadership,
        IScheduler scheduler,
        Purgatory purgatory,
        NodeLogger logger,
        EventLog events,
        MemoryBudget memory
    )
    {
        var self = new BrokerId(options.NodeId);
        // Separate channels: requests for markers take until these are committed, and producers wait for verifications.
        BrokerChannel forMarkers = connect("txn-marker-sender"),
            forVerification = connect("txn-verification"),
            shareCoordinators = connect("share-state");
        channels = [forMarkers, forVerification, shareCoordinators];
        var refused = new RefusedRequests(scheduler.Time, logger);
        var requestTimeout = TimeSpan.FromMilliseconds(options.Values.Get(ListenerKeys.RequestTimeoutMs));
        var sharing = ShareCoordinatorOptions.From(options.Values, () => config.Current.Values);
        var groups = GroupCoordinatorOptions.From(options.Values, () => config.Current.Values, new GroupSettings(config, metadata));
        var transactions = TransactionCoordinatorOptions.From(options.Values);
        sharing = sharing with { Runtime = sharing.Runtime with { Memory = memory } };
        groups = groups with { Runtime = groups.Runtime with { Memory = memory } };
        transactions = transactions with { Runtime = transactions.Runtime with { Memory = memory } };
        Sharing = new ShareCoordinator(sharing, partitions, scheduler, purgatory, logger);
        ShareStates = new ShareStateClient(Sharing, metadata, topics, self, shareCoordinators, purgatory, scheduler);
        Groups = new GroupCoordinator(groups, scheduler, purgatory, logger, ShareStates, events);
        var finder = new PartitionFinder(partitions, metadata, options.NodeId);
        ShareOffsets = new ShareOffsetEditor(Groups, ShareStates, finder, scheduler);
        LatestOffsets = new LatestOffsets(finder, shareCoordinators, self);
        Markers = new MarkerWriter(finder, Groups, leadership, purgatory, scheduler, requestTimeout);
        var markerSender = new MarkerSender(self, Markers, metadata, forMarkers, refused);
        Transactions = new TransactionCoordinator(transactions, producerIds, markerSender, scheduler, purgatory, logger, events);
        var retry = TimeSpan.FromMilliseconds(options.Values.Get(TransactionKeys.AddPartitionsToTxnRetryBackoffMs));
        var retryMax = TimeSpan.FromMilliseconds(options.Values.Get(TransactionKeys.AddPartitionsToTxnRetryBackoffMaxMs));
        Verifier = new TransactionVerifier(Transactions, metadata, self, forVerification, refused, scheduler, retry, retryMax);
        runtimes = [Groups.Shards, Transactions.Shards, Sharing.Shards];
        MetadataObservers = [.. runtimes.Select(runtime => new CoordinatorLeadership(runtime, partitions, purgatory, options.NodeId))];
    }

    public GroupCoordinator Groups { get; }

    public TransactionCoordinator Transactions { get; }

    /// <summary>Gets what writes the ends of transactions to the partitions of this node.</summary>
    public MarkerWriter Markers { get; }

    /// <summary>Gets what asks coordinators about the transactions that write to the partitions of this node.</summary>
    public TransactionVerifier Verifier { get; }

    public ShareCoordinator Sharing { get; }

    /// <summary>Gets what asks the share coordinators of the cluster.</summary>
    public ShareStateClient ShareStates { get; }

    /// <summary>Gets what changes and reads the offsets of share groups.</summary>
    public ShareOffsetEditor ShareOffsets { get; }

    public LatestOffsets LatestOffsets { get; }

    public IReadOnlyList<InternalTopic> Topics => [.. runtimes.Select(runtime => runtime.Options.Topic)];

    /// <summary>Gets what loads and unloads shards as leaders change, and shows them the metadata.</summary>
    public IReadOnlyList<IMetadataObserver> MetadataObservers { get; }

    /// <summary>Returns the runtime of a coordinator, or null if this release does not have it.</summary>
    public ICoordinatorRuntime? Find(CoordinatorKind kind) => runtimes.FirstOrDefault(runtime => runtime.Options.Kind == kind);

    /// <summary>Closes the channels and unloads all shards, which answers every request that waits for them.</summary>
    public async Task StopAsync()
    {
        foreach (BrokerChannel channel in channels)
            await channel.CloseAsync();
        foreach (ICoordinatorRuntime runtime in runtimes)
            await runtime.StopAsync();
    }
}
