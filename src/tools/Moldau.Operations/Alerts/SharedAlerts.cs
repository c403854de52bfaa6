using Moldau.Insight;

namespace Moldau.Operations.Alerts;

/// <summary>
/// Lists the shipped alerts whose thresholds the rules of the doctor use. A test compares them with deploy/monitoring/alerts.yml.
/// </summary>
internal static class SharedAlerts
{
    public static AlertRule DiskFillsUp { get; } =
        new(
            "MoldauDiskFillsUp",
            "moldau_log_directory_free_bytes / moldau_log_directory_total_bytes",
            '<',
            0.15,
            "The volume of {{ $labels.logDirectory }} on {{ $labels.instance }} has {{ $value | humanizePercentage }} left"
        );

    public static AlertRule DiskSlow { get; } =
        new("MoldauDiskSlow", NodeGauge.FlushMs, '>', 100, "The disk of {{ $labels.instance }} is slow: a flush takes {{ $value }} ms");

    public static AlertRule TierBehind { get; } =
        new(
            "MoldauTierBehind",
            TierReport.BacklogSeconds,
            '>',
            900,
            "Segments on {{ $labels.instance }} have waited for {{ $value | humanizeDuration }} to be copied to the object store"
        );

    public static AlertRule ConsumerBehind { get; } =
        new(
            "MoldauConsumerBehind",
            "kafka_consumergroup_group_max_lag_seconds{group!~\"moldau-copy-.*\"}",
            '>',
            300,
            "Group {{ $labels.group }} is {{ $value | humanizeDuration }} behind"
        );

    public static AlertRule TableBehind { get; } =
        new(
            "MoldauTableBehind",
            "moldau_table_lag_seconds",
            '>',
            300,
            "Table {{ $labels.table }} is {{ $value | humanizeDuration }} behind"
        );

    public static AlertRule MirrorBehind { get; } =
        new(
            "MoldauMirrorBehind",
            "max by (job, mirror) (moldau_mirror_lag_seconds)",
            '>',
            300,
            "Mirror {{ $labels.mirror }} is {{ $value | humanizeDuration }} behind"
        );

    public static AlertRule MirrorOffsetsBehind { get; } =
        new(
            "MoldauMirrorOffsetsBehind",
            "moldau_mirror_point_age_seconds",
            '>',
            300,
            "Mirror {{ $labels.mirror }} has not copied committed offsets for {{ $value | humanizeDuration }}"
        );

    public static AlertRule CertificateExpires { get; } =
        new(
            "MoldauCertificateExpires",
            NodeGauge.CertificateSeconds,
            '<',
            14 * 24 * 3600,
            "The certificate of listener {{ $labels.listener }} on {{ $labels.instance }} is valid for {{ $value | humanizeDuration }}"
        );

    public static AlertRule ReplicaFailed { get; } =
        new(
            "MoldauReplicaFailed",
            NodeGauge.FailedReplicas,
            '>',
            0,
            "{{ $value }} followers on {{ $labels.instance }} cannot apply what their leader sends"
        );

    public static AlertRule LogNotCompacted { get; } =
        new(
            "MoldauLogNotCompacted",
            NodeGauge.UncleanableLogs,
            '>',
            0,
            "{{ $value }} damaged logs in {{ $labels.logDirectory }} of {{ $labels.instance }} are not compacted, and grow"
        );
}
