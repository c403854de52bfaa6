using Moldau.Broker.Metrics;
using Moldau.Broker.Publishing;
using Moldau.Metadata.Image;
using static Moldau.Broker.Metrics.MetricFamily;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>
/// Measures the cluster as controllers see it. As in Kafka, every controller exports the same values, except <c>ActiveControllerCount</c>,
/// which is 1 on the active one. Observes the metadata to count elections.
/// </summary>
internal sealed class ControllerMetrics(MetadataCache metadata, int nodeId) : IMetadataObserver
{
    private const string Prefix = "kafka.controller.KafkaController.",
        Elections = "kafka.controller.ControllerStats.";

    private readonly ScrapeCache<PartitionRegistration[]> partitions = new(() =>
        [.. metadata.Image.Topics.All.SelectMany(static topic => topic.Partitions.Values)]
    );
    private long uncleanElections,
        electionsFromElr;

    public IEnumerable<MetricFamily> Create() =>
        [
            Gauge(
                $"{Prefix}ActiveControllerCount",
                "{controller}",
                "1 if this node is the active controller. The sum over all nodes must be 1.",
                () => metadata.ControllerId == nodeId ? 1 : 0
            ),
            Gauge($"{Prefix}ActiveBrokerCount", "{broker}", "Brokers that are registered and not fenced.", () =>
                metadata.Image.Cluster.Brokers.Values.Count(static broker => !broker.Fenced)
            ),
            Gauge($"{Prefix}FencedBrokerCount", "{broker}", "Brokers that are registered and do not send heartbeats.", () =>
                metadata.Image.Cluster.Brokers.Values.Count(static broker => broker.Fenced)
            ),
            Gauge($"{Prefix}ControlledShutdownBrokerCount", "{broker}", "Brokers that are shutting down.", () =>
                metadata.Image.Cluster.Brokers.Values.Count(static broker => broker.InControlledShutdown)
            ),
            Gauge($"{Prefix}BrokerRegistrationState", "1", "State of each broker: 10 fenced, 20 shutting down, 30 active.", sink =>
                sink.AddEach(metadata.Image.Cluster.Brokers.Values, StateOf, "broker", static broker => $"{broker.Id}")
            ),
            Gauge($"{Prefix}GlobalTopicCount", "{topic}", "Topics in the cluster.", () => metadata.Image.Topics.Count),
            Partitions("GlobalPartitionCount", "Partitions in the cluster.", static _ => true),
            Partitions("OfflinePartitionsCount", "Partitions without a leader. Nobody can write to them or read from them.", static each =>
                !each.HasLeader
            ),
            Partitions("PreferredReplicaImbalanceCount", "Partitions whose leader is not the preferred one.", static each =>
                !each.HasPreferredLeader
            ),
            Counter(
                $"{Elections}UncleanLeaderElectionsPerSec",
                "{election}",
                "Leaders that were elected although they may lack committed records.",
                () => Volatile.Read(ref uncleanElections)
            ),
            Counter(
                $"{Elections}ElectionFromEligibleLeaderReplicasPerSec",
                "{election}",
                "Leaders that were elected outside of the ISR, without loss (KIP-966).",
                () => Volatile.Read(ref electionsFromElr)
            ),
        ];

    public void MetadataChanged(MetadataDelta delta, MetadataImage image)
    {
        // Not what the node replays at its start.
        if (metadata.Image.IsEmpty)
            return;
        foreach (PartitionChange change in delta.Topics().Partitions)
        {
            if (change is not { Before: { } before, After: { HasLeader: true } after })
                continue;
            // A reassignment, too, elects leaders that were not in the ISR; only an unclean one has to recover.
            if (after.RecoveryState == LeaderRecoveryState.Recovering && before.RecoveryState != LeaderRecoveryState.Recovering)
                Interlocked.Increment(ref uncleanElections);
            else if (after.Leader != before.Leader && before.Elr.Contains(after.Leader))
                Interlocked.Increment(ref electionsFromElr);
        }
    }

    private static double? StateOf(BrokerRegistration broker) =>
        broker.Fenced ? 10
        : broker.InControlledShutdown ? 20
        : 30;

    private MetricFamily Partitions(string name, string help, Func<PartitionRegistration, bool> counts) =>
        Gauge(Prefix + name, "{partition}", help, sink => sink.Add(partitions.For(sink).Count(counts)));
}
