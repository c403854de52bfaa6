using Moldau.Broker.Metrics;
using Moldau.Broker.Replication;
using static Moldau.Broker.Metrics.MetricFamily;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>Measures the partitions that this node follows.</summary>
internal sealed class ReplicationMetrics(ReplicaFetcherPool pool)
{
    private const string Prefix = "kafka.server.ReplicaFetcherManager.";

    public IEnumerable<MetricFamily> Create() =>
        [
            OfReplica("MaxLag", "{record}", "Largest number of committed records that a follower on this node does not have.", () =>
                pool.Followed.Select(static one => one.Lag).Append(0).Max()
            ),
            OfReplica("FailedPartitionsCount", "{partition}", "Followers that cannot apply what their leader sends.", () =>
                pool.Followed.Count(static one => one.IsFailed)
            ),
            OfReplica("DeadThreadCount", "{fetcher}", "Fetchers that have ended unexpectedly.", () =>
                pool.Fetchers.Count(static each => each.HasFailed)
            ),
            OfReplica("MinFetchRate", "{request}", "Fetches per second of the slowest fetcher; 0 if there is none.", () =>
                pool.Fetchers.Select(static each => each.RequestsPerSecond).DefaultIfEmpty().Min()
            ),
            OfFetcher("RequestsPerSec", "{request}", "Fetches of followers, by leader.", static each => each.Requests),
            OfFetcher("BytesPerSec", "By", "Bytes of records that followers have fetched, by leader.", static each => each.Bytes),
            Gauge(
                "kafka.server.FetcherLagMetrics.ConsumerLag",
                "{record}",
                "Committed records that a follower on this node does not have, by partition.",
                AddLags
            ),
        ];

    // Strimzi's rules keep the case of the label, and Confluent's do not.
    private static MetricFamily OfReplica(string name, string unit, string help, Func<double> value) =>
        Gauge(Prefix + name, unit, help, sink => sink.Add(value(), [new("clientId", "Replica"), new("clientid", "Replica")]));

    private MetricFamily OfFetcher(string name, string unit, string help, Func<ReplicaFetcher, double?> value) =>
        Counter($"kafka.server.FetcherStats.{name}", unit, help, sink =>
            sink.AddEach(pool.Fetchers, value, "clientId", static each => each.ClientId)
        );

    private void AddLags(MetricSink sink)
    {
        foreach (
            FollowedPartition followed in pool
                .Followed.OrderBy(static one => one.Partition.Name.Topic, StringComparer.Ordinal)
                .ThenBy(static one => one.Partition.Name.Partition)
        )
            sink.Add(followed.Lag, MetricLabel.Of(followed.Partition.Name));
    }
}
