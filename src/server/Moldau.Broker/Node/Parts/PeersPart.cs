using Moldau.Broker.Configuration;
using Moldau.Broker.Controllers;
using Moldau.Broker.Partitions;
using Moldau.Broker.Peers;
using Moldau.Broker.Publishing;

namespace Moldau.Broker.Node.Parts;

/// <summary>
/// Asks the other brokers what this one cannot learn while no controller answers (docs/design/replication.md#no-controller).
/// </summary>
internal sealed class PeersPart(NodeContext node, StoragePart storage) : NodePart
{
    public override Task StartAsync(CancellationToken cancellation)
    {
        int self = node.Options.NodeId;
        var probe = new CrashProbe(node.Transport, node.Scheduler, NodeSecurity.ListenerOfBrokers(node.Options.Values));
        node.Peers = new PeerWatch(Connect, probe, node.Metadata, node.Session, self, node.Scheduler, node.Logger);
        node.Peers.Changed += WakeRequests;
        node.Metadata.BrokersChanged += node.Peers.Wake;
        node.Isr = new IsrCheck(storage.Partitions, node.Peers.Brokers, self);
        return Task.CompletedTask;
    }

    public override Task StopAsync(bool clean) => node.Peers?.StopAsync() ?? Task.CompletedTask;

    // Also to fenced brokers: one may have returned, and lead by now.
    private BrokerChannel Connect() =>
        node.Channel("peer-check", PeerWatch.AnswerTime, PeerWatch.AnswerTime, (id, listener) =>
            node.Metadata.Image.Cluster.Broker(id) is { } broker ? MetadataCache.EndpointOf(broker, listener) : null
        );

    private void WakeRequests()
    {
        foreach (HostedPartition partition in storage.Partitions.All)
            partition.WakeAll();
    }
}
