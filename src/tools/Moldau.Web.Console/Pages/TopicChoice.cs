using Moldau.Operations.Formats;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Lists topics whose records can be shown.</summary>
internal static class TopicChoice
{
    private const int Shown = 100;

    /// <summary>Writes the list.</summary>
    public static async Task WriteAsync(PageRequest page, Html html)
    {
        string[] topics =
        [
            .. (await page.Cluster.Admin.Topics.ListNamesAsync(page.Cluster.Cancellation))
                .Where(static topic => !InternalNames.HasTopic(topic.Name, topic.IsInternal))
                .Select(static topic => topic.Name),
        ];
        html.Write($"<h2>Select a topic</h2><ul class=\"choices\">");
        foreach (string topic in topics.Take(Shown))
            html.Write($"<li><a href=\"records?topic={Uri.EscapeDataString(topic)}\">{topic}</a></li>");
        html.Write($"</ul>");
        if (topics.Length == 0)
            html.Write($"<p class=\"empty\">There are no topics.</p>");
        if (topics.Length > Shown)
            html.Write($"<p class=\"hint\"><a href=\"topics\">The list of topics</a> has all {Numbers.Of(topics.Length)}.</p>");
    }
}
