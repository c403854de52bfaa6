using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Insight;
using Moldau.Operations;
using Moldau.Operations.Clusters;
using Moldau.Operations.Formats;
using Moldau.Operations.Insight;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>
/// Shows what a topic, a broker or the cluster has in the object store, and what waits for it. Nothing here asks the store.
/// </summary>
internal static class TierFigures
{
    /// <summary>Reads the reports of brokers, as far as they arrive without delaying the page.</summary>
    public static Task<ClusterInsight> ReadAsync(IClusterAccess cluster, IEnumerable<BrokerEndpoint> brokers) =>
        InsightReader.ReadAsync(cluster, new ClusterDescription("", -1, [.. brokers]), InsightParts.Tier, ShownSizes.LongestWait);

    /// <summary>Reads the tier of a topic; null if it has none, or its settings are unknown.</summary>
    public static async Task<TopicTier?> ReadAsync(IClusterAccess cluster, TopicMetadata topic, Task<IReadOnlyList<ConfigEntry>?> settings)
    {
        if (!TopicTier.IsEnabled(await settings ?? []))
            return null;
        IEnumerable<BrokerEndpoint?> leaders = topic
            .Partitions.Select(static each => each.LeaderId)
            .Distinct()
            .Select(cluster.Client.Snapshot.Broker);
        return await TopicTier.ReadAsync(cluster, topic, ReadAsync(cluster, leaders.OfType<BrokerEndpoint>()), ShownSizes.LongestWait);
    }

    /// <summary>Writes the section of a topic.</summary>
    public static void Write(Html html, TopicTier? tier)
    {
        if (tier is null)
            return;
        Write(html, tier.Store is null ? [] : [tier.Store], tier.Gaps.Count == 0 ? tier.Logs : null);
        HtmlTable.Write(html, tier.Partitions, "The topic has no partitions.");
        html.WriteGaps(tier.Gaps);
    }

    /// <summary>Writes the section of one or all brokers, for the partitions that they lead; nothing if they have no store.</summary>
    public static void Write(Html html, ClusterInsight insight)
    {
        string[] stores = [.. insight.Reports.Select(static report => report.Tier?.Store).OfType<string>().Distinct()];
        if (stores.Length == 0)
            return;
        Write(html, stores, [.. insight.TieredLogs.Values]);
        html.Write(
            $"<p class=\"hint\">Tiered partitions: {Numbers.Of(insight.TieredLogs.Count)}. Remote read cache: "
                + $"{ByteSize.Text(insight.Reports.Sum(static report => report.Tier?.CacheBytes ?? 0))}.</p>"
        );
        html.WriteGaps(insight.Gaps);
    }

    // Without the logs of all partitions, sums would mislead.
    private static void Write(Html html, string[] stores, IReadOnlyList<TieredLog>? logs)
    {
        html.Write($"<h2>Tiered storage</h2>");
        if (stores.Length > 0)
            html.Write($"<dl><dt>Object store</dt><dd>{string.Join(", ", stores)}</dd></dl>");
        if (logs is null)
            return;
        long? remote = logs.Aggregate((long?)0, static (sum, log) => sum + log.RemoteBytes),
            dueSeconds = logs.Max(static log => log.DueSeconds);
        Figure.Write(
            html,
            new Figure("In object storage", Cell.Bytes(remote)),
            new("Local disk usage", Cell.Bytes(logs.Sum(static log => log.LocalBytes)), "of the leaders"),
            new(
                "Backlog",
                Cell.Bytes(logs.Sum(static log => log.BacklogBytes)),
                dueSeconds is null ? "nothing is due" : $"due for {Numbers.Duration(dueSeconds)}"
            )
        );
        if (logs.FirstOrDefault(static log => log.Failure is not null) is { } failing)
            html.Write($"<p class=\"bad\" role=\"alert\">Copies fail: {failing.Failure}</p>");
    }
}
