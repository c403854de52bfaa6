using Moldau.Broker.Publishing;
using Moldau.Insight;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>
/// Records when other brokers go down and return. Every broker does so from the metadata: the controller may be a node that tools cannot
/// reach, or one of Apache Kafka, and any single witness may be the next to restart.
/// </summary>
/// <param name="nodeId">The id of this node.</param>
/// <param name="incarnation">The incarnation id of this run. What precedes the registration with this id is history.</param>
/// <param name="time">Measures how long a broker was down.</param>
/// <param name="report">Receives the events.</param>
internal sealed class BrokerEvents(int nodeId, Uuid incarnation, TimeProvider time, Action<Occurrence> report) : IMetadataObserver
{
    // The registered brokers that are known to be down, with the time at which this node saw it, if it did.
    private readonly Dictionary<int, long?> downSinceMs = [];

    public void MetadataChanged(MetadataDelta delta, MetadataImage image)
    {
        if (delta.Image.Cluster.Broker(nodeId)?.IncarnationId != incarnation)
            return;
        foreach (int id in delta.ChangedBrokers())
        {
            if (id != nodeId && delta.Image.Cluster.Broker(id) is { } before)
                Compare(before, image.Cluster.Broker(id));
        }
    }

    private static Occurrence Down(BrokerRegistration before, BrokerRegistration? after) =>
        before.InControlledShutdown || after is { InControlledShutdown: true }
            ? EventCatalog.BrokerStopped.Of($"{before.Id}")
            : EventCatalog
                .BrokerDown.Of($"{before.Id}")
                .With(
                    EventField.Reason,
                    after is null ? "it was unregistered"
                        : after.IncarnationId != before.IncarnationId ? "it has restarted"
                        : "the controller has fenced it"
                );

    private void Compare(BrokerRegistration before, BrokerRegistration? after)
    {
        bool isSameRun = after?.IncarnationId == before.IncarnationId;
        if (!before.Fenced && (!isSameRun || after!.Fenced))
        {
            report(Down(before, after));
            downSinceMs[before.Id] = time.MonotonicMs;
        }

        if (after is null)
        {
            downSinceMs.Remove(before.Id);
            return;
        }

        if (!isSameRun)
            downSinceMs.TryAdd(before.Id, null);
        if (!after.Fenced && downSinceMs.Remove(before.Id, out long? sinceMs))
            report(EventCatalog.BrokerReturned.Of($"{before.Id}").With(EventField.DurationMs, time.MonotonicMs - sinceMs));
    }
}
