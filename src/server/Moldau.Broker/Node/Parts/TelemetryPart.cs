using Moldau.Broker.Handlers;
using Moldau.Broker.Publishing;
using Moldau.Broker.Requests;
using Moldau.Metadata.Configuration;

namespace Moldau.Broker.Node.Parts;

/// <summary>Collects the metrics of clients (KIP-714).</summary>
internal sealed class TelemetryPart(NodeContext node) : NodePart
{
    private readonly TelemetrySubscriptions subscriptions = new();

    public override IEnumerable<IMetadataObserver> MetadataObservers => [subscriptions];

    public override IEnumerable<ApiHandler> Handlers
    {
        get
        {
            var instances = new TelemetryInstanceCache(subscriptions, node.Scheduler);
            node.Memory.ClientMetrics.Measure = () => node.ClientTelemetry.Bytes;
            int maxBytes = node.Options.Values.Get(QuotaKeys.TelemetryMaxBytes);
            return
            [
                new GetTelemetrySubscriptionsHandler(instances, maxBytes),
                new PushTelemetryHandler(instances, node.ClientTelemetry, maxBytes, node.Scheduler, node.Logger),
            ];
        }
    }

    public override void Sweep() => node.ClientTelemetry.Sweep();
}
