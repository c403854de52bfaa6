using Moldau.Broker.Configuration;
using Moldau.Broker.Controllers;
using Moldau.Broker.Coordination;
using Moldau.Broker.Coordination.Groups;
using Moldau.Broker.Coordination.Sharing.Exchanges;
using Moldau.Broker.Coordination.Transactions;
using Moldau.Broker.Handlers;
using Moldau.Broker.Insight;
using Moldau.Broker.Partitions;
using Moldau.Broker.Publishing;
using Moldau.Broker.Requests;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Node.Parts;

/// <summary>The coordinators, and the APIs of groups, transactions and the state of share partitions.</summary>
internal sealed class CoordinatorsPart(NodeContext node, StoragePart storage, TopicsPart topics) : NodePart, IMetadataObserver
{
    private readonly CommitOverlaps overlaps = new(node.Events, node.Scheduler.Time);
    private StalledOffsets? stalled;
    private ProducerIdAllocator? producerIds;

    /// <summary>Gets the coordinators. Set by the start.</summary>
    public NodeCoordinators Coordinators { get; private set; } = null!;

    public override IEnumerable<IMetadataObserver> MetadataObservers => [.. Coordinators.MetadataObservers, stalled!, this];

    public override IEnumerable<ApiHandler> Handlers
    {
        get
        {
            GroupCoordinator groups = Coordinators.Groups;
            TransactionCoordinator transactions = Coordinators.Transactions;
            var known = new GroupTopics(node.Metadata);
            var protocols = new ServedProtocols(node.Metadata, node.Options.Values.Get(GroupKeys.GroupCoordinatorRebalanceProtocols) ?? []);
            var creation = new CoordinatorTopicCreation(topics.AutoCreation, node.Metadata, node.Purgatory);
            var finder = new PartitionFinder(storage.Partitions, node.Metadata, node.Options.NodeId);
            var tables = new TableChangeAudit(node.Events);
            return
            [
                new FindCoordinatorHandler(Coordinators, node.Metadata, creation, topics.Leaders, node.Options.NodeId),
                new JoinGroupHandler(groups),
                new SyncGroupHandler(groups),
                new HeartbeatHandler(groups),
                new LeaveGroupHandler(groups),
                new DescribeGroupsHandler(groups),
                new ConsumerGroupHeartbeatHandler(groups, protocols),
                new ConsumerGroupDescribeHandler(groups, protocols),
                new OffsetCommitHandler(groups, known, tables, overlaps),
                new OffsetFetchHandler(groups, known, finder, node.Leadership),
                new OffsetDeleteHandler(groups, known),
                new ListGroupsHandler(groups),
                new DeleteGroupsHandler(groups, Coordinators.ShareOffsets),
                new ShareGroupHeartbeatHandler(groups, protocols),
                new ShareGroupDescribeHandler(groups, node.Metadata),
                new DescribeShareGroupOffsetsHandler(Coordinators.ShareOffsets, Coordinators.LatestOffsets, node.ShareWaits, node.Metadata),
                new AlterShareGroupOffsetsHandler(Coordinators.ShareOffsets, node.Metadata),
                new DeleteShareGroupOffsetsHandler(Coordinators.ShareOffsets, node.Metadata),
                new StreamsGroupHeartbeatHandler(groups, protocols, topics.ApplicationCreation),
                new StreamsGroupDescribeHandler(groups, protocols),
                new StreamsGroupTopologyDescriptionUpdateHandler(),
                new InitProducerIdHandler(
                    producerIds!,
                    transactions,
                    node.Memory.State.Producers,
                    node.Options.Values.Get(NodeKeys.UnstableApiVersionsEnable)
                ),
                new AddPartitionsToTxnHandler(transactions, node.Metadata, node.Scheduler),
                new AddOffsetsToTxnHandler(transactions, groups, creation, stalled!),
                new TxnOffsetCommitHandler(groups, known, new OffsetVerification(groups, finder, Coordinators.Verifier, AreVerified)),
                new EndTxnHandler(transactions, stalled!),
                new WriteTxnMarkersHandler(Coordinators.Markers),
                new DescribeTransactionsHandler(transactions),
                new ListTransactionsHandler(transactions),
                Serve(new InitializeExchange()),
                Serve(new ReadExchange()),
                Serve(new WriteExchange()),
                Serve(new DeleteExchange()),
                Serve(new SummaryExchange()),
            ];
        }
    }

    // The first idempotent producer may come while no controller runs. A single node always has its controller.
    public void MetadataChanged(MetadataDelta delta, MetadataImage image)
    {
        if (
            image.Cluster.Broker(node.Options.NodeId) is { Fenced: false } self
            && self.Epoch == node.BrokerEpoch
            && !node.Leadership.IsAlone()
        )
            producerIds!.Stock();
    }

    /// <summary>Returns <c>transaction.partition.verification.enable</c>.</summary>
    public bool AreVerified() => node.DynamicConfig.Current.Values.Get(TransactionKeys.TransactionPartitionVerificationEnable);

    public override Task StartAsync(CancellationToken cancellation)
    {
        producerIds = new ProducerIdAllocator(node.Controller, node.Options.NodeId, () => node.BrokerEpoch);
        Coordinators = new NodeCoordinators(
            node.Options,
            node.DynamicConfig,
            storage.Partitions,
            node.Metadata,
            producerIds,
            name => node.Channel(name),
            topics.AutoCreation,
            node.Leadership,
            node.Scheduler,
            node.Purgatory,
            node.Logger,
            node.Events,
            node.Memory
        );
        stalled = new StalledOffsets(node.Metadata, AreVerified, node.Scheduler.Time, node.Logger);
        Coordinators.Transactions.Verifying = stalled.Arrived;
        topics.AutoCreation.InternalTopics = [.. topics.AutoCreation.InternalTopics, .. Coordinators.Topics];
        return Task.CompletedTask;
    }

    public override void Sweep()
    {
        overlaps.Sweep();
        stalled?.Sweep();
    }

    public override Task StopAsync(bool clean) => Coordinators is null ? Task.CompletedTask : Coordinators.StopAsync();

    private ShareStateHandler<TRequest, TResponse> Serve<TRequest, TResponse>(StateExchange<TRequest, TResponse> exchange)
        where TRequest : class, IRequest<TResponse>, new()
        where TResponse : class, IResponse, new() => new(exchange, Coordinators.Sharing);
}
