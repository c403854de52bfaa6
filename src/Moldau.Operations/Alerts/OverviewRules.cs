namespace Moldau.Operations.Alerts;

/// <summary>
/// Lists the alerts that the overview shows as warnings. A test compares thresholds and texts with deploy/monitoring/alerts.yml and
/// docs/operations/monitoring.md.
/// </summary>
internal static class OverviewRules
{
    /// <summary>Gets the rule for the free share of a volume.</summary>
    public static AlertRule DiskFillsUp { get; } =
        new(
            "MoldauDiskFillsUp",
            "moldau_log_directory_free_bytes / moldau_log_directory_total_bytes",
            '<',
            0.15,
            "The volume of {{ $labels.logDirectory }} on {{ $labels.instance }} has {{ $value | humanizePercentage }} left",
            "`moldau cluster logs --by-topic` shows the largest topics first. "
                + "Delete topics, lower `retention.ms` or `retention.bytes`, or enlarge the volume. "
                + "Or move replicas to other nodes with `moldau cluster rebalance`."
        );

    /// <summary>Gets the rule for the age of the oldest record that a group has not read.</summary>
    public static AlertRule ConsumerBehind { get; } =
        new(
            "MoldauConsumerBehind",
            "kafka_consumergroup_group_max_lag_seconds",
            '>',
            300,
            "Group {{ $labels.group }} is {{ $value | humanizeDuration }} behind",
            "No members: the application is down. "
                + "Members, and the lag in records grows: it is too slow, so start more instances, up to the number of partitions. "
                + "A single partition is behind: one record may fail again and again; look into the application's log. "
                + "If the group is no longer used, delete it with `moldau group delete GROUP`. "
                + "Members that read nothing, with `isolation.level=read_committed`: an open transaction may block them, "
                + "which `moldau transaction` finds and ends."
        );

    /// <summary>Gets the rules whose measure is a gauge of one node, which no API of Kafka reports.</summary>
    public static IReadOnlyList<AlertRule> OfNode { get; } =
    [
        new(
            "MoldauCertificateExpires",
            "moldau_listener_certificate_remaining_seconds",
            '<',
            14 * 24 * 3600,
            "The certificate of listener {{ $labels.listener }} on {{ $labels.instance }} is valid for {{ $value | humanizeDuration }}",
            "Clients and other nodes cannot connect from then on. Issue a new one and replace the file; no restart is needed. "
                + "If the file was replaced and the alert stays, the log of the node says why it keeps the old certificate (event 83)."
        ),
        new(
            "MoldauReplicaFailed",
            "kafka_server_replicafetchermanager_failedpartitionscount",
            '>',
            0,
            "{{ $value }} followers on {{ $labels.instance }} cannot apply what their leader sends",
            "The log of that node has the reason (event 72). Check the disk, and the log with `moldau log verify`."
        ),
        new(
            "MoldauLogNotCompacted",
            "kafka_log_logcleanermanager_uncleanable_partitions_count",
            '>',
            0,
            "{{ $value }} damaged logs in {{ $labels.logDirectory }} of {{ $labels.instance }} are not compacted, and grow",
            "The log of the node names the partition and the damage (event 123), and `moldau log verify` the file. "
                + "If other replicas are in sync, stop the node, delete the folder of the partition, and start the node: "
                + "it copies the partition from its leader. Otherwise copy the records that can be read to another topic."
        ),
    ];
}
