using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Lists topics by name, in pages.</summary>
internal static class TopicsPage
{
    private const int PageSize = 100;

    /// <summary>Writes the page.</summary>
    public static async Task WriteAsync(PageRequest page, Html html)
    {
        var list = new NamedList(page, PageSize);
        bool showsInternal = page["internal"].Length > 0;
        ListedTopic[] topics = list.Select(
            (await page.Cluster.Admin.Topics.ListNamesAsync(page.Cluster.Cancellation)).Where(topic => showsInternal || !topic.IsInternal),
            static topic => topic.Name
        );
        TopicMetadata[] needed = [.. list.Needed(topics).Select(static topic => topic.Describe())];
        HashSet<int> silent = [];
        Dictionary<string, long> sizes = await ShownSizes.ReadAsync(page.Cluster, needed, silent);
        PageFrame.Begin(html, "Topics", "topics");
        html.Write($"<form action=\"topics\">");
        list.WriteField(html, "Name", "orders-*");
        html.Write(
            $"""
            <label>Internal <select name="internal"><option value="">hidden</option>
            <option value="1"{new Flag("selected", showsInternal)}>shown</option></select></label><button>Show</button></form>
            """
        );
        list.Write(
            html,
            TableOf(page, needed, sizes),
            topics.Length,
            "topic",
            "There are no topics. A producer or 'moldau topic create NAME' creates one."
        );
        if (sizes.Count < needed.Length)
            ShownSizes.WriteWhyUnknown(html, silent);
        WriteForm(html);
        PageFrame.End(html);
    }

    private static void WriteForm(Html html)
    {
        html.Write($"<details><summary>Create a topic</summary>");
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
    }

    private static Table TableOf(PageRequest page, TopicMetadata[] topics, Dictionary<string, long> sizes)
    {
        var table = new Table(
            new("Topic", "name"),
            new("Partitions", "partitions", true),
            new("Replicas", "replicas", true),
            new("On the disks", "bytes", true),
            new("Records/s", "rate", true),
            new("Health", "health")
        );
        var health = new TopicHealth(minIsr: 1, page.SilentBrokers);
        foreach (TopicMetadata topic in topics)
        {
            table.Add(
                Cell.Topic(topic.Name),
                Cell.Count(topic.Partitions.Count),
                Cell.Count(topic.Partitions.Count == 0 ? 0 : topic.Partitions[0].Replicas.Count),
                Cell.Bytes(sizes.TryGetValue(topic.Name, out long bytes) ? bytes : null),
                Cell.Rate(topic.IsInternal ? null : page.Trends.RateOf(topic.Name)),
                health.CellOf(topic)
            );
        }

        return table;
    }
}
