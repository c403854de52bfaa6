using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations.Formats;
using Moldau.Protocol;
using Moldau.Web.Markup;
using Moldau.Web.Records;

namespace Moldau.Web.Pages;

/// <summary>
/// Shows the newest records after the positions in its address, and links to the page that follows. The script reads that one every second
/// and adds its rows, so that the server keeps only connections for a tail.
/// </summary>
internal static class TailPage
{
    private const int Shown = 100;

    private const string TopicId = "topic-id";

    private static readonly TimeSpan LongestSearch = TimeSpan.FromSeconds(1);

    /// <summary>Writes the page.</summary>
    public static async Task WriteAsync(PageRequest page, Html html)
    {
        var selection = new RecordSelection(page);
        TopicMetadata topic = await RecordSelection.FindTopicAsync(page.Cluster, page.Required("topic"), "topic");
        // The positions belong to the topic that had the name when they were taken.
        bool isAnother = page[TopicId] is { Length: > 0 } followed && followed != $"{topic.Id}";
        Dictionary<int, long?>? positions = isAnother ? [] : selection.Positions;
        // Behind an open transaction, the tail would pass records that are committed later.
        ScanOptions options = await selection.OptionsAsync(topic);
        options = options with
        {
            IsBackwards = true,
            Connections = page.Tails,
            Ends = options.ShowsUncommitted ? IsolationLevel.ReadUncommitted : IsolationLevel.ReadCommitted,
        };
        Dictionary<TopicPartition, ErrorCode> partitions = selection.PartitionsOf(topic, static _ => true);
        Dictionary<TopicPartition, long> highest = options.ShowsUncommitted ? [] : await HighWatermarksAsync(page, partitions),
            ends = [];
        await using RecordScan scan = await RecordSelection.BeginAsync(options, partitions, (partition, log) =>
            (positions?.GetValueOrDefault(partition.Partition) ?? log.First, ends[partition] = log.End)
        );
        List<FoundRecord> found = [];
        await foreach (IReadOnlyList<FoundRecord> range in scan.SearchAsync(selection.Filter, Shown, LongestSearch))
            found.AddRange(range);
        found.AddRange(scan.TakeWaiting(Shown - found.Count));
        string next =
            $"{selection.AddressOf("tail")}&{TopicId}={Uri.EscapeDataString($"{topic.Id}")}&{NextPositions(positions, scan, partitions.Keys, ends)}";
        PageFrame.Begin(html, $"Live tail of {topic.Name}", "records", actions: bar => WriteActions(html, bar, selection, next));
        WriteForm(html, page);
        selection.WriteUnderstood(html);
        WriteNotices(
            html,
            selection,
            scan,
            [.. ends.Where(end => highest.GetValueOrDefault(end.Key) > end.Value).Select(static end => end.Key.Partition)]
        );
        RecordTable.WriteSuggestions(html, found, selection.Columns);
        RecordTable.Begin(html, selection.Columns);
        RecordTable.WriteRows(html, found, selection.Columns);
        if (positions is not null && scan.Readable > 0)
            RecordTable.WriteGap(html, $"Up to {Numbers.Of(scan.Readable, "record")} came too fast to be shown.", selection.Columns);
        if (isAnother)
            RecordTable.WriteGap(html, "The topic was deleted and created again.", selection.Columns);
        RecordTable.End(html);
        PageFrame.End(html);
    }

    /// <summary>Writes the form that selects the records.</summary>
    public static void WriteForm(Html html, PageRequest page)
    {
        html.Write($"<form action=\"tail\" class=\"search\">");
        RecordSelection.WriteFields(html, page);
        html.Write($"<button class=\"primary\">Follow</button></form>");
    }

    // Before the last stable offsets, so that records which arrive in between do not look like an open transaction.
    private static async Task<Dictionary<TopicPartition, long>> HighWatermarksAsync(
        PageRequest page,
        Dictionary<TopicPartition, ErrorCode> partitions
    )
    {
        IEnumerable<TopicPartition> led = partitions.Where(static each => each.Value == ErrorCode.None).Select(static each => each.Key);
        return (
            await page.Cluster.Admin.Partitions.ListOffsetsAsync(led, OffsetSpec.Latest, cancellation: page.Cluster.Cancellation)
        ).ToDictionary(static end => end.Partition, static end => end.Offset);
    }

    // A partition that has not answered stays where it was.
    private static string NextPositions(
        Dictionary<int, long?>? earlier,
        RecordScan scan,
        IEnumerable<TopicPartition> partitions,
        Dictionary<TopicPartition, long> ends
    )
    {
        HashSet<int> unread = [.. scan.Unread];
        IEnumerable<(int, long?)> positions = partitions.Select(each =>
            (each.Partition, unread.Contains(each.Partition) ? earlier?.GetValueOrDefault(each.Partition) : ends[each])
        );
        return RecordSelection.FieldOf(positions);
    }

    private static void WriteActions(Html html, ActionBar bar, RecordSelection selection, string next)
    {
        html.Write($"<button id=\"pause\" hidden>Pause</button><a class=\"button\" id=\"next\" href=\"{next}\">Newer records</a>");
        bar.Link("Search older records", selection.AddressOf("records"));
    }

    private static void WriteNotices(Html html, RecordSelection selection, RecordScan scan, int[] waiting)
    {
        html.Write($"<div id=\"notices\">");
        if (scan.Unread.Count > 0)
            html.Write($"<p class=\"bad\" role=\"alert\">{scan.DescribeUnread()}: records are missing here until that changes.</p>");
        RecordTable.WriteFailure(html, scan.Deserializer);
        html.Write($"<div class=\"hints\">");
        selection.WriteHints(html);
        html.Write($"</div>");
        if (waiting.Length > 0)
        {
            html.Write(
                $"<p class=\"warning\">Records of {(waiting.Length == 1 ? "partition" : "partitions")} "
                    + $"{string.Join(", ", waiting.Order())} wait for an <a href=\"transactions\">open transaction</a>. "
            );
            RecordSelection.WriteLinkToUncommitted(html);
            html.Write($"</p>");
        }

        html.Write($"</div>");
    }
}
