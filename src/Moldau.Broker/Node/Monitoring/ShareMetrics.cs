using System.Globalization;
using Moldau.Broker.Metrics;
using Moldau.Broker.Sharing;
using Moldau.Coordinators.Sharing;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>Measures what share groups do on this node, under the names of Kafka's ShareGroupMetrics and SharePartitionMetrics.</summary>
internal sealed class ShareMetrics(SharePartitionTable partitions, ShareStatistics statistics, ShareLossLog losses)
{
    private const string Group = "kafka.server.ShareGroupMetrics.",
        Partition = "kafka.server.SharePartitionMetrics.";

    private static readonly AcknowledgeType[] Types =
    [
        AcknowledgeType.Accept,
        AcknowledgeType.Release,
        AcknowledgeType.Reject,
        AcknowledgeType.Renew,
    ];

    /// <summary>Returns the metrics.</summary>
    public IEnumerable<MetricFamily> Create()
    {
        yield return new MetricFamily(
            $"{Group}RecordAcknowledgementsPerSec",
            MetricKind.Counter,
            "{record}",
            "Records that members have acknowledged.",
            sink =>
            {
                foreach (AcknowledgeType type in Types)
                    sink.Add(statistics.CountOf(type), "ackType", type.ToString());
            }
        );
        yield return new MetricFamily(
            $"{Group}PartitionLoadTimeMs",
            MetricKind.Summary,
            "ms",
            "Time until the state of a partition was loaded for a group.",
            sink => sink.Add(statistics.LoadTimes.Read(), RecentDurations.PerMillisecond)
        );
        yield return OfDeadLetters("RecordCount", "{record}", "Records that were written to a dead letter topic.", static counts =>
            counts.Records
        );
        yield return OfDeadLetters(
            "TotalProduceRequestsPerSec",
            "{request}",
            "Writes to a dead letter topic, with those that were repeated.",
            static counts => counts.Requests
        );
        yield return OfDeadLetters(
            "FailedProduceRequestsPerSec",
            "{request}",
            "Writes to a dead letter topic that have failed, and are tried again.",
            static counts => counts.Failures
        );
        yield return OfPartition(
            $"{Partition}InFlightMessageCount",
            MetricKind.Gauge,
            "{record}",
            "Records from the first one that the group has not processed to the last one that was delivered.",
            static share => share.InFlight().Records
        );
        yield return OfPartition(
            $"{Partition}InFlightBatchCount",
            MetricKind.Gauge,
            "{range}",
            "Ranges of such records that are in the same state.",
            static share => share.InFlight().Ranges
        );
        yield return OfPartition(
            $"{Partition}AcquisitionLockTimeoutPerSec",
            MetricKind.Counter,
            "{record}",
            "Records that a member has not acknowledged in time.",
            static share => share.ExpiredLocks
        );
        yield return OfPartition(
            "moldau.share.waiting_dead_letters",
            MetricKind.Gauge,
            "{record}",
            "Records that are not in the dead letter topic yet, and hold back the start of the group.",
            static share => share.WaitingDeadLetters
        );
        yield return new MetricFamily(
            "moldau.share.lost_records",
            MetricKind.Counter,
            "{record}",
            "Records that a share group has lost to retention, or has given up without a dead letter.",
            sink =>
            {
                foreach ((string group, ShareLossCause cause, long records) in losses.Counts)
                    sink.Add(records, [new MetricLabel("group", group), new MetricLabel("cause", LabelOf(cause))]);
            }
        );
    }

    private static string LabelOf(ShareLossCause cause) =>
        cause switch
        {
            ShareLossCause.Deleted => "deleted",
            ShareLossCause.DeliveryLimit => "delivery_limit",
            _ => "dead_letters_unset",
        };

    private MetricFamily OfDeadLetters(string name, string unit, string help, Func<DeadLetterCounts, long> value) =>
        new($"{Group}DeadLetterQueue{name}", MetricKind.Counter, unit, help, sink =>
        {
            foreach ((string group, DeadLetterCounts counts) in statistics.DeadLetters)
                sink.Add(value(counts), "group", group);
        });

    private MetricFamily OfPartition(string name, MetricKind kind, string unit, string help, Func<HostedSharePartition, long> value) =>
        new(name, kind, unit, help, sink =>
        {
            foreach (HostedSharePartition share in partitions.All)
                sink.Add(
                    value(share),
                    [
                        new MetricLabel("group", share.Key.GroupId),
                        new MetricLabel("topic", share.Log.Name.Topic),
                        new MetricLabel("partition", share.Key.Partition.ToString(CultureInfo.InvariantCulture)),
                    ]
                );
        });
}
