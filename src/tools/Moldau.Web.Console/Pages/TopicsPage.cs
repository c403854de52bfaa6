using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations.Formats;
using Moldau.Web.Actions;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Lists topics by name, in pages.</summary>
internal static class TopicsPage
{
    private const int PageSize = 100,
        RefreshSeconds = 10,
        SortedRefreshSeconds = 60;

    /// <summary>Writes the page.</summary>
    public static async Task WriteAsync(PageRequest page, Html html)
    {
        var list = new NamedList(page, PageSize);
        ListedTopic[] listed =
        [
            .. (await page.Cluster.Admin.Topics.ListNamesAsync(page.Cluster.Cancellation)).Where(topic =>
                list.ShowsInternal || !InternalNames.HasTopic(topic.Name, topic.IsInternal)
            ),
        ];
        (ListedTopic[] topics, int unsearched) = await SearchAsync(page, list, listed);
        TopicMetadata[] needed = [.. list.Needed(topics).Select(static topic => topic.Describe())];
        HashSet<int> silent = [];
        Task<Dictionary<string, TopicPolicy>> reading = TopicPolicy.ReadAsync(page.Cluster, [.. needed.Select(static topic => topic.Name)]);
        Dictionary<string, long> sizes = await ShownSizes.ReadAsync(page.Cluster, needed, silent);
        Dictionary<string, TopicPolicy> policies = await reading;
        // Sorting a long list reads all of its topics.
        PageFrame.Begin(html, "Topics", "topics", needed.Length > PageSize ? SortedRefreshSeconds : RefreshSeconds, static bar =>
            bar.Open(TopicActions.Create)
        );
        html.Write($"<form action=\"topics\">");
        list.WriteField(html, "Name, owner or description", "orders-*");
        list.WriteInternalField(html);
        html.Write($"<button>Show</button></form>");
        list.Write(
            html,
            TableOf(page, needed, sizes, policies),
            topics.Length,
            "topic",
            "There are no topics that you may see. A producer or 'moldau topic create NAME' creates one."
        );
        if (unsearched > 0)
            html.Write(
                $"<p class=\"hint\">Only the names of {Numbers.Of(unsearched, "topic")} were searched: owner and description need describe-configs, and must arrive in time.</p>"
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

    // Returns also the number of topics whose owner and description are not known. A pattern applies to names only.
    private static async Task<(ListedTopic[] Found, int Unsearched)> SearchAsync(PageRequest page, NamedList list, ListedTopic[] topics)
    {
        ListedTopic[] byName = list.Select(topics, static topic => topic.Name);
        if (list.Wanted.Length == 0 || NamePatterns.IsPattern(list.Wanted))
            return (byName, 0);
        string[] others = [.. topics.Select(static topic => topic.Name).Except(byName.Select(static topic => topic.Name))];
        Dictionary<string, TopicPolicy> labels = await TopicPolicy.ReadAsync(page.Cluster, others);
        string TextOf(ListedTopic topic) =>
            labels.TryGetValue(topic.Name, out TopicPolicy? known) ? $"{known.Owner}\n{known.Description}" : topic.Name;
        return (list.Select(topics, TextOf), others.Length - labels.Count);
    }

    private static Table TableOf(
        PageRequest page,
        TopicMetadata[] topics,
        Dictionary<string, long> sizes,
        Dictionary<string, TopicPolicy> policies
    )
    {
        bool hasOwners = policies.Values.Any(static each => (each.Owner ?? each.Description) is not null);
        Column[] labels = hasOwners ? [new("Owner", "owner"), new("Description", "description")] : [];
        var table = new Table([
            new("Topic", "name"),
            new("Partitions", "partitions", true),
            new("Replicas", "replicas", true),
            new("Disk usage", "bytes", true),
            new("Records/s", "rate", true),
            new("In/s", "in", true),
            new("Out/s", "out", true),
            new("Retention", "retention", true),
            new("Cleanup", "cleanup"),
            new("Health", "health"),
            .. labels,
        ]);
        DateTimeOffset now = page.Cluster.Time.GetUtcNow();
        foreach (TopicMetadata topic in topics)
        {
            TopicPolicy policy = policies.GetValueOrDefault(topic.Name, TopicPolicy.Unknown);
            Cell[] labelCells = hasOwners ? [Cell.Of(policy.Owner), Cell.Of(policy.Description) with { IsLong = true }] : [];
            table.Add([
                Cell.Topic(topic.Name),
                Cell.Count(topic.Partitions.Count),
                Cell.Count(topic.Partitions.Count == 0 ? 0 : topic.Partitions[0].Replicas.Count),
                Cell.Bytes(sizes.TryGetValue(topic.Name, out long bytes) ? bytes : null),
                Cell.Rate(topic.IsInternal ? null : page.Trends.Records.Latest(topic.Name, now)),
                Cell.Bytes((long?)page.Trends.BytesIn.Latest(topic.Name, now)),
                Cell.Bytes((long?)page.Trends.BytesOut.Latest(topic.Name, now)),
                policy.Retention,
                policy.Cleanup,
                new TopicHealth(policy.MinIsr ?? 1, page.SilentBrokers).CellOf(topic),
                .. labelCells,
            ]);
        }

        return table;
    }
}
