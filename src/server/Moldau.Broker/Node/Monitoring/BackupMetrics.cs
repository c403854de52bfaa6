using Moldau.Broker.Backups;
using Moldau.Broker.Metrics;
using Moldau.Insight;
using static Moldau.Broker.Metrics.MetricFamily;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>Measures the backup. Each broker reads from the store how far the whole cluster is saved.</summary>
internal sealed class BackupMetrics(NodeBackup backup, BackupServices services)
{
    public IEnumerable<MetricFamily> Create() =>
        [
            Gauge("moldau.backup.age_seconds", "s", "Age of the newest state of the cluster that the backup has completely.", () =>
                backup.AgeMs / 1000.0
            ),
            Gauge("moldau.backup.target_age_seconds", "s", "The age that moldau.backup.age.ms allows.", () =>
                services.Options.AgeMs / 1000.0
            ),
            Gauge(
                "moldau.backup.unsaved_partitions",
                "{partition}",
                "Partitions of the cluster with which the backup has never caught up.",
                () => backup.UnsavedPartitions
            ),
            Gauge(
                "moldau.backup.kafka_led_partitions",
                "{partition}",
                "Partitions that are not saved because a broker of Apache Kafka leads them.",
                () => backup.LedByKafka
            ),
            Gauge(
                "moldau.backup.point_age_seconds",
                "s",
                "Age of the newest consistent restore point. Only on the broker that takes them.",
                () => backup.Points.Report()?.ConsistentAgeMs / 1000.0
            ),
            Gauge(
                "moldau.backup.damaged_objects",
                "{object}",
                "Missing or damaged objects that this broker's last verification has found.",
                () => services.Lost.Faults.Count
            ),
            Gauge("moldau.backup.problem", "1", "Whether this broker finds a critical problem of the backup: 1 or 0.", Problems),
            Counter("moldau.backup.Bytes", "By", "Bytes that this broker has written to the backup.", () => services.WrittenBytes),
            Counter("moldau.backup.Errors", "{error}", "Failures of the backup on this broker. The log has their causes.", () =>
                services.Failures
            ),
        ];

    // The labels are the ids of the doctor's rules.
    private void Problems(MetricSink sink)
    {
        BackupReport report = backup.Report();
        Add("store-lost", report.LostStore is not null);
        Add("backup-failing", report.FailedRounds > 0 && (report.AgeMs is null || report.IsBehind));
        Add("backup-held", report.Held.Count > 0);
        Add("backup-damaged", report.Damaged.Count > 0);

        void Add(string problem, bool isFound) => sink.Add(isFound ? 1 : 0, [new MetricLabel("problem", problem)]);
    }
}
