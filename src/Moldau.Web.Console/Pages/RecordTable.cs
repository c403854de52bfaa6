using Moldau.Operations.Formats;
using Moldau.Web.Markup;
using Moldau.Web.Records;

namespace Moldau.Web.Pages;

/// <summary>Writes records as rows of a table.</summary>
internal static class RecordTable
{
    /// <summary>Writes the table.</summary>
    /// <param name="html">The page.</param>
    /// <param name="records">The records.</param>
    /// <param name="gap">A last row that says what is left out; null for none.</param>
    public static void Write(Html html, IReadOnlyList<FoundRecord> records, string? gap = null)
    {
        html.Write(
            $"""
            <div class="scroll" tabindex="0"><table class="records"><thead><tr><th scope="col">Time (UTC)</th>
            <th scope="col" class="number">Partition</th><th scope="col" class="number">Offset</th>
            <th scope="col">Key</th><th scope="col">Value</th><th scope="col">Headers</th></tr></thead><tbody>
            """
        );
        foreach (FoundRecord record in records)
            WriteRow(html, record);
        if (gap is not null)
            html.Write($"<tr class=\"gap\"><td colspan=\"6\">{gap}</td></tr>");
        html.Write($"</tbody></table></div>");
    }

    /// <summary>Writes that a chosen deserializer could not read some records, if so.</summary>
    public static void WriteFailure(Html html, RecordDeserializer deserializer)
    {
        if (deserializer.Failure is { } failure)
            html.Write($"<p class=\"warning\">{failure} Such data is shown and searched as it is.</p>");
    }

    /// <summary>Returns what the state of a transaction means for its records.</summary>
    public static string MeaningOf(string state) =>
        state switch
        {
            TransactionLookup.Open => "Its transaction is open: it may still be aborted, and consumers with read_committed wait for it.",
            TransactionLookup.Aborted => "Its transaction was aborted: consumers with read_committed never get it.",
            _ => "It is unknown how its transaction has ended: an earlier one is still open, and the marker is far away.",
        };

    private static void WriteRow(Html html, FoundRecord record)
    {
        string address =
            $"record?topic={Uri.EscapeDataString(record.Partition.Topic)}&partition={record.Partition.Partition}&offset={record.Offset}"
            + RecordDeserializer.ChoicesIn(html.Query);
        html.Write($"<tr><td class=\"time\"><a href=\"{address}\">{Numbers.Time(record.TimestampMs)}</a>");
        if (record.Transaction is { } state)
            html.Write($"<span class=\"mark {state}\">{state} transaction</span>");
        html.Write($"</td><td class=\"number\">{record.Partition.Partition}</td><td class=\"number\">{record.Offset}</td>");
        WriteCell(html, "key", record.Key, "no key");
        WriteCell(html, "value", record.Value, record.Key.IsNull ? "no value" : "no value (tombstone)");
        html.Write($"<td class=\"headers\">");
        foreach ((RecordText name, RecordText value) in record.Headers)
        {
            html.Write($"<div><span class=\"j-name\">{name.Text}{(name.IsWhole ? "" : "…")}:</span> ");
            if (value.IsNull)
                html.Write($"<i class=\"empty\">no value</i></div>");
            else
                html.Write($"{value.Text}{value.Rest}</div>");
        }

        if (record.FurtherHeaders > 0)
            html.Write($"<i class=\"empty\">and {record.FurtherHeaders} more</i>");
        html.Write($"</td></tr>");
    }

    private static void WriteCell(Html html, string column, RecordText text, string missing)
    {
        html.Write($"<td class=\"{column}\">");
        if (text.IsNull)
            html.Write($"<i class=\"empty\">{missing}</i>");
        else if (text.IsJson)
            JsonMarkup.Write(html, text.Text);
        else
            html.Write($"{text.Text}");
        html.Write($"{text.Rest}</td>");
    }
}
