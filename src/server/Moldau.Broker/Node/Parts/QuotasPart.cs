using Moldau.Broker.Handlers;
using Moldau.Broker.Publishing;
using Moldau.Broker.Requests;

namespace Moldau.Broker.Node.Parts;

/// <summary>Applies the quotas of clients, and serves the APIs that read and change them.</summary>
internal sealed class QuotasPart(NodeContext node) : NodePart
{
    public override IEnumerable<IMetadataObserver> MetadataObservers => [node.Quotas, node.AddressRates];

    public override IEnumerable<ApiHandler> Handlers =>
        [new DescribeClientQuotasHandler(node.Metadata), new AlterClientQuotasHandler(node.Controllers, node.Transport, node.Scheduler)];

    public override void Sweep()
    {
        node.Quotas.Sweep();
        node.AddressRates.Sweep();
    }
}
