using Moldau.Broker.Metrics;
using Moldau.Broker.Tiering;
using Moldau.Broker.Tiering.Monitoring;
using static Moldau.Broker.Metrics.MetricFamily;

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

    public IEnumerable<MetricFamily> Create() => [.. Counters(), .. Gauges(), .. OfQuotas(), .. OfCache()];

    private static MetricFamily[] RecentPauses(string name, string what, TransferQuota quota) =>
        [
            Gauge($"{Quotas}{name}-avg", "ms", $"Mean of the recent waits of {what} for their quota.", () => quota.Waits.Read().MeanMs),
            Gauge($"{Quotas}{name}-max", "ms", $"Longest recent wait of {what} for their quota.", () => quota.Waits.Read().LongestMs),
        ];

    // Kafka reports no lag while copying is disabled.
    private static long IfCopied(MeasuredLog each, long lag) => each.Partition.Log.Config.IsCopied ? lag : 0;

    private MetricFamily[] Counters() =>
        [
            OfTotals("RemoteCopyRequests", Request, "Attempts to copy a segment to the object store.", static sum => sum.Copies.Requests),
            OfTotals("RemoteCopyBytes", "By", "Bytes of segments that were copied to the object store.", static sum => sum.Copies.Bytes),
            OfTotals("RemoteCopyErrors", Request, "Attempts to copy a segment that have failed.", static sum => sum.Copies.Errors),
            OfTotals("RemoteFetchRequests", Request, "Reads of records that only the object store has.", static sum =>
                sum.Fetches.Requests
            ),
            OfTotals("RemoteFetchBytes", "By", "Bytes that those reads have returned, also from the cache.", static sum =>
                sum.Fetches.Bytes
            ),
            OfTotals("RemoteFetchErrors", Request, "Reads and searches of the object store that have failed.", static sum =>
                sum.Fetches.Errors
            ),
            OfTotals("RemoteDeleteRequests", Request, "Attempts to delete a segment from the object store.", static sum =>
                sum.Deletions.Requests
            ),
            OfTotals("RemoteDeleteErrors", Request, "Attempts to delete a segment that have failed.", static sum => sum.Deletions.Errors),
            OfTotals("BuildRemoteLogAuxStateRequests", Request, "Attempts to start a replica from the object store.", static sum =>
                sum.Starts.Requests
            ),
            OfTotals("BuildRemoteLogAuxStateErrors", Request, "Attempts to start a replica that have failed.", static sum =>
                sum.Starts.Errors
            ),
        ];

    private MetricFamily[] Gauges() =>
        [
            OfLedLogs("RemoteCopyLagBytes", "By", "Size of the closed segments that are not copied yet.", static each =>
                IfCopied(each, each.Log.BacklogBytes)
            ),
            OfLedLogs("RemoteCopyLagSegments", Segment, "Closed segments that are not copied yet.", static each =>
                IfCopied(each, each.Log.BacklogSegments)
            ),
            OfLedLogs("RemoteDeleteLagBytes", "By", "Size of the segments that wait for their deletion.", static each =>
                each.Remote.GarbageBytes
            ),
            OfLedLogs("RemoteDeleteLagSegments", Segment, "Segments that wait for their deletion.", static each =>
                each.Remote.GarbageSegments
            ),
            OfLedLogs("RemoteLogSizeBytes", "By", "Size of the logs' segments in the object store, before compression.", static each =>
                each.Remote.Bytes
            ),
            OfLedLogs("RemoteLogMetadataCount", Segment, "Segments in the object store, unfinished ones included.", static each =>
                each.Remote.Segments
            ),
            Gauge(
                $"{Own}backlog_seconds",
                "s",
                "For how long the oldest segment that is due for its copy has waited. One that a transaction or a setting holds is not due.",
                sink => sink.Add(snapshots.For(sink).Led.Max(static each => each.Log.DueSeconds) ?? 0)
            ),
        ];

    private MetricFamily[] OfQuotas() =>
        [
            Counter($"{Own}copy_throttle_seconds", "s", "Time that copies have waited for their quota.", () =>
                services.CopyQuota.ThrottledMs / 1000.0
            ),
            Counter($"{Own}fetch_throttle_seconds", "s", "Time that downloads have waited for their quota.", () =>
                fetchQuota.ThrottledMs / 1000.0
            ),
            .. RecentPauses("remote-copy-throttle-time", "copies", services.CopyQuota),
            .. RecentPauses("remote-fetch-throttle-time", "downloads", fetchQuota),
        ];

    private MetricFamily[] OfCache() =>
        [
            Counter($"{Own}cache_hits", Request, "Cold reads that found their block in the cache.", () => services.Reads.Hits),
            Counter($"{Own}cache_misses", Request, "Cold reads that waited for their block.", () => services.Reads.Misses),
            Gauge($"{Own}cache_bytes", "By", "Size of the cache on the disk.", () => services.Reads.CachedBytes),
            Gauge($"{Own}index_cache_bytes", "By", "Memory of manifests and indexes.", () => services.Reads.IndexBytes),
            Gauge($"{Own}waiting_reads", Request, "Cold reads that wait for a download.", () => services.Reads.PendingReads),
            Gauge($"{Own}downloads", Request, "Downloads that are under way.", () => services.Reads.RunningDownloads),
        ];

    private MetricFamily OfTotals(string name, string unit, string help, Func<TierTotals, long> value) =>
        Counter($"{Topics}{name}PerSec", unit, help, sink =>
        {
            TierSnapshot now = snapshots.For(sink);
            sink.Add(value(now.Node));
            foreach ((string topic, TierTotals totals) in now.Topics)
                sink.Add(value(totals), "topic", topic);
        });

    private MetricFamily OfLedLogs(string name, string unit, string help, Func<MeasuredLog, long> value) =>
        Gauge(Topics + name, unit, help, sink =>
        {
            IReadOnlyList<MeasuredLog> led = snapshots.For(sink).Led;
            sink.Add(led.Sum(value));
            foreach (IGrouping<string, MeasuredLog> topic in led.GroupBy(static each => each.Log.Topic))
                sink.Add(topic.Sum(value), "topic", topic.Key);
        });
}
