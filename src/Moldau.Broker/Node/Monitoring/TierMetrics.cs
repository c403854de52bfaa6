using Moldau.Broker.Metrics;
using Moldau.Broker.Tiering;
using Moldau.Broker.Tiering.Monitoring;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>
/// Measures tiered storage. Kafka's BrokerTopicMetrics have a series for each topic, and one without label for the node; their gauges count
/// the partitions that the node leads.
/// </summary>
internal sealed class TierMetrics(TierMonitor monitor, TierServices services, TransferQuota fetchQuota)
{
    private const string Topics = "kafka.server.BrokerTopicMetrics.",
        Quotas = "kafka.server.RemoteLogManager.",
        Own = "moldau.tier.",
        Request = "{request}",
        Segment = "{segment}";

    private readonly ScrapeCache<TierSnapshot> snapshots = new(monitor.Read);

    /// <summary>Returns the metrics.</summary>
    public IEnumerable<MetricFamily> Create() => [.. Counters(), .. Gauges(), .. OfQuotas(), .. OfCache()];

    private static MetricFamily Single(string name, MetricKind kind, string unit, string help, Func<double?> value) =>
        MetricFamily.Single(Own + name, kind, unit, help, value);

    private static MetricFamily[] RecentPauses(string name, string what, TransferQuota quota) =>
        [
            MetricFamily.Single($"{Quotas}{name}-avg", MetricKind.Gauge, "ms", $"Mean of the recent waits of {what} for their quota.", () =>
                quota.Waits.Read().MeanMs
            ),
            MetricFamily.Single($"{Quotas}{name}-max", MetricKind.Gauge, "ms", $"Longest recent wait of {what} for their quota.", () =>
                quota.Waits.Read().LongestMs
            ),
        ];

    // Kafka reports no lag while copying is disabled.
    private static long IfCopied(MeasuredLog each, long lag) => each.Partition.Log.Config.IsCopied ? lag : 0;

    private MetricFamily[] Counters() =>
        [
            Counter("RemoteCopyRequests", Request, "Attempts to copy a segment to the object store.", static sum => sum.Copies.Requests),
            Counter("RemoteCopyBytes", "By", "Bytes of segments that were copied to the object store.", static sum => sum.Copies.Bytes),
            Counter("RemoteCopyErrors", Request, "Attempts to copy a segment that have failed.", static sum => sum.Copies.Errors),
            Counter("RemoteFetchRequests", Request, "Reads of records that only the object store has.", static sum => sum.Fetches.Requests),
            Counter("RemoteFetchBytes", "By", "Bytes that those reads have returned, also from the cache.", static sum =>
                sum.Fetches.Bytes
            ),
            Counter("RemoteFetchErrors", Request, "Reads and searches of the object store that have failed.", static sum =>
                sum.Fetches.Errors
            ),
            Counter("RemoteDeleteRequests", Request, "Attempts to delete a segment from the object store.", static sum =>
                sum.Deletions.Requests
            ),
            Counter("RemoteDeleteErrors", Request, "Attempts to delete a segment that have failed.", static sum => sum.Deletions.Errors),
            Counter("BuildRemoteLogAuxStateRequests", Request, "Attempts to start a replica from the object store.", static sum =>
                sum.Starts.Requests
            ),
            Counter("BuildRemoteLogAuxStateErrors", Request, "Attempts to start a replica that have failed.", static sum =>
                sum.Starts.Errors
            ),
        ];

    private MetricFamily[] Gauges() =>
        [
            Gauge("RemoteCopyLagBytes", "By", "Size of the closed segments that are not copied yet.", static each =>
                IfCopied(each, each.Log.BacklogBytes)
            ),
            Gauge("RemoteCopyLagSegments", Segment, "Closed segments that are not copied yet.", static each =>
                IfCopied(each, each.Log.BacklogSegments)
            ),
            Gauge("RemoteDeleteLagBytes", "By", "Size of the segments that wait for their deletion.", static each =>
                each.Remote.GarbageBytes
            ),
            Gauge("RemoteDeleteLagSegments", Segment, "Segments that wait for their deletion.", static each => each.Remote.GarbageSegments),
            Gauge("RemoteLogSizeBytes", "By", "Size of the logs' segments in the object store, before compression.", static each =>
                each.Remote.Bytes
            ),
            Gauge("RemoteLogMetadataCount", Segment, "Segments in the object store, unfinished ones included.", static each =>
                each.Remote.Segments
            ),
            new(
                $"{Own}backlog_seconds",
                MetricKind.Gauge,
                "s",
                "For how long the oldest segment that is due for its copy has waited. One that a transaction or a setting holds is not due.",
                sink => sink.Add(snapshots.For(sink).Led.Max(static each => each.Log.DueSeconds) ?? 0)
            ),
        ];

    private MetricFamily[] OfQuotas() =>
        [
            Single("copy_throttle_seconds", MetricKind.Counter, "s", "Time that copies have waited for their quota.", () =>
                services.CopyQuota.ThrottledMs / 1000.0
            ),
            Single("fetch_throttle_seconds", MetricKind.Counter, "s", "Time that downloads have waited for their quota.", () =>
                fetchQuota.ThrottledMs / 1000.0
            ),
            .. RecentPauses("remote-copy-throttle-time", "copies", services.CopyQuota),
            .. RecentPauses("remote-fetch-throttle-time", "downloads", fetchQuota),
        ];

    private MetricFamily[] OfCache() =>
        [
            Single("cache_hits", MetricKind.Counter, Request, "Cold reads that found their block in the cache.", () => services.Reads.Hits),
            Single("cache_misses", MetricKind.Counter, Request, "Cold reads that waited for their block.", () => services.Reads.Misses),
            Single("cache_bytes", MetricKind.Gauge, "By", "Size of the cache on the disk.", () => services.Reads.CachedBytes),
            Single("index_cache_bytes", MetricKind.Gauge, "By", "Memory of manifests and indexes.", () => services.Reads.IndexBytes),
            Single("waiting_reads", MetricKind.Gauge, Request, "Cold reads that wait for a download.", () => services.Reads.PendingReads),
            Single("downloads", MetricKind.Gauge, Request, "Downloads that are under way.", () => services.Reads.RunningDownloads),
        ];

    private MetricFamily Counter(string name, string unit, string help, Func<TierTotals, long> value) =>
        new($"{Topics}{name}PerSec", MetricKind.Counter, unit, help, sink =>
        {
            TierSnapshot now = snapshots.For(sink);
            sink.Add(value(now.Node));
            foreach ((string topic, TierTotals totals) in now.Topics)
                sink.Add(value(totals), "topic", topic);
        });

    private MetricFamily Gauge(string name, string unit, string help, Func<MeasuredLog, long> value) =>
        new(Topics + name, MetricKind.Gauge, unit, help, sink =>
        {
            IReadOnlyList<MeasuredLog> led = snapshots.For(sink).Led;
            sink.Add(led.Sum(value));
            foreach (IGrouping<string, MeasuredLog> topic in led.GroupBy(static each => each.Log.Topic))
                sink.Add(topic.Sum(value), "topic", topic.Key);
        });
}
