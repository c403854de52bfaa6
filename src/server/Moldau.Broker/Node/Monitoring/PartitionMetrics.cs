using Moldau.Broker.Metrics;
using Moldau.Broker.Partitions;
using Moldau.Broker.Publishing;
using Moldau.Metadata.Image;
using static Moldau.Broker.Metrics.MetricFamily;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>
/// Measures the partitions on this node. Series about replication are exported by the leader only: Kafka's other replicas report 0, which
/// adds nothing to a sum. The series of a deleted topic end with it.
/// </summary>
internal sealed class PartitionMetrics(PartitionTable partitions, MetadataCache metadata, IsrChangeSender isrChanges, int nodeId)
{
    private const string Partition = "kafka.cluster.Partition.",
        Log = "kafka.log.Log.",
        Manager = "kafka.server.ReplicaManager.";

    private readonly ScrapeCache<Replica[]> replicas = new(() =>
        [
            .. partitions.All.Select(hosted => new Replica(
                hosted,
                metadata.Image.Topics.Partition(hosted.TopicId, hosted.Name.Partition),
                nodeId
            )),
        ]
    );

    public IEnumerable<MetricFamily> Create() =>
        [
            Count("PartitionCount", "Partitions with a replica on this node.", static _ => true),
            Count("LeaderCount", "Partitions that this node leads.", static replica => replica.IsLeader),
            Count("UnderReplicatedPartitions", "Partitions of this leader with replicas that are not in sync.", static replica =>
                replica.IsUnderReplicated
            ),
            Count(
                "UnderMinIsrPartitionCount",
                "Partitions of this leader with fewer replicas in sync than min.insync.replicas: producers with acks=all are refused.",
                static replica => replica.IsUnderMinIsr
            ),
            Count(
                "AtMinIsrPartitionCount",
                "Partitions of this leader that cannot lose another replica in sync without refusing producers.",
                static replica => replica.IsAtMinIsr
            ),
            Count("ReassigningPartitions", "Partitions of this leader that are being moved to other brokers.", static replica =>
                replica is { IsLeader: true, Registration.IsReassigning: true }
            ),
            Gauge(
                $"{Manager}OfflineReplicaCount",
                "{partition}",
                "Replicas that this node should have and cannot serve, because their log directory is offline.",
                () => CountOffline()
            ),
            Counter($"{Manager}IsrShrinksPerSec", "{change}", "Changes that have removed replicas from an ISR.", () => isrChanges.Shrinks),
            Counter($"{Manager}IsrExpandsPerSec", "{change}", "Changes that have returned a replica to an ISR.", () => isrChanges.Expands),
            Counter($"{Manager}FailedIsrUpdatesPerSec", "{change}", "Changes of an ISR that the controller has refused.", () =>
                isrChanges.Failures
            ),
            OfLeader("UnderReplicated", "1", "Whether replicas of the partition are not in sync: 1 or 0.", static replica =>
                replica.IsUnderReplicated ? 1 : 0
            ),
            OfLeader("UnderMinIsr", "1", "Whether fewer replicas are in sync than min.insync.replicas: 1 or 0.", static replica =>
                replica.IsUnderMinIsr ? 1 : 0
            ),
            OfLeader("AtMinIsr", "1", "Whether exactly min.insync.replicas replicas are in sync: 1 or 0.", static replica =>
                replica.IsAtMinIsr ? 1 : 0
            ),
            OfLeader("InSyncReplicasCount", "{replica}", "Replicas in sync.", static replica => replica.InSync),
            OfLeader("ReplicasCount", "{replica}", "Replicas.", static replica => replica.Replicas),
            OfLeader(
                "LastStableOffsetLag",
                "{record}",
                "Committed records behind an open transaction, which read_committed consumers do not see yet.",
                static replica => replica.Hosted.HighWatermark - replica.Hosted.LastStableOffset
            ),
            Each($"{Log}Size", "By", "Size of the log.", static replica => replica.Hosted.Log.SizeInBytes),
            Each($"{Log}LogStartOffset", "{record}", "First offset of the log.", static replica => replica.Hosted.Log.LogStartOffset),
            Each($"{Log}LogEndOffset", "{record}", "Offset of the next record.", static replica => replica.Hosted.Log.LogEndOffset),
            Each($"{Log}NumLogSegments", "{segment}", "Segments of the log.", static replica => replica.Hosted.Log.SegmentCount),
        ];

    private MetricFamily Count(string name, string help, Func<Replica, bool> counts) =>
        Gauge(Manager + name, "{partition}", help, sink => sink.Add(replicas.For(sink).Count(counts)));

    private MetricFamily OfLeader(string name, string unit, string help, Func<Replica, double> value) =>
        Each(Partition + name, unit, help, replica => replica.IsLeader ? value(replica) : null);

    private MetricFamily Each(string name, string unit, string help, Func<Replica, double?> value) =>
        Gauge(name, unit, help, sink => sink.AddEach(replicas.For(sink), value, static replica => replica.Labels));

    private int CountOffline() =>
        metadata.Image.Topics.All.Sum(topic =>
            topic.Partitions.Count(partition =>
                partition.Value.Replicas.Contains(nodeId)
                && !(partitions.TryGet(topic.Id, partition.Key, out HostedPartition? hosted) && !hosted.Log.Directory.IsOffline)
            )
        );

    private sealed record Replica(HostedPartition Hosted, PartitionRegistration? Registration, int NodeId)
    {
        // A partition with fewer replicas than min.insync.replicas accepts writes when all are in sync.
        private readonly int minInSync =
            Registration?.Leader == NodeId ? Math.Min(Hosted.Replicas.MinInSyncReplicas, Registration!.Replicas.Length) : 0;

        public LabelSet Labels { get; } = new(MetricLabel.Of(Hosted.Name));

        public bool IsLeader => Registration?.Leader == NodeId;

        public int InSync => Registration!.Isr.Length;

        public int Replicas => Registration!.Replicas.Length;

        // New replicas of a reassignment do not count, as in Kafka.
        public bool IsUnderReplicated => IsLeader && InSync < Replicas - Registration!.AddingReplicas.Length;

        public bool IsUnderMinIsr => IsLeader && InSync < minInSync;

        public bool IsAtMinIsr => IsLeader && InSync == minInSync;
    }
}
