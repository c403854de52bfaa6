using Moldau.Client;
using Moldau.Client.Clusters;
using Moldau.Operations.Formats;
using Moldau.Web.Markup;
using Moldau.Web.Records;

namespace Moldau.Web.Pages;

/// <summary>Lists the records of a topic, newest first, and searches them.</summary>
internal static class RecordsPage
{
    private const int Shown = 50;

    private static readonly TimeSpan LongestSearch = TimeSpan.FromSeconds(60);

    /// <summary>Writes the page.</summary>
    public static async Task WriteAsync(PageRequest page, Html html, PageStream stream)
    {
        string name = page["topic"];
        var selection = new RecordSelection(page);
        TopicMetadata? topic = name.Length == 0 ? null : await RecordSelection.FindTopicAsync(page.Cluster, name);
        await using RecordScan? scan = topic is null ? null : await selection.BeginAsync(topic, await selection.OptionsAsync(topic));
        PageFrame.Begin(
            html,
            topic is null ? "Records" : $"Records of {name}",
            "records",
            actions: topic is null ? null : bar => WriteActions(bar, selection, topic)
        );
        WriteForm(html, page, selection);
        if (scan is null)
            await html.TryAsync(() => TopicChoice.WriteAsync(page, html));
        else
            await TryWriteRecordsAsync(page, html, stream, selection, scan);
        PageFrame.End(html);
        await stream.EndAsync();
    }

    private static void WriteActions(ActionBar bar, RecordSelection selection, TopicMetadata topic)
    {
        bar.Link("Live tail", selection.AddressOf("tail"));
        bar.Link("Topic details", Cell.Topic(topic.Name).Link!);
    }

    // The page may be half sent when a broker fails: the reader keeps what was found, and learns the reason.
    private static async Task TryWriteRecordsAsync(
        PageRequest page,
        Html html,
        PageStream stream,
        RecordSelection selection,
        RecordScan scan
    )
    {
        try
        {
            long all = scan.Left;
            int count = await WriteRecordsAsync(html, stream, selection, scan);
            if (count == 0)
                html.Write($"<p class=\"empty\">{WhyNone(page, scan, all)}</p>");
            WriteLinks(html, page, selection, scan, count);
        }
        catch (KafkaException e)
        {
            html.Write($"<p class=\"bad\">The rest cannot be read: {e.Message}</p>");
        }
    }

    // Returns the number of records.
    private static async Task<int> WriteRecordsAsync(Html html, PageStream stream, RecordSelection selection, RecordScan scan)
    {
        long all = scan.Left;
        int count = 0,
            named = WriteUnread(html, scan, 0);
        await foreach (IReadOnlyList<FoundRecord> found in scan.SearchAsync(selection.Filter, Shown, LongestSearch))
        {
            named = WriteUnread(html, scan, named);
            if (count == 0)
                RecordTable.WriteSuggestions(html, found, selection.Columns);
            count += found.Count;
            if (found.Count > 0)
                RecordTable.Write(html, found, selection.Columns);
            if (!selection.Filter.TakesAll)
            {
                html.Write($"<p class=\"progress\">Searched {Numbers.Of(all - scan.Left)} of {Numbers.Of(all, "offset")}.</p>");
                await stream.FlushAsync();
            }
        }

        return count;
    }

    private static string WhyNone(PageRequest page, RecordScan scan, long offsets) =>
        scan.Unread.Count > 0 ? "No record was found in what could be read."
        : offsets > 0 ? "No record was found."
        : page["from"].Length > 0 && page["order"] != "oldest"
            ? "There are no records before this start. The order 'oldest first' shows those from it on."
        : "There are no records here.";

    private static void WriteLinks(Html html, PageRequest page, RecordSelection selection, RecordScan scan, int count)
    {
        html.WriteAtTop(() => RecordTable.WriteFailure(html, scan.Deserializer));
        if (scan.Hidden.Count > 0)
        {
            html.WriteAtTop(() =>
            {
                html.Write($"<p class=\"warning\">Records of {string.Join(" and ", scan.Hidden)} transactions are hidden. ");
                RecordSelection.WriteLinkToUncommitted(html);
                html.Write($"</p>");
            });
        }

        html.Write($"<p class=\"more\">");
        if (scan.Positions.Any())
        {
            // A partition that has not answered stays where it was. Without an offset it begins where the search does.
            string at = RecordSelection.FieldOf(
                    scan.Positions.Select(each => (each.Partition, each.Offset ?? selection.Positions?[each.Partition]))
                ),
                text = page["order"] == "oldest" ? "Newer records" : "Older records";
            html.Write($"<a href=\"{selection.AddressOf("records", "from", "order")}&amp;{at}\">{text}</a>");
        }

        if (count > 0)
            html.Write($"<a href=\"{selection.AddressOf("export", "from", "order")}\">Download all</a>");
        html.Write($"</p>");
    }

    // Names the unread partitions after those that the page has named already. Returns the number of all.
    private static int WriteUnread(Html html, RecordScan scan, int named)
    {
        IReadOnlyList<int> unread = scan.Unread;
        if (unread.Count > named)
        {
            string silent = scan.DescribeUnread(named);
            html.Write($"<p class=\"bad\" role=\"alert\">{silent}: records are missing here. The link to further ones tries again.</p>");
        }

        return unread.Count;
    }

    private static void WriteForm(Html html, PageRequest page, RecordSelection selection)
    {
        html.Write($"<form action=\"records\" class=\"search\">");
        selection.WriteFields(html);
        html.Write(
            $"""
            <label>Start at <input name="from" value="{page["from"]}" placeholder="offset, time or -1h"></label>
            <label>Order <select name="order"><option value="">newest first</option>
            <option value="oldest"{new Flag("selected", page["order"] == "oldest")}>oldest first</option></select></label>
            <button class="primary">Show</button></form>
            """
        );
    }
}
