using Moldau.Broker.Metrics;
using Moldau.Broker.Partitions;
using Moldau.Metadata.Configuration;
using Moldau.Storage;
using static Moldau.Broker.Metrics.MetricFamily;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>Measures what the partitions of this node know of producers and their transactions.</summary>
internal sealed class ProducerMetrics(PartitionTable partitions, NodeOptions options, TimeProvider time)
{
    /// <summary>How long after the longest timeout a transaction is late, as in Kafka (KIP-664).</summary>
    private const long GraceMs = 5 * 60_000;

    public IEnumerable<MetricFamily> Create() =>
        [
            Gauge(
                "kafka.server.ReplicaManager.PartitionsWithLateTransactionsCount",
                "{partition}",
                "Partitions of this leader with a transaction that is open 5 minutes beyond transaction.max.timeout.ms: it hangs.",
                () => CountLate()
            ),
            Gauge(
                "kafka.server.ReplicaManager.ProducerIdCount",
                "{producer}",
                "Producer ids that the replicas on this node remember, counted for each partition.",
                () => partitions.All.Sum(static partition => (long)partition.Log.ProducerCount)
            ),
        ];

    private int CountLate()
    {
        long lateMs = time.GetUtcNow().ToUnixTimeMilliseconds() - options.Values.Get(TransactionKeys.TransactionMaxTimeoutMs) - GraceMs;
        return partitions.All.Count(partition =>
            partition.Leadership.Leader == options.NodeId
            && partition.Config.WriteMode == WriteMode.Clients
            && partition.Log.OldestTransactionTimestampMs() is > 0 and long lastMs
            && lastMs < lateMs
        );
    }
}
