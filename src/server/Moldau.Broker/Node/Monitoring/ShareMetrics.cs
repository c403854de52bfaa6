using Moldau.Broker.Metrics;
using Moldau.Broker.Sharing;
using Moldau.Coordinators.Sharing;
using static Moldau.Broker.Metrics.MetricFamily;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>Measures what share groups do on this node, under the names of Kafka's ShareGroupMetrics and SharePartitionMetrics.</summary>
internal sealed class ShareMetrics(SharePartitionTable partitions, ShareStatistics statistics)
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

    private static readonly ShareLossCause[] Causes =
    [
        ShareLossCause.Deleted,
        ShareLossCause.DeliveryLimit,
        ShareLossCause.DeadLettersUnset,
    ];

    public IEnumerable<MetricFamily> Create() =>
        [
            Counter($"{Group}RecordAcknowledgementsPerSec", "{record}", "Records that members have acknowledged.", sink =>
                sink.AddEach(Types, type => statistics.CountOf(type), "ackType", static type => type.ToString())
            ),
            Summary(
                $"{Group}PartitionLoadTimeMs",
                "ms",
                "Time until the state of a partition was loaded for a group.",
                statistics.LoadTimes.Collect
            ),
            OfDeadLetters("RecordCount", "{record}", "Records that were written to a dead letter topic.", static counts => counts.Records),
            OfDeadLetters(
                "TotalProduceRequestsPerSec",
                "{request}",
                "Writes to a dead letter topic, with those that were repeated.",
                static counts => counts.Requests
            ),
            OfDeadLetters(
                "FailedProduceRequestsPerSec",
                "{request}",
                "Writes to a dead letter topic that have failed, and are tried again.",
                static counts => counts.Failures
            ),
            OfPartition(
                $"{Partition}InFlightMessageCount",
                MetricKind.Gauge,
                "{record}",
                "Records that count towards share.partition.max.record.locks: delivered, and not finished.",
                static share => share.InFlight().Records
            ),
            OfPartition(
                $"{Partition}InFlightBatchCount",
                MetricKind.Gauge,
                "{range}",
                "Ranges of records in the same state, from the start of the group to the last delivered record.",
                static share => share.InFlight().Ranges
            ),
            OfPartition(
                $"{Partition}AcquisitionLockTimeoutPerSec",
                MetricKind.Counter,
                "{record}",
                "Records that a member has not acknowledged in time.",
                static share => share.ExpiredLocks
            ),
            OfPartition(
                "moldau.share.waiting_records",
                MetricKind.Gauge,
                "{record}",
                "Records that wait for the end of their back-off before they are delivered again.",
                static share => share.WaitingRecords
            ),
            OfPartition(
                "moldau.share.waiting_dead_letters",
                MetricKind.Gauge,
                "{record}",
                "Records that are not in the dead letter topic yet, and hold back the start of the group.",
                static share => share.WaitingDeadLetters
            ),
            Counter(
                "moldau.share.lost_records",
                "{record}",
                "Records that a share group has lost to retention, or has given up without a dead letter.",
                AddLosses
            ),
        ];

    private void AddLosses(MetricSink sink)
    {
        foreach ((string group, ShareGroupCounts counts) in statistics.Report(partitions.ServedGroups()))
        {
            foreach (ShareLossCause cause in Causes)
                sink.Add(counts.LostTo(cause), [new("group", group), new("cause", LabelOf(cause))]);
        }
    }

    private static string LabelOf(ShareLossCause cause) =>
        cause switch
        {
            ShareLossCause.Deleted => "deleted",
            ShareLossCause.DeliveryLimit => "delivery_limit",
            _ => "dead_letters_unset",
        };

    private MetricFamily OfDeadLetters(string name, string unit, string help, Func<DeadLetterCounts, long> value) =>
        Counter($"{Group}DeadLetterQueue{name}", unit, help, sink =>
            sink.AddEach(
                statistics.Report(partitions.ServedGroups()),
                each => each.Value.DeadLetters is { } counts ? value(counts) : null,
                "group",
                static each => each.Key
            )
        );

    private MetricFamily OfPartition(string name, MetricKind kind, string unit, string help, Func<HostedSharePartition, long> value) =>
        new(name, kind, unit, help, sink =>
        {
            foreach (HostedSharePartition share in partitions.All)
                sink.Add(value(share), [new("group", share.Key.GroupId), .. MetricLabel.Of(share.Log.Name)]);
        });
}
