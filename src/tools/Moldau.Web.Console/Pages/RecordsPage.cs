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
        TopicMetadata? topic = name.Length == 0 ? null : await RecordSelection.FindTopicAsync(page.Cluster, name, "topic");
        await using RecordScan? scan = topic is null ? null : await selection.BeginAsync(topic, await selection.OptionsAsync(topic));
        PageFrame.Begin(
            html,
            topic is null ? "Records" : $"Records of {name}",
            "records",
            actions: topic is null ? null : bar => WriteActions(bar, selection, topic)
        );
        WriteForm(html, page);
        selection.WriteUnderstood(html);
        if (scan is null)
            await html.TryAsync(() => TopicChoice.WriteAsync(page, html));
        else
            await WriteResultAsync(page, html, stream, selection, scan);
        PageFrame.End(html);
        await stream.EndAsync();
    }

    private static void WriteActions(ActionBar bar, RecordSelection selection, TopicMetadata topic)
    {
        bar.Link("Live tail", selection.AddressOf("tail"));
        bar.Link("Topic details", Cell.Topic(topic.Name).Link!);
    }

    // The page may be half sent when a broker fails: the reader keeps what was found, and learns the reason.
    private static async Task WriteResultAsync(PageRequest page, Html html, PageStream stream, RecordSelection selection, RecordScan scan)
    {
        long offsets = scan.Left;
        html.Write($"<section class=\"hits\">");
        (int count, KafkaException? failure) = await WriteRecordsAsync(html, stream, selection, scan);
        // The style shows this above the records, which have been sent before it was known.
        html.Write($"<div class=\"summary\">");
        if (stream.HasBegun)
            html.MarkTop();
        if (failure is not null)
            html.Write($"<p class=\"bad\" role=\"alert\">The rest cannot be read: {ErrorWords.In(failure.Message)}</p>");
        if (scan.Unread.Count > 0)
            html.Write(
                $"<p class=\"bad\" role=\"alert\">{scan.DescribeUnread()}: records are missing here. The link to further ones tries again.</p>"
            );
        selection.WriteHints(html);
        if (failure is null && count + scan.Waiting == 0)
            html.Write($"<p class=\"empty\">{WhyNone(page, scan, offsets)}</p>");
        if (offsets > 0)
            html.Write($"<p class=\"count\">{CountOf(selection, scan, count, offsets)}</p>");
        html.Write($"</div></section>");
        if (failure is null)
            WriteLinks(html, page, selection, scan, count);
    }

    // Returns the number of records, and what has ended the search early.
    private static async Task<(int, KafkaException?)> WriteRecordsAsync(
        Html html,
        PageStream stream,
        RecordSelection selection,
        RecordScan scan
    )
    {
        long offsets = scan.Left;
        int count = 0;
        KafkaException? failure = null;
        try
        {
            await foreach (IReadOnlyList<FoundRecord> found in scan.SearchAsync(selection.Filter, Shown, LongestSearch))
            {
                if (count == 0 && found.Count > 0)
                {
                    RecordTable.WriteSuggestions(html, found, selection.Columns);
                    RecordTable.Begin(html, selection.Columns);
                }

                count += found.Count;
                RecordTable.WriteRows(html, found, selection.Columns);
                if (selection.Filter.TakesAll)
                    continue;
                if (count > 0)
                    RecordTable.WriteProgress(html, ProgressOf(scan, offsets), selection.Columns);
                else
                    html.Write($"<p class=\"progress\">{ProgressOf(scan, offsets)}</p>");
                await stream.FlushAsync();
            }
        }
        catch (KafkaException e)
        {
            failure = e;
        }

        if (count > 0)
            RecordTable.End(html);
        return (count, failure);
    }

    private static string ProgressOf(RecordScan scan, long offsets) =>
        $"Searched {Numbers.Of(offsets - scan.Left)} of {Numbers.Of(offsets, "offset")}.";

    private static string CountOf(RecordSelection selection, RecordScan scan, int count, long offsets)
    {
        string found = Numbers.Of(count, selection.Filter.TakesAll ? "record" : "hit");
        if (selection.Filter.TakesAll)
            return scan.Left > 0 ? $"{found} of up to {Numbers.Of(offsets)}." : $"{found}.";
        if (!scan.Positions.Any())
            return $"{found}. {ProgressOf(scan, offsets)}";
        string further = scan.Waiting > 0 ? $"at least {Numbers.Of(scan.Waiting)} more will follow" : "more may follow";
        return $"{found} on this page, and {further}. {ProgressOf(scan, offsets)}";
    }

    private static string WhyNone(PageRequest page, RecordScan scan, long offsets)
    {
        if (scan.Unread.Count > 0)
            return "No record was found in what could be read.";
        if (offsets > 0)
            return scan.Left > 0 ? "No record was found so far." : "No record was found.";
        return page["from"].Length > 0 && page["order"] != "oldest"
            ? "There are no records before this start. The order 'oldest first' shows those from it on."
            : "There are no records here.";
    }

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

    /// <summary>Writes the form of the search.</summary>
    public static void WriteForm(Html html, PageRequest page)
    {
        html.Write($"<form action=\"records\" class=\"search\">");
        RecordSelection.WriteFields(html, page);
        RecordSelection.WriteField(html, page, "from", "Start at", "-1h, time or offset");
        html.Write(
            $"""
            <label>Order <select name="order"><option value="">newest first</option>
            <option value="oldest"{new Flag("selected", page["order"] == "oldest")}>oldest first</option></select></label>
            <button class="primary">Show</button></form>
            """
        );
    }
}
