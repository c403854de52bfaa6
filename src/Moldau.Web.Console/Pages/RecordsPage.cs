using System.Globalization;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations;
using Moldau.Operations.Formats;
using Moldau.Protocol;
using Moldau.Security;
using Moldau.Web.Markup;
using Moldau.Web.Records;

namespace Moldau.Web.Pages;

/// <summary>Lists the records of a topic, newest first, and searches them.</summary>
internal static class RecordsPage
{
    private const int Shown = 50,
        FirstSpan = 1000,
        LargestSpan = 50_000;

    private static readonly TimeSpan LongestSearch = TimeSpan.FromSeconds(60);

    /// <summary>Writes the page.</summary>
    public static async Task WriteAsync(PageRequest page, Html html, PageStream stream)
    {
        string name = page["topic"];
        TopicMetadata? topic = name.Length == 0 ? null : await FindAsync(page.Cluster, name);
        await using RecordScan? scan = topic is null ? null : await BeginAsync(page, topic);
        PageFrame.Begin(html, topic is null ? "Records" : $"Records of {name}", "records");
        WriteForm(html, page);
        if (scan is null)
            await html.TryAsync(() => TopicChoice.WriteAsync(page, html));
        else
            await TryWriteRecordsAsync(page, html, stream, scan);
        PageFrame.End(html);
        await stream.EndAsync();
    }

    /// <summary>Finds the topic of a request.</summary>
    public static async Task<TopicMetadata> FindAsync(IClusterAccess cluster, string name)
    {
        TopicMetadata topic = (await cluster.Admin.Topics.DescribeAsync([name], cluster.Cancellation))[0];
        if (topic.Error is ErrorCode.UnknownTopicOrPartition or ErrorCode.InvalidTopicException)
            throw new PageException(404, $"There is no topic '{name}'.");
        int status = AccessErrors.IsRefusal(topic.Error) ? 403 : 503;
        return topic.Error == ErrorCode.None
            ? topic
            : throw new PageException(status, $"Topic '{name}': {AccessErrors.Explain(topic.Error, ApiKey.Metadata)}.");
    }

    /// <summary>Begins to read the records that a request selects.</summary>
    public static async Task<RecordScan> BeginAsync(PageRequest page, TopicMetadata topic)
    {
        int? number = page.Number("partition");
        Dictionary<int, long?>? positions = PositionsOf(page);
        // Partitions that the positions do not name were read to their end.
        Dictionary<TopicPartition, ErrorCode> errors = topic
            .Partitions.Where(each => (number is null || each.Number == number) && positions?.ContainsKey(each.Number) != false)
            .ToDictionary(
                each => new TopicPartition(topic.Name, each.Number),
                static each => each.LeaderId >= 0 ? ErrorCode.None : ErrorCode.LeaderNotAvailable
            );
        if (errors.Count == 0)
            throw new PageException(404, number is null ? "The topic has no such partition." : $"The topic has no partition {number}.");
        bool isBackwards = page["order"] != "oldest";
        OffsetArgument? from = page["from"] is { Length: > 0 } text ? OffsetArgument.Parse("Start at", text, page.Cluster.Time) : null;
        Dictionary<TopicPartition, long> found = [];
        if (from?.Spec is { } spec)
        {
            TopicPartition[] asked = [.. Answering().Where(each => positions?[each.Partition] is null)];
            AdminClient admin = page.Cluster.Admin;
            foreach (ListedOffset listed in await admin.Partitions.ListOffsetsAsync(asked, spec, cancellation: page.Cluster.Cancellation))
            {
                errors[listed.Partition] = listed.Error;
                if (listed.Offset >= 0)
                    found[listed.Partition] = listed.Offset;
            }
        }

        RecordScan scan = await RecordScan.BeginAsync(page.Cluster, Answering(), isBackwards, (partition, range) =>
            positions?[partition.Partition]
            ?? (from is null ? (isBackwards ? range.End : range.First) : from.Value.Offset ?? found.GetValueOrDefault(partition, range.End))
        );
        foreach ((TopicPartition partition, ErrorCode error) in errors.Where(static each => each.Value != ErrorCode.None))
            scan.LeaveOut(partition, error);
        return scan;

        TopicPartition[] Answering() => [.. errors.Where(static each => each.Value == ErrorCode.None).Select(static each => each.Key)];
    }

    // The page may be half sent when a broker fails: the reader keeps what was found, and learns the reason.
    private static async Task TryWriteRecordsAsync(PageRequest page, Html html, PageStream stream, RecordScan scan)
    {
        try
        {
            await WriteRecordsAsync(page, html, stream, scan);
        }
        catch (KafkaException e)
        {
            html.Write($"<p class=\"bad\">The rest cannot be read: {e.Message}</p>");
        }
    }

    private static async Task WriteRecordsAsync(PageRequest page, Html html, PageStream stream, RecordScan scan)
    {
        var filter = new ContentFilter(page["q"], page["key"]);
        long all = scan.Left,
            begun = page.Cluster.Time.GetTimestamp();
        int count = 0,
            named = WriteUnread(html, scan, 0);
        for (
            long span = filter.TakesAll ? Shown : FirstSpan;
            count < Shown && scan.CanContinue && page.Cluster.Time.GetElapsedTime(begun) < LongestSearch;
            span = Math.Min(span * 2, LargestSpan)
        )
        {
            IReadOnlyList<FoundRecord> found = await scan.NextAsync(span, filter, Shown - count);
            count += found.Count;
            named = WriteUnread(html, scan, named);
            if (found.Count > 0)
                WriteTable(html, found);
            if (!filter.TakesAll)
            {
                html.Write($"<p class=\"progress\">Searched {Numbers.Of(all - scan.Left)} of {Numbers.Of(all)} offsets.</p>");
                await stream.FlushAsync();
            }
        }

        if (count == 0 && named > 0)
            html.Write($"<p class=\"empty\">No record was found in what could be read.</p>");
        else if (all == 0 && page["from"].Length > 0 && page["order"] != "oldest")
            html.Write($"<p class=\"empty\">There are no records before this start. The order 'oldest first' shows those from it on.</p>");
        else if (count == 0)
            html.Write($"<p class=\"empty\">{(all == 0 ? "There are no records here." : "No record was found.")}</p>");
        if (scan.Positions.Any())
            html.Write(
                $"<p><a href=\"{NextAddress(page, scan)}\">{(page["order"] == "oldest" ? "Newer records" : "Older records")}</a></p>"
            );
        if (count > 0)
            html.Write($"<p><a href=\"{SelectionAddress("export", page)}\">Save all of them as a file</a></p>");
    }

    // Names the unread partitions after those that the page has named already. Returns the number of all.
    private static int WriteUnread(Html html, RecordScan scan, int named)
    {
        IReadOnlyList<int> unread = scan.Unread;
        if (unread.Count > named)
        {
            string silent = RecordScan.Describe([.. unread.Skip(named)]);
            html.Write($"<p class=\"bad\" role=\"alert\">{silent}: records are missing here. The link to further ones tries again.</p>");
        }

        return unread.Count;
    }

    private static void WriteTable(Html html, IReadOnlyList<FoundRecord> records)
    {
        html.Write(
            $"""
            <div class="scroll" tabindex="0"><table class="records"><thead><tr><th scope="col">Time (UTC)</th>
            <th scope="col" class="number">Partition</th><th scope="col" class="number">Offset</th>
            <th scope="col">Key</th><th scope="col">Value</th></tr></thead><tbody>
            """
        );
        foreach (FoundRecord record in records)
        {
            string address =
                $"record?topic={Uri.EscapeDataString(record.Partition.Topic)}&partition={record.Partition.Partition}&offset={record.Offset}";
            html.Write(
                $"""
                <tr><td><a href="{address}">{Numbers.Time(record.TimestampMs)}</a></td><td class="number">{record.Partition.Partition}</td>
                <td class="number">{record.Offset}</td>
                """
            );
            WriteCell(html, "key", record.Key, "no key");
            WriteCell(html, "value", record.Value, record.Key.IsNull ? "no value" : "no value (tombstone)");
            html.Write($"</tr>");
        }

        html.Write($"</tbody></table></div>");
    }

    private static void WriteCell(Html html, string column, RecordText text, string missing)
    {
        if (text.IsNull)
            html.Write($"<td class=\"{column}\"><i class=\"empty\">{missing}</i></td>");
        else
            html.Write($"<td class=\"{column}\">{text.Text}{text.Rest}</td>");
    }

    private static void WriteForm(Html html, PageRequest page) =>
        html.Write(
            $"""
            <form action="records"><label>Topic <input name="topic" required value="{page["topic"]}"></label>
            <label>Contains <input name="q" value="{page["q"]}" placeholder="in key, value or headers"></label>
            <label>Key is <input name="key" value="{page["key"]}"></label>
            <label>Partition <input name="partition" value="{page["partition"]}" size="4" inputmode="numeric"></label>
            <label>Start at <input name="from" value="{page["from"]}" placeholder="offset, -1h30m or a time"></label>
            <label>Order <select name="order"><option value="">newest first</option>
            <option value="oldest"{new Flag("selected", page["order"] == "oldest")}>oldest first</option></select></label>
            <button>Show</button></form>
            """
        );

    private static string NextAddress(PageRequest page, RecordScan scan)
    {
        // A partition that has not answered stays where it was. Without an offset it begins where the search does.
        Dictionary<int, long?>? before = PositionsOf(page);
        string at = string.Join('.', scan.Positions.Select(each => $"{each.Partition}-{each.Offset ?? before?[each.Partition]}"));
        return $"{SelectionAddress("records", page)}&at={at}";
    }

    private static string SelectionAddress(string path, PageRequest page)
    {
        string[] kept = ["topic", "q", "key", "partition", "from", "order"];
        return $"{path}?{string.Join('&', kept.Where(name => page[name].Length > 0).Select(name => $"{name}={Uri.EscapeDataString(page[name])}"))}";
    }

    // Null on the first page.
    private static Dictionary<int, long?>? PositionsOf(PageRequest page)
    {
        if (page["at"] is not { Length: > 0 } text)
            return null;
        Dictionary<int, long?> positions = [];
        foreach (string each in text.Split('.'))
        {
            long offset = 0;
            if (
                each.Split('-') is not [string number, string position]
                || !int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
                || (position.Length > 0 && !long.TryParse(position, NumberStyles.None, CultureInfo.InvariantCulture, out offset))
            )
                throw new PageException(400, "The address of this page is damaged. Begin again with the form.");
            positions[partition] = position.Length > 0 ? offset : null;
        }

        return positions;
    }
}
