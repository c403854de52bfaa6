using Moldau.Broker.Metrics;
using static Moldau.Broker.Metrics.MetricFamily;

namespace Moldau.Broker.Node.Monitoring.Lag;

/// <summary>
/// Exports the lag of groups, under the names of the widely used kafka-lag-exporter, and the numbers of groups by protocol and state, as Kafka's
/// GroupMetadataManager and group coordinator.
/// </summary>
internal sealed class LagMetrics(GroupLagCalculator lags)
{
    /// <summary>
    /// Maximum number of series with the lag of a group in a partition. Beyond it, only the sums and maxima of groups are exported.
    /// </summary>
    private const int GroupPartitionSeries = 50_000;

    private const string Prefix = "kafka.consumergroup.group_",
        Manager = "kafka.coordinator.group.GroupMetadataManager.",
        Coordinator = "kafka.server.group-coordinator-metrics.";
    private static readonly string[] States = ["PreparingRebalance", "CompletingRebalance", "Stable", "Dead", "Empty"];

    private static readonly (string Type, string[] States)[] Types =
    [
        ("classic", States),
        ("consumer", ["Empty", "Assigning", "Reconciling", "Stable", "Dead"]),
        ("share", ["Empty", "Stable", "Dead"]),
        ("streams", ["Empty", "NotReady", "Assigning", "Reconciling", "Stable", "Dead"]),
    ];

    private readonly ScrapeCache<(LabelSet Labels, PartitionLag Lag)[]> partitions = new(() =>
        lags.Latest.Sum(static group => group.Partitions.Count) > GroupPartitionSeries
            ? []
            : [.. lags.Latest.SelectMany(static group => group.Partitions, static (group, lag) => (LabelsOf(group, lag), lag))]
    );

    public IEnumerable<MetricFamily> Create() =>
        [
            OfPartition("offset", "{record}", "Committed offset of a group.", static lag => lag.Offset),
            OfPartition("lag", "{record}", "Records that a group has not read.", static lag => lag.Records),
            OfPartition("lag_seconds", "s", "Age of the first record that a group has not read; 0 if it has read all.", static lag =>
                lag.Seconds
            ),
            OfGroup("max_lag", "{record}", "Largest lag of a group in a partition.", static group =>
                Largest(group, static lag => lag.Records)
            ),
            OfGroup("max_lag_seconds", "s", "Age of the oldest record that a group has not read.", static group =>
                Largest(group, static lag => lag.Seconds)
            ),
            OfGroup("sum_lag", "{record}", "Records that a group has not read in all partitions.", static group => group.Total?.Records),
            OfGroup(
                "records_without_commit",
                "{record}",
                "Records in assigned partitions without a committed offset. The lag does not count them, and may be higher by as many.",
                static group => group.Total?.Uncommitted
            ),
            OfGroup(
                "offsets_beyond_end",
                "{partition}",
                "Partitions without a lag, because the committed offset lies beyond their end.",
                static group => group.Partitions.Count(static lag => lag.Records is null)
            ),
            Gauge($"{Manager}NumGroups", "{group}", "Groups that this node coordinates.", () => lags.Latest.Count),
            .. States.Select(state =>
                Gauge($"{Manager}NumGroups{state}", "{group}", $"Groups of this node in the state {state}.", () =>
                    lags.Latest.Count(group => group.State == state)
                )
            ),
            Gauge($"{Manager}NumOffsets", "{offset}", "Committed offsets that this node keeps.", () =>
                lags.Latest.Sum(static group => group.Partitions.Count)
            ),
            Gauge($"{Coordinator}group-count", "{group}", "Groups of this node by protocol.", sink =>
                sink.AddEach(Types, each => lags.Latest.Count(group => group.Type == each.Type), "protocol", static each => each.Type)
            ),
            .. Types.Select(type => OfType(type.Type, type.States)),
        ];

    private MetricFamily OfType(string type, string[] states) =>
        Gauge($"{Coordinator}{type}-group-count", "{group}", $"Groups of this node with the {type} protocol, by state.", sink =>
            sink.AddEach(
                states,
                state => lags.Latest.Count(group => group.Type == type && group.State == state),
                "state",
                static state => state
            )
        );

    // A group whose lag is unknown has no series, because one with 0 would say that it has read everything.
    private static double? Largest(GroupLag group, Func<PartitionLag, double?> value) =>
        group.Total?.Records is not { } records ? null
        : records == 0 ? 0
        : group.Partitions.Max(value);

    private static LabelSet LabelsOf(GroupLag group, PartitionLag lag) =>
        new([new MetricLabel("group", group.Group), .. MetricLabel.Of(lag.Partition)]);

    private MetricFamily OfPartition(string name, string unit, string help, Func<PartitionLag, double?> value) =>
        Gauge(Prefix + name, unit, help, sink => sink.AddEach(partitions.For(sink), each => value(each.Lag), static each => each.Labels));

    private MetricFamily OfGroup(string name, string unit, string help, Func<GroupLag, double?> value) =>
        Gauge(Prefix + name, unit, help, sink =>
            sink.AddEach(lags.Latest.Where(static each => each.Total is not null), value, "group", static each => each.Group)
        );
}
