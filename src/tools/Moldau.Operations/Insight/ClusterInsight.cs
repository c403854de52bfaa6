using Moldau.Insight;
using Moldau.Protocol;

namespace Moldau.Operations.Insight;

/// <summary>Specifies why a broker has given no report.</summary>
internal enum SilenceCause
{
    /// <summary>The broker is down, cannot be reached, or was too slow.</summary>
    NoAnswer,

    /// <summary>The broker is one of Apache Kafka, or of an earlier release.</summary>
    Unsupported,

    /// <summary>The user lacks Describe on the cluster.</summary>
    Forbidden,
}

/// <summary>Represents a broker that has given no report.</summary>
/// <param name="Node">Its id.</param>
/// <param name="Cause">The cause.</param>
/// <param name="Detail">What went wrong, as a phrase; empty unless the cause is <see cref="SilenceCause.NoAnswer"/>.</param>
internal sealed record SilentNode(int Node, SilenceCause Cause, string Detail = "");

/// <summary>Represents the events, clients and traffic of a cluster, as far as its brokers have told them.</summary>
/// <param name="Reports">The answers, by node.</param>
/// <param name="Silent">The brokers without an answer, by node.</param>
internal sealed record ClusterInsight(IReadOnlyList<NodeReport> Reports, IReadOnlyList<SilentNode> Silent)
{
    /// <summary>The gap of a user who may not ask.</summary>
    public const string Forbidden = "Events, clients and traffic need the permission Describe on the cluster.";

    /// <summary>Gets whether any broker has answered.</summary>
    public bool IsAvailable => Reports.Count > 0;

    /// <summary>Gets the latest time of the reports, with which to compare the times in them; 0 without a report.</summary>
    public long NowMs => Reports.Select(static report => report.NowMs).DefaultIfEmpty().Max();

    /// <summary>
    /// Gets the events of all brokers, by their last occurrence, the oldest first. What all brokers record is taken from the one that has
    /// seen it most often.
    /// </summary>
    public IReadOnlyList<ClusterEvent> Events =>
        field ??= [
            .. Reports
                .SelectMany(static report => report.Events)
                .GroupBy(static each => EventCatalog.IsSeenByAllBrokers(each) ? (each.Kind, each.Subject) : default)
                .SelectMany(
                    static IEnumerable<ClusterEvent> (same) =>
                        same.Key == default
                            ? same
                            : same.GroupBy(static each => each.Node).MaxBy(static seen => seen.Sum(static each => each.Count))!
                )
                .OrderBy(static each => each.LastMs),
        ];

    /// <summary>Gets <see cref="Events"/> by the name of their kind.</summary>
    public ILookup<string, ClusterEvent> EventsByKind => field ??= Events.ToLookup(static each => each.Kind);

    /// <summary>
    /// Gets the clients, summed over the brokers, by user, client id and address. Includes nodes (<see cref="ClientActivity.IsNode"/>) and
    /// clients that have left.
    /// </summary>
    public IReadOnlyList<ClientActivity> Clients => field ??= ActivitySums.OfClients(Reports.SelectMany(static report => report.Clients));

    /// <summary>Gets the partitions with traffic, summed over the brokers, by topic and number.</summary>
    public IReadOnlyList<PartitionActivity> Partitions =>
        field ??= ActivitySums.OfPartitions(Reports.SelectMany(static report => report.Partitions));

    /// <summary>Gets the tiered partitions as their leaders report them. While a leadership moves, two brokers may report one.</summary>
    public IReadOnlyDictionary<TopicPartition, TieredLog> TieredLogs =>
        field ??= Reports
            .SelectMany(static report => report.Tier?.Logs ?? [])
            .DistinctBy(static log => (log.Topic, log.Partition))
            .ToDictionary(static log => new TopicPartition(log.Topic, log.Partition));

    /// <summary>Gets a sentence for each kind of gap in the data; none if it is complete.</summary>
    public IReadOnlyList<string> Gaps =>
        [
            .. Silent.GroupBy(static node => (node.Cause, node.Detail)).Select(static same => Explain([.. same])),
            .. Omitted("clients", Reports.Sum(static report => report.OmittedClients)),
            .. Omitted("partitions", Reports.Sum(static report => report.OmittedPartitions)),
            .. Omitted("tiered partitions", Reports.Sum(static report => report.Tier?.OmittedLogs ?? 0)),
        ];

    private static string[] Omitted(string what, int count) => count == 0 ? [] : [$"The {count} least busy {what} are left out."];

    private static string Explain(SilentNode[] nodes)
    {
        bool isOne = nodes.Length == 1;
        string brokers = $"{(isOne ? "Broker" : "Brokers")} {string.Join(", ", nodes.Select(static node => node.Node))}";
        return nodes[0].Cause switch
        {
            SilenceCause.Unsupported =>
                $"{brokers} {(isOne ? "does" : "do")} not report events, clients or traffic: Apache Kafka and earlier releases of Moldau have no API for that.",
            SilenceCause.Forbidden => Forbidden,
            _ => $"{brokers} {(isOne ? "is" : "are")} left out: {nodes[0].Detail}.",
        };
    }
}
