using Moldau.Client.Admin;
using Moldau.Operations.Formats;
using Moldau.Operations.Groups;
using Moldau.Protocol;
using Moldau.Web.Actions;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Shows where a group would read after a change, and asks whether to make it.</summary>
internal static class OffsetsPage
{
    /// <summary>Writes the page.</summary>
    public static async Task WriteAsync(PageRequest page, Html html)
    {
        string group = page.Required("id"),
            topic = page["topic"];
        OffsetArgument position = OffsetArgument.Parse("To", page.Required("to"), page.Cluster.Time);
        GroupPositions positions = await GroupPositions.OpenAsync(page.Cluster, group);
        Dictionary<TopicPartition, long> before = (await (topic.Length == 0 ? positions.ReadAsync() : positions.ReadVisibleAsync()))
            .Where(each => topic.Length == 0 || each.Partition.Topic == topic)
            .ToDictionary(static each => each.Partition, static each => each.Offset);
        if (before.Count == 0)
            throw new PageException(404, $"Group '{group}' has no offsets{(topic.Length == 0 ? "" : $" for topic '{topic}'")}.");
        List<CommittedOffset> found = await LogOffsets.OfAsync(page.Cluster, "To", before.Keys, position);
        CommittedOffset[] after = [.. found.OrderBy(static each => each.Partition, TopicOrder.Partitions)];
        var listing = new Listing(
            new("Topic", "topic"),
            new("Partition", "partition", true),
            new("Current offset", "before", true),
            new("New offset", "after", true)
        );
        foreach (CommittedOffset each in after)
            listing.Add(
                each.Partition.Topic,
                each.Partition.Partition,
                before[each.Partition] >= 0 ? before[each.Partition] : null,
                each.Offset
            );
        PageFrame.Begin(html, $"Reset the offsets of group {group}?", "groups");
        HtmlTable.Write(html, listing, "");
        html.BeginForm("move-group");
        html.Write(
            $"""
            <input type="hidden" name="id" value="{group}"><input type="hidden" name="offsets" value="{GroupActions.Text(after)}">
            <button class="primary">Confirm reset</button> <a class="button" href="group?id={Uri.EscapeDataString(group)}">Cancel</a></form>
            """
        );
        PageFrame.End(html);
    }
}
