using Moldau.Broker.Controllers;
using Moldau.Broker.Handlers;
using Moldau.Broker.Peers;
using Moldau.Broker.Requests;
using Moldau.Metadata.Configuration;

namespace Moldau.Broker.Node.Parts;

/// <summary>Provides the channel to the active controller, which may be another node.</summary>
internal sealed class ControllerChannelPart(NodeContext node, QuorumPart quorum, ControllerPart? controller, Func<HandlerTable> handlers)
    : NodePart
{
    private ActiveControllerChannel? active;

    public override IEnumerable<ApiHandler> Handlers =>
        [.. quorum.LeaderHandlers(active!), .. controller is null ? Array.Empty<ApiHandler>() : [Envelopes(controller)]];

    public override Task StartAsync(CancellationToken cancellation)
    {
        ConfigValues values = node.Options.Values;
        int requestTimeoutMs = values.Get(ListenerKeys.RequestTimeoutMs);
        int socketTimeoutMs = values.Get(QuorumKeys.ControllerSocketTimeoutMs);
        active = new ActiveControllerChannel(
            quorum.Raft,
            node.Options.NodeId,
            controller?.Channel,
            // As in Kafka, a heartbeat is given up when the session that it renews has expired.
            Connection(Math.Min(socketTimeoutMs, values.Get(NodeKeys.BrokerSessionTimeoutMs))),
            Connection(socketTimeoutMs),
            node.Scheduler,
            requestTimeoutMs,
            node.Session
        );
        node.Controllers = new ControllerRoutes(active, controller?.Channel);
        return Task.CompletedTask;
    }

    public override Task StopAsync(bool clean) => active is null ? Task.CompletedTask : active.CloseAsync();

    private EnvelopeHandler Envelopes(ControllerPart local)
    {
        return new EnvelopeHandler(handlers, new BacklogFilter(CutOffSinceMsAsync, node.Scheduler, node.Logger), node.Scheduler)
        {
            Handled = RecordChanges,
        };

        // A Moldau broker records the changes of its clients itself.
        void RecordChanges(RequestContext request, int broker)
        {
            if (node.Metadata.Image.Cluster.Broker(broker) is { IsMoldau: false })
                node.Outcomes.Changed(request);
        }

        // A Moldau broker drops the requests of clients that have left (ActiveControllerChannel).
        Task<long?> CutOffSinceMsAsync(int broker) =>
            node.Metadata.Image.Cluster.Broker(broker) is { IsMoldau: false }
                ? local.Loop.CutOffSinceMsAsync(broker)
                : Task.FromResult<long?>(null);
    }

    private PeerConnection Connection(int timeoutMs) =>
        new(node.PeerTransport, node.Scheduler, $"{node.Options.NodeId}", timeoutMs, () => node.PeerSecurity.ToControllers);
}
