using Moldau.Broker.Controllers;
using Moldau.Broker.Publishing;
using Moldau.Metadata.Demoting;
using Moldau.Protocol;
using Moldau.Replication;
using Moldau.Runtime;

namespace Moldau.Broker.Partitions;

/// <summary>
/// Represents what the partitions of a node need to replicate: the other brokers, the clock, and the way to change an ISR.
/// </summary>
/// <param name="Brokers">The status of the other brokers.</param>
/// <param name="RequestIsr">Requests a change of the ISR from the controller, which answers with <see cref="PartitionReplicas.IsrAccepted"/>
/// or <see cref="PartitionReplicas.IsrRefused"/>.</param>
/// <param name="Time">The clock; null if there are no other replicas, since nothing depends on the time then.</param>
/// <param name="LagMs"><c>replica.lag.time.max.ms</c>.</param>
internal sealed record ReplicationServices(
    IBrokerStates Brokers,
    Action<HostedPartition, IsrChange> RequestIsr,
    TimeProvider? Time,
    long LagMs
)
{
    /// <summary>Services for partitions without other replicas.</summary>
    public static readonly ReplicationServices None = new(new PublishedBrokers(new MetadataCache()), static (_, _) => { }, null, 30_000);

    /// <summary>Gets what returns the demotions in effect.</summary>
    public Func<DemotionSet> Demotions { get; init; } = static () => DemotionSet.Empty;

    /// <summary>Gets what returns whether a stalled directory of this broker can be demoted.</summary>
    public Func<bool> DemotesStalls { get; init; } = static () => false;

    /// <summary>Gets what knows whether this broker may have been replaced; null if it never is.</summary>
    public PeerWatch? Peers { get; init; }

    /// <summary>Gets what gives up the leaderships of this broker; null if nothing does.</summary>
    public LeaderHandOver? HandOver { get; init; }

    /// <summary>Gets the current time in milliseconds of a monotonic clock.</summary>
    public long NowMs => Time is null ? 0 : Time.MonotonicMs;
}

/// <summary>Reads the status of brokers from the published metadata.</summary>
internal sealed class PublishedBrokers(MetadataCache metadata) : IBrokerStates
{
    // A broker that shuts down leaves the ISRs before the image says so, and still fetches. A proposal to add it again would hold back the
    // high watermark until a controller refuses it, and the broker may be the only controller.
    public BrokerStatus StatusOf(BrokerId broker)
    {
        bool isLeaving = metadata.Upcoming?.Broker(broker) is { InControlledShutdown: true };
        return metadata.Image.Cluster.Broker(broker) is { } known
            ? new BrokerStatus(known.Epoch, !known.Fenced, known.InControlledShutdown || isLeaving, known.Rack)
            : default;
    }

    public bool HasListener(BrokerId broker, string listener) =>
        metadata.Image.Cluster.Broker(broker) is { } known && MetadataCache.EndpointOf(known, listener) is not null;

    public bool IsKafka(BrokerId broker) => metadata.Image.Cluster.Broker(broker) is { IsMoldau: false };
}
