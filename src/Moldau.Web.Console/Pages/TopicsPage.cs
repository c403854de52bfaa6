using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations.Formats;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Lists topics by name, in pages.</summary>
internal static class TopicsPage
{
    private const int PageSize = 100;

    /// <summary>Writes the page.</summary>
    public static async Task WriteAsync(PageRequest page, Html html)
    {
        string wanted = page["q"];
        bool showsInternal = page["internal"].Length > 0;
        int number = Math.Max(1, page.Number("page") ?? 1);
        ListedTopic[] topics =
        [
            .. Selected(await page.Cluster.Admin.Topics.ListNamesAsync(page.Cluster.Cancellation), wanted)
                .Where(topic => showsInternal || !topic.IsInternal),
        ];
        PageFrame.Begin(html, "Topics", "topics");
        html.Write(
            $"""
            <form action="topics"><label>Name <input name="q" value="{wanted}" placeholder="part of a name, or orders-*"></label>
            <label>Internal <select name="internal"><option value="">hidden</option><option value="1"{new Flag(
                "selected",
                showsInternal
            )}>shown</option></select></label>
            <button>Show</button></form>
            """
        );
        await WriteTableAsync(
            page,
            html,
            [.. topics.Skip((number - 1) * PageSize).Take(PageSize).Select(static topic => topic.Describe())],
            wanted.Length > 0 ? "There are no such topics." : "There are no topics. A producer or 'moldau topic create NAME' creates one."
        );
        string others = $"q={Uri.EscapeDataString(wanted)}&internal={(showsInternal ? "1" : "")}";
        html.Write($"<p class=\"hint\">{Numbers.Of(topics.Length, "topic")}");
        if (number > 1)
            html.Write($" · <a href=\"topics?{others}&page={number - 1}\">previous page</a>");
        if (number * PageSize < topics.Length)
            html.Write($" · <a href=\"topics?{others}&page={number + 1}\">next page</a>");
        html.Write($"</p><details><summary>Create a topic</summary>");
        html.BeginForm("create-topic");
        html.Write(
            $"""
            <label>Name <input name="name" required></label>
            <label>Partitions <input name="partitions" inputmode="numeric" size="6" placeholder="default"></label>
            <label>Replicas <input name="replicas" inputmode="numeric" size="6" placeholder="default"></label>
            <label>Settings <input name="settings" size="40" placeholder="cleanup.policy=compact, retention.ms=3600000"></label>
            <button>Create</button></form></details>
            """
        );
        PageFrame.End(html);
    }

    private static async Task WriteTableAsync(PageRequest page, Html html, TopicMetadata[] topics, string empty)
    {
        Dictionary<string, long> sizes = await ShownSizes.ReadAsync(page.Cluster, topics);
        var listing = new Listing(
            new("Topic", "name"),
            new("Partitions", "partitions", true),
            new("Replicas", "replicas", true),
            new("On the disks", "bytes", true)
        );
        foreach (TopicMetadata topic in topics)
        {
            listing.Add(
                topic.Name,
                topic.Partitions.Count,
                topic.Partitions.Count == 0 ? 0 : topic.Partitions[0].Replicas.Count,
                sizes.TryGetValue(topic.Name, out long bytes) ? bytes : null
            );
        }

        HtmlTable.Write(html, listing, empty, static name => $"topic?name={Uri.EscapeDataString(name)}");
        if (sizes.Count < topics.Length)
            html.Write($"<p class=\"hint\">{ShownSizes.WhyUnknown}</p>");
    }

    private static IEnumerable<ListedTopic> Selected(ListedTopic[] topics, string wanted) =>
        wanted.Length == 0 ? topics
        : NamePatterns.IsPattern(wanted) ? NamePatterns.Filter(topics, static topic => topic.Name, [wanted])
        : topics.Where(topic => topic.Name.Contains(wanted, StringComparison.OrdinalIgnoreCase));
}
