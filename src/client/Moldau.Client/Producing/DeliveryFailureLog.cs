using Moldau.Client.Clusters;

namespace Moldau.Client.Producing;

/// <summary>
/// Logs records that were not delivered: the first failure at once, then a total every 30 s, because an outage can fail thousands of
/// records per second. Thread-safe.
/// </summary>
internal sealed class DeliveryFailureLog(Cluster cluster)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    private readonly Lock gate = new();
    private long? reportedAt;
    private long count;
    private string last = "";
    private KafkaException? lastReason;

    public void Add(string place, int records, KafkaException reason)
    {
        lock (gate)
        {
            count += records;
            (last, lastReason) = (place, reason);
            if (reportedAt is { } at && cluster.Scheduler.Time.GetElapsedTime(at) < Interval)
                return;
            reportedAt = cluster.Scheduler.Time.GetTimestamp();
        }

        Flush();
    }

    /// <summary>Logs the failures since the last message.</summary>
    public void Flush()
    {
        (long records, string partition, string reason) report;
        lock (gate)
        {
            if (count == 0)
                return;
            report = (count, last, lastReason!.Message);
            (count, lastReason) = (0, null);
        }

        cluster.Logger.RecordsNotDelivered(report.records, report.partition, report.reason);
    }
}
