using Moldau.Client.Admin;
using Moldau.Insight;
using Moldau.Operations.Insight;

namespace Moldau.Operations.Integrity;

/// <summary>Represents the damage and the scrubbing of brokers, as far as they have reported them.</summary>
/// <param name="Reports">The reports, by node.</param>
/// <param name="Silent">The brokers without one, by node.</param>
internal sealed record ClusterIntegrity(IReadOnlyDictionary<int, IntegrityReport> Reports, IReadOnlyList<SilentNode> Silent)
{
    /// <summary>Gets all damage, by node.</summary>
    public IEnumerable<BrokerDamage> Damage =>
        Reports.OrderBy(static each => each.Key).SelectMany(static each => BrokerDamage.Of(each.Key, each.Value));

    /// <summary>Returns the part of reports that is about damage. A broker whose report lacks it is of an earlier release.</summary>
    public static ClusterIntegrity Of(ClusterInsight insight)
    {
        IEnumerable<SilentNode> earlier =
            from report in insight.Reports
            where report.Integrity is null
            select new SilentNode(report.Node, SilenceCause.Unsupported);
        return new ClusterIntegrity(
            insight
                .Reports.Where(static report => report.Integrity is not null)
                .DistinctBy(static report => report.Node)
                .ToDictionary(static report => report.Node, static report => report.Integrity!),
            [.. insight.Silent.Concat(earlier).OrderBy(static each => each.Node)]
        );
    }

    /// <summary>Asks some brokers at the same time. One that the cluster does not list as running counts as down.</summary>
    /// <param name="access">The cluster.</param>
    /// <param name="cluster">Its brokers.</param>
    /// <param name="brokers">The ids of those to ask.</param>
    /// <param name="order">What they are to do before they report; null for nothing.</param>
    /// <param name="deadline">How long to wait for them.</param>
    public static async Task<ClusterIntegrity> AskAsync(
        IClusterAccess access,
        ClusterDescription cluster,
        IReadOnlyCollection<int> brokers,
        IntegrityOrder? order,
        TimeSpan deadline
    )
    {
        var running = new ClusterDescription(cluster.ClusterId, -1, [.. cluster.Brokers.Where(each => brokers.Contains(each.Id))]);
        ClusterInsight insight = await InsightReader.ReadAsync(access, running, InsightParts.Integrity, deadline, order);
        int[] strangers = [.. running.Brokers.Select(static each => each.Id).Except(insight.Reports.Select(static each => each.Node))];
        IEnumerable<SilentNode> missing = brokers
            .Except(insight.Reports.Select(static each => each.Node))
            .Except(insight.Silent.Select(static each => each.Node))
            .Select(id => new SilentNode(id, SilenceCause.NoAnswer, strangers.Contains(id) ? "another broker answers for it" : "down"));
        return Of(new ClusterInsight(insight.Reports, [.. insight.Silent, .. missing]));
    }

    /// <summary>Returns why a broker has given no report, as a phrase that begins with the broker.</summary>
    /// <param name="broker">The broker.</param>
    /// <param name="permission">The operation on the cluster that the request needed.</param>
    public static string Explain(SilentNode broker, string permission) =>
        broker.Cause switch
        {
            SilenceCause.Unsupported =>
                $"broker {broker.Node} neither scrubs nor repairs its logs: Apache Kafka and earlier releases of Moldau cannot",
            SilenceCause.Forbidden => $"broker {broker.Node} refuses: this needs the permission {permission} on the cluster",
            _ => $"broker {broker.Node} cannot be asked: {broker.Detail}",
        };
}
