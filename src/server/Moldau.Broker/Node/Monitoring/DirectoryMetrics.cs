using Moldau.Broker.Metrics;
using Moldau.Storage;
using static Moldau.Broker.Metrics.MetricFamily;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>Measures the log directories.</summary>
internal sealed class DirectoryMetrics(LogStore store, VolumeSizeMonitor volumes)
{
    private const string Prefix = "kafka.log.LogManager.",
        Cleaner = "kafka.log.LogCleanerManager.",
        Own = "moldau.log_directory.";

    public IEnumerable<MetricFamily> Create() =>
        [
            Count("OfflineLogDirectoryCount", "Log directories that have failed.", static directory => directory.IsOffline),
            Count("CordonedLogDirectoryCount", "Log directories that get no new partitions.", static directory => directory.IsCordoned),
            Each($"{Prefix}LogDirectoryOffline", "1", "Whether a log directory has failed: 1 or 0.", static directory =>
                directory.IsOffline ? 1 : 0
            ),
            Each($"{Prefix}LogDirectoryCordoned", "1", "Whether a log directory gets no new partitions: 1 or 0.", static directory =>
                directory.IsCordoned ? 1 : 0
            ),
            Each(
                $"{Own}full",
                "1",
                "Whether records are refused because the volume of a log directory is full: 1 or 0.",
                static directory => directory.IsFull ? 1 : 0
            ),
            Each(
                $"{Cleaner}uncleanable-partitions-count",
                "{partition}",
                "Damaged logs of a log directory that are not compacted until the next start.",
                directory => UncleanableIn(directory).Count()
            ),
            Each($"{Cleaner}uncleanable-bytes", "By", "Bytes of these logs that should have been compacted.", directory =>
                UncleanableIn(directory).Sum(static log => log.UncompactedBytes)
            ),
            Each(
                $"{Own}records_kept_for_replicas",
                "{record}",
                "Tombstones and transaction markers that the last compactions kept beyond delete.retention.ms, because replicas are not in sync.",
                directory =>
                    store.LogsWhere(log => log.HasReplicaOutOfSync && log.Directory == directory).Sum(static log => log.KeptForReplicas)
            ),
            Counter(
                "moldau.producers.forgotten",
                "{producer}",
                "Producers that partitions have forgotten at their limit of producers. A batch that one of them repeats can be stored twice.",
                () => store.ForgottenProducers.Count
            ),
            Each($"{Own}free_bytes", "By", "Free space on the volume of a log directory.", directory => volumes.Of(directory)?.FreeBytes),
            Each($"{Own}total_bytes", "By", "Size of the volume of a log directory.", directory => volumes.Of(directory)?.TotalBytes),
            .. OfScheduler(),
        ];

    private IEnumerable<MetricFamily> OfScheduler() =>
        [
            Each($"{Own}write_latency_ms", "ms", "Time of the fastest recent write to the journal; 0 before the first.", static directory =>
                directory.Io.Volume.Latency.TotalMilliseconds
            ),
            Each(
                $"{Own}iops_limit",
                "1/s",
                "The most IOPS that the volume has recently delivered while writes queued; 0 until they do.",
                static directory => Math.Round(directory.Io.Volume.Iops)
            ),
            Each(
                $"{Own}bandwidth_limit",
                "By/s",
                "The most bytes per second that the volume has recently delivered while writes queued; 0 until they do.",
                static directory => Math.Round(directory.Io.Volume.BytesPerSecond)
            ),
            Each(
                $"{Own}iops_saturation",
                "1",
                "Share of about the last minute in which writes have queued, unless the volume was only at its highest bandwidth.",
                static directory => Math.Round(directory.Io.Volume.IopsSaturation, 3)
            ),
            Each(
                $"{Own}bandwidth_saturation",
                "1",
                "Share of about the last minute in which writes have queued, unless the volume was only at its highest IOPS.",
                static directory => Math.Round(directory.Io.Volume.BandwidthSaturation, 3)
            ),
            Each(
                $"{Own}read_target_ms",
                "ms",
                "Time of a read above which Linux throttles the writes to the volume (wbt_lat_usec); 0 if it does not.",
                static directory => directory.Io.Volume.ReadTarget.TotalMilliseconds
            ),
            Each($"{Own}unflushed_bytes", "By", "Appended bytes that wait for a flush.", static directory => directory.Io.Backlog.Bytes),
            Counter(
                $"{Own}delayed_requests",
                "{request}",
                "Produce requests that have waited because a log directory had too many unflushed bytes.",
                () => store.AllDirectories.Sum(static directory => directory.Io.Backlog.Waits)
            ),
        ];

    private IEnumerable<PartitionLog> UncleanableIn(LogDirectory directory) => store.Uncleanable.Where(log => log.Directory == directory);

    private MetricFamily Count(string name, string help, Func<LogDirectory, bool> counts) =>
        Gauge(Prefix + name, "{directory}", help, () => store.AllDirectories.Count(counts));

    private MetricFamily Each(string name, string unit, string help, Func<LogDirectory, double?> value) =>
        Gauge(name, unit, help, sink => sink.AddEach(store.AllDirectories, value, "logDirectory", static each => each.Path));
}
