namespace Moldau.Insight;

/// <summary>Represents a series of one of the few metrics that the doctor compares with the thresholds of alerts.</summary>
/// <param name="Name">The name in Prometheus.</param>
/// <param name="Label">The value of its first label; empty if it has none.</param>
/// <param name="Value">The value.</param>
public sealed record NodeGauge(string Name, string Label = "", double Value = 0)
{
    public const string FlushMs = "moldau_log_recent_flush_ms",
        IopsLimit = "moldau_log_directory_iops_limit",
        IopsSaturation = "moldau_log_directory_iops_saturation",
        BandwidthLimit = "moldau_log_directory_bandwidth_limit",
        BandwidthSaturation = "moldau_log_directory_bandwidth_saturation",
        WriteLatencyMs = "moldau_log_directory_write_latency_ms",
        ReadTargetMs = "moldau_log_directory_read_target_ms",
        CertificateSeconds = "moldau_listener_certificate_remaining_seconds",
        FailedReplicas = "kafka_server_replicafetchermanager_failedpartitionscount",
        UncleanableLogs = "kafka_log_logcleanermanager_uncleanable_partitions_count";

    /// <summary>Gets the metrics that a report contains.</summary>
    public static IReadOnlyList<string> Names { get; } =
    [
        FlushMs,
        IopsLimit,
        IopsSaturation,
        BandwidthLimit,
        BandwidthSaturation,
        WriteLatencyMs,
        ReadTargetMs,
        CertificateSeconds,
        FailedReplicas,
        UncleanableLogs,
    ];
}
