using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Lists topics by name, in pages.</summary>
internal static class TopicsPage
{
    private const int PageSize = 100,
        RefreshSeconds = 10;

    /// <summary>Writes the page.</summary>
    public static async Task WriteAsync(PageRequest page, Html html)
    {
        var list = new NamedList(page, PageSize);
        ListedTopic[] topics = list.Select(
            (await page.Cluster.Admin.Topics.ListNamesAsync(page.Cluster.Cancellation)).Where(topic =>
                list.ShowsInternal || !InternalNames.HasTopic(topic.Name, topic.IsInternal)
            ),
            static topic => topic.Name
        );
        TopicMetadata[] needed = [.. list.Needed(topics).Select(static topic => topic.Describe())];
        HashSet<int> silent = [];
        Task<Dictionary<string, TopicPolicy>> reading = TopicPolicy.ReadAsync(page.Cluster, [.. needed.Select(static topic => topic.Name)]);
        Dictionary<string, long> sizes = await ShownSizes.ReadAsync(page.Cluster, needed, silent);
        Dictionary<string, TopicPolicy> policies = await reading;
        // Sorting a long list reads all of its topics.
        PageFrame.Begin(html, "Topics", "topics", needed.Length > PageSize ? 0 : RefreshSeconds, bar => WriteActions(html, bar));
        html.Write($"<form action=\"topics\">");
        list.WriteField(html, "Name", "orders-*");
        list.WriteInternalField(html);
        html.Write($"<button>Show</button></form>");
        list.Write(
            html,
            TableOf(page, needed, sizes, policies),
            topics.Length,
            "topic",
            "There are no topics that you may see. A producer or 'moldau topic create NAME' creates one."
        );
        if (sizes.Count < needed.Length)
            ShownSizes.WriteWhyUnknown(html, silent);
        if (policies.Count < needed.Length)
            html.Write(
                $"<p class=\"hint\">Cleanup and retention are shown if they arrive in time, and need describe-configs on the topic.</p>"
            );
        if (policies.Values.Any(static policy => policy.LimitsSize))
            html.Write($"<p class=\"hint\">A size under Retention is the limit of each partition.</p>");
        TrafficCharts.WriteWhyNoBytes(html, page.Trends);
        PageFrame.End(html);
    }

    private static void WriteActions(Html html, ActionBar bar) =>
        bar.Form(
            "Create topic",
            "create-topic",
            null,
            () =>
                html.Write(
                    $"""
                    <label class="wide">Name <input name="name" required></label>
                    <label>Partitions <input name="partitions" inputmode="numeric" size="6" placeholder="default"></label>
                    <label>Replication factor <input name="replicas" inputmode="numeric" size="6" placeholder="default"></label>
                    <label class="wide">Configs <input name="settings" placeholder="cleanup.policy=compact, retention.ms=3600000"></label>
                    <button>Create</button>
                    """
                ),
            Emphasis.Primary
        );

    private static Table TableOf(
        PageRequest page,
        TopicMetadata[] topics,
        Dictionary<string, long> sizes,
        Dictionary<string, TopicPolicy> policies
    )
    {
        var table = new Table(
            new("Topic", "name"),
            new("Partitions", "partitions", true),
            new("Replicas", "replicas", true),
            new("Disk usage", "bytes", true),
            new("Records/s", "rate", true),
            new("In/s", "in", true),
            new("Out/s", "out", true),
            new("Retention", "retention", true),
            new("Cleanup", "cleanup"),
            new("Health", "health")
        );
        DateTimeOffset now = page.Cluster.Time.GetUtcNow();
        foreach (TopicMetadata topic in topics)
        {
            TopicPolicy policy = policies.GetValueOrDefault(topic.Name, TopicPolicy.Unknown);
            table.Add(
                Cell.Topic(topic.Name),
                Cell.Count(topic.Partitions.Count),
                Cell.Count(topic.Partitions.Count == 0 ? 0 : topic.Partitions[0].Replicas.Count),
                Cell.Bytes(sizes.TryGetValue(topic.Name, out long bytes) ? bytes : null),
                Cell.Rate(topic.IsInternal ? null : page.Trends.Records.Latest(topic.Name, now)),
                Cell.Bytes((long?)page.Trends.BytesIn.Latest(topic.Name, now)),
                Cell.Bytes((long?)page.Trends.BytesOut.Latest(topic.Name, now)),
                policy.Retention,
                policy.Cleanup,
                new TopicHealth(policy.MinIsr ?? 1, page.SilentBrokers).CellOf(topic)
            );
        }

        return table;
    }
}
