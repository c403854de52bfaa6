using Moldau.Broker.Configuration;
using Moldau.Broker.Controllers;
using Moldau.Broker.Partitions;
using Moldau.Broker.Peers;
using Moldau.Broker.Publishing;
using Moldau.Client;

namespace Moldau.Broker.Node.Parts;

/// <summary>Asks the other brokers what this one cannot learn while no controller answers (docs/adr/0048).</summary>
internal sealed class PeersPart(NodeContext node, StoragePart storage) : NodePart
{
    private BrokerChannel? followers;

    public override Task StartAsync(CancellationToken cancellation)
    {
        int self = node.Options.NodeId;
        string listener = NodeSecurity.ListenerOfBrokers(node.Options.Values);
        var client = new ClientOptions
        {
            BootstrapServers = [],
            ClientId = $"broker-{self}-peer-check",
            ConnectTimeout = PeerWatch.AnswerTime,
            RequestTimeout = PeerWatch.AnswerTime,
        };
        node.Leadership.AskIsr = new IsrCheck(storage.Partitions, followers = Connect(), self).FindDoubtAsync;
        var probe = new CrashProbe(node.Transport, node.Scheduler, listener);
        node.Peers = new PeerWatch(Connect, probe, node.Metadata, node.Session, self, node.Scheduler, node.Logger);
        node.Peers.Changed += WakeRequests;
        node.Metadata.BrokersChanged += node.Peers.Wake;
        return Task.CompletedTask;

        // Also to fenced brokers: one may have returned, and lead by now.
        BrokerChannel Connect() =>
            new(
                id => node.Metadata.Image.Cluster.Broker(id) is { } broker ? MetadataCache.EndpointOf(broker, listener) : null,
                node.Transport,
                node.Scheduler,
                () => client with { Security = node.PeerSecurity.ToBrokers }
            );
    }

    public override async Task StopAsync(bool clean)
    {
        if (node.Peers is not null)
            await node.Peers.StopAsync();
        if (followers is not null)
            await followers.CloseAsync();
    }

    private void WakeRequests()
    {
        foreach (HostedPartition partition in storage.Partitions.All)
            partition.WakeAll();
    }
}
