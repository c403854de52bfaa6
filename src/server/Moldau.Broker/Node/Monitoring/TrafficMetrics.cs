using Moldau.Broker.Metrics;
using Moldau.Broker.Partitions;
using static Moldau.Broker.Metrics.MetricFamily;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>
/// Measures what clients and followers write and read, under the names of Kafka's BrokerTopicMetrics: a series for each topic, and one
/// without label for the node.
/// </summary>
internal sealed class TrafficMetrics(PartitionTable partitions)
{
    private readonly ScrapeCache<(IReadOnlyList<(string, long[])> Topics, long[] Node)> sums = new(() =>
        partitions.Traffic.Sum(partitions.All)
    );

    public IEnumerable<MetricFamily> Create() =>
        [
            Traffic("MessagesInPerSec", "{record}", "Records that producers have written.", TrafficKind.MessagesIn),
            Traffic("BytesInPerSec", "By", "Bytes that producers have written.", TrafficKind.BytesIn),
            Traffic("BytesOutPerSec", "By", "Bytes that consumers have read.", TrafficKind.BytesOut),
            Traffic("BytesRejectedPerSec", "By", "Bytes that were refused because a batch was too large.", TrafficKind.BytesRejected),
            Traffic("TotalProduceRequestsPerSec", "{request}", "Batches that producers have sent.", TrafficKind.ProduceRequests),
            Traffic(
                "TotalFetchRequestsPerSec",
                "{request}",
                "Responses to consumers and followers that contained a partition.",
                TrafficKind.FetchRequests
            ),
            Traffic(
                "FailedProduceRequestsPerSec",
                "{request}",
                "Batches that were refused for a reason that the producer could not expect.",
                TrafficKind.FailedProduceRequests
            ),
            Traffic("FailedFetchRequestsPerSec", "{request}", "Partitions that could not be read.", TrafficKind.FailedFetchRequests),
            Traffic(
                "ReplicationBytesInPerSec",
                "By",
                "Bytes that this node has fetched from leaders.",
                TrafficKind.ReplicationBytesIn,
                isOfNode: true
            ),
            Traffic(
                "ReplicationBytesOutPerSec",
                "By",
                "Bytes that followers have fetched from this node.",
                TrafficKind.ReplicationBytesOut,
                isOfNode: true
            ),
        ];

    private MetricFamily Traffic(string name, string unit, string help, TrafficKind kind, bool isOfNode = false) =>
        Counter($"kafka.server.BrokerTopicMetrics.{name}", unit, help, sink =>
        {
            (IReadOnlyList<(string, long[])> topics, long[] node) = sums.For(sink);
            sink.Add(node[(int)kind]);
            if (isOfNode)
                return;
            foreach ((string topic, long[] counts) in topics)
                sink.Add(counts[(int)kind], "topic", topic);
        });
}
