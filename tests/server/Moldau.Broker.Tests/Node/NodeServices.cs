using Moldau.Broker.Controllers;
using Moldau.Broker.Coordination;
using Moldau.Broker.Node;
using Moldau.Broker.Node.Parts;
using Moldau.Broker.Partitions;
using Moldau.Broker.Publishing;
using Moldau.Broker.Quorum;
using Moldau.Storage;

namespace Moldau.Broker.Tests.Node;

/// <summary>Gives tests access to the internals of a running node.</summary>
internal sealed class NodeServices(BrokerNode node)
{
    public LogStore Store => node.Part<StoragePart>().Store;

    public PartitionTable Partitions => node.Part<StoragePart>().Partitions;

    public RaftNode Raft => node.Part<QuorumPart>().Raft;

    public IControllerChannel Controller => node.Context.Controller;

    public NodeCoordinators Coordinators => node.Part<CoordinatorsPart>().Coordinators;

    public MetadataCache Metadata => node.Context.Metadata;
}
