using System.Globalization;
using Moldau.Client.Consuming;
using Moldau.Http;
using Moldau.Operations;
using Moldau.Operations.DeadLetters;
using Moldau.Operations.Formats;
using Moldau.Operations.Records;
using Moldau.Operations.Registries;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Web.Markup;
using Moldau.Web.Records;
using Moldau.Web.Schemas;

namespace Moldau.Web.Pages;

/// <summary>Shows a record with its headers, and sends its key, its value or a header as a file.</summary>
internal static class RecordPage
{
    /// <summary>Writes the page.</summary>
    public static async Task WriteAsync(PageRequest page, Html html)
    {
        (ConsumedRecord record, string? transaction) = await FindAsync(page, page.Cluster);
        TopicPartition partition = record.Partition;
        string topic = Uri.EscapeDataString(partition.Topic),
            file = $"value?topic={topic}&partition={partition.Partition}&offset={record.Offset}";
        RecordDeserializer deserializer = await RecordDeserializer.OfAsync(page, partition.Topic);
        deserializer.OnFetched();
        var letter = new DeadLetter(record);
        RedriveState state = await RedriveState.FindAsync(page.Cluster, letter);
        PageFrame.Begin(html, $"Record {record.Offset} of {partition}", "records", actions: bar =>
            RecordCopyForm.Write(bar, letter, state)
        );
        if (transaction is not null)
            html.Write(
                $"<p class=\"warning\"><span class=\"mark {transaction}\">{transaction} transaction</span> "
                    + $"{RecordTable.MeaningOf(transaction)}</p>"
            );
        html.Write(
            $"""
            <dl><dt>Topic</dt><dd><a href="records?topic={topic}">{partition.Topic}</a></dd><dt>Partition</dt><dd>{partition.Partition}</dd>
            <dt>Offset</dt><dd>{record.Offset}</dd><dt>Time (UTC)</dt><dd>{Numbers.Time(record.TimestampMs)}</dd></dl>
            """
        );
        DeadLetterNotice.Write(html, letter, state);
        WriteChoice(html, page);
        // The list of records shows this element when a line expands.
        html.Write($"<div class=\"parts\"><h2>Key</h2>");
        await WriteAsync(html, page.Schemas, deserializer, record, isKey: true);
        if (record.Key.Length > 0)
            html.Write($"<p><a href=\"{file}&amp;part=key\">Download key</a></p>");
        html.Write($"<h2>Value</h2>");
        await WriteAsync(html, page.Schemas, deserializer, record, isKey: false);
        if (record.Value.Length > 0)
            html.Write($"<p><a href=\"{file}\">Download value</a></p>");
        WriteHeaders(html, record, file);
        html.Write($"</div>");
        PageFrame.End(html);
    }

    /// <summary>Writes the choice of deserializers again, if it is why the page has failed.</summary>
    public static void WriteRefusedForm(Html html, PageRequest page)
    {
        if (html.Mistake?.Field is RecordDeserializer.KeyField or RecordDeserializer.ValueField)
            WriteChoice(html, page);
    }

    /// <summary>Sends a part of a record as a file. A browser saves it, and never shows it as a page of this server.</summary>
    public static async Task SendPartAsync(PageRequest page, HttpReply reply)
    {
        (ConsumedRecord record, _) = await FindAsync(page, page.PatientCluster);
        (NullableBytes data, string suffix) = PartOf(page, record);
        await reply.SendAsync(
            200,
            "application/octet-stream",
            data.Memory,
            // The name of a topic has only letters, digits, dots, underscores and hyphens.
            $"Content-Disposition: attachment; filename=\"{record.Partition}-{record.Offset}{suffix}\"",
            "X-Content-Type-Options: nosniff"
        );
    }

    // A header is selected by its index: names may repeat, and are not safe in the name of a file.
    private static (NullableBytes Data, string Suffix) PartOf(PageRequest page, ConsumedRecord record)
    {
        switch (page["part"])
        {
            case "" or "value":
                return (record.Value, "");
            case "key":
                return (record.Key, "-key");
            case "header":
                int index = page.Number("index") ?? 0;
                if (index >= record.Headers.Count)
                    throw new PageException(404, $"The record has no header with the index {index}.");
                return (record.Headers.ToArray()[index].Value, $"-header-{index}");
            default:
                throw new PageException(400, $"part has to be key, value or header, not '{page["part"]}'.");
        }
    }

    private static void WriteHeaders(Html html, ConsumedRecord record, string file)
    {
        html.Write($"<h2>Headers</h2>");
        if (record.Headers.Count == 0)
        {
            html.Write($"<p class=\"empty\">It has none.</p>");
            return;
        }

        html.Write($"<dl>");
        int index = 0;
        foreach (RecordHeader header in record.Headers)
        {
            RecordText text = RecordText.Of(header.Value, RecordText.ShownBytes);
            html.Write($"<dt>{header.KeyText}</dt><dd>{text.Text}{text.Rest}");
            if (!text.IsWhole)
                html.Write($"<p><a href=\"{file}&amp;part=header&amp;index={index}\">Download header</a></p>");
            html.Write($"</dd>");
            index++;
        }

        html.Write($"</dl>");
    }

    private static void WriteChoice(Html html, PageRequest page)
    {
        html.Write(
            $"""
            <form action="record"><input type="hidden" name="topic" value="{page["topic"]}">
            <input type="hidden" name="partition" value="{page["partition"]}">
            <input type="hidden" name="offset" value="{page["offset"]}">
            """
        );
        RecordDeserializer.WriteFields(html, page);
        html.Write($"<button>Show</button></form>");
    }

    private static async Task WriteAsync(
        Html html,
        ConsoleSchemas schemas,
        RecordDeserializer deserializer,
        ConsumedRecord record,
        bool isKey
    )
    {
        NullableBytes data = isKey ? record.Key : record.Value;
        DecodedPart decoded = await deserializer.DecodeAsync(PrintedRecord.Of(record), isKey, RecordDeserializer.ShownBytesMax);
        bool isChosen = deserializer.IsChosen(isKey);
        if (decoded.Problem is not null)
            html.Write(
                $"<p class=\"bad\">{(isChosen ? "It is not decoded, because" : "It looks like data with a schema, but")} "
                    + $"{decoded.Problem}</p>"
            );
        if (decoded.Schema is not { } schema)
        {
            Write(html, RecordText.Indent(decoded.Text) with { Bytes = data.Length });
            return;
        }

        RecordText text = RecordText.Indent(decoded.Text);
        html.Write($"<p class=\"hint\">{SubjectVersion.NameOf(schema.Schema.Type)}, {ByteSize.Text(data.Length)}, ");
        // A header has the global id instead.
        if (schema.Id < 0)
            html.Write($"schema {schema.Schema.Name}");
        else
        {
            string subject = $"{record.Partition.Topic}-{(isKey ? "key" : "value")}",
                name = await schemas.DescribeAsync(schema.Id, subject);
            html.Write($"<a href=\"schema?id={schema.Id}&amp;subject={subject}\">{name}</a>");
        }

        html.Write($"</p>");
        WriteBlock(html, text);
        html.Write($"<details><summary>Raw bytes</summary>");
        // With the id in a header the bytes can be JSON, which is shown as it is.
        RecordText bytes = RecordText.Of(data, RecordText.ShownBytes);
        Write(html, bytes.IsJson ? bytes with { Kind = "text" } : bytes);
        html.Write($"</details>");
    }

    private static void Write(Html html, RecordText text)
    {
        if (text.Kind is "null" or "empty")
        {
            html.Write($"<p class=\"empty\">{text.Kind}</p>");
            return;
        }

        html.Write($"<p class=\"hint\">{text.Kind}, {ByteSize.Text(text.Bytes)}</p>");
        WriteBlock(html, text);
    }

    private static void WriteBlock(Html html, RecordText text)
    {
        if (text is { IsJson: true, IsWhole: true })
        {
            JsonMarkup.WriteFoldable(html, text.Text);
            return;
        }

        html.Write($"<pre tabindex=\"0\">");
        if (text.IsJson)
            JsonMarkup.Write(html, text.Text);
        else
            html.Write($"{text.Text}");
        html.Write($"{text.Rest}</pre>");
    }

    /// <summary>Reads the record that a request names, with the state of its transaction.</summary>
    /// <param name="page">The request.</param>
    /// <param name="reader">The access with which the record is fetched.</param>
    public static async Task<(ConsumedRecord Record, string? Transaction)> FindAsync(PageRequest page, IClusterAccess reader)
    {
        var partition = new TopicPartition(page.Required("topic"), page.Number("partition") ?? 0);
        if (!long.TryParse(page.Required("offset"), NumberStyles.None, CultureInfo.InvariantCulture, out long offset))
            throw new PageException(400, $"offset has to be a number, not '{page["offset"]}'.");
        return await RecordScan.FindAsync(
            new ScanOptions(page.Cluster, new RecordDeserializer(page.Schemas)) { Reader = reader },
            partition,
            offset
        ) ?? throw new PageException(404, $"{partition} has no record at offset {offset}. It may have been deleted.");
    }
}
