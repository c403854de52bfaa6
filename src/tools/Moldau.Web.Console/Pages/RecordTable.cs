using Moldau.Operations.Formats;
using Moldau.Web.Markup;
using Moldau.Web.Records;

namespace Moldau.Web.Pages;

/// <summary>
/// Writes records as a table with one line for each. A line expands: the script then adds the whole record from its page, and without the
/// script the line wraps.
/// </summary>
internal static class RecordTable
{
    private const int FixedColumns = 6;

    /// <summary>Begins the table.</summary>
    /// <param name="html">The page.</param>
    /// <param name="columns">The JSON fields that have columns.</param>
    public static void Begin(Html html, IReadOnlyList<FieldColumn> columns)
    {
        html.Write(
            $"""
            <div class="scroll" tabindex="0"><table class="records"><thead><tr><th scope="col" class="time">Time (UTC)</th>
            <th scope="col" class="number partition">Partition</th><th scope="col" class="number offset">Offset</th>
            <th scope="col" class="key">Key</th>
            """
        );
        foreach (FieldColumn column in columns)
            html.Write(
                $"""
                <th scope="col" class="field" title="{column.Name}"><a href="{AddressWith(
                    html,
                    columns.Except([column]).Select(static each => each.Name)
                )}"
                aria-label="Remove the column {column.Name}">✕</a> {column.Name}</th>
                """
            );
        html.Write($"<th scope=\"col\">Value</th><th scope=\"col\" class=\"headers\">Headers</th></tr></thead><tbody>");
    }

    /// <summary>Writes rows.</summary>
    public static void WriteRows(Html html, IEnumerable<FoundRecord> records, IReadOnlyList<FieldColumn> columns)
    {
        foreach (FoundRecord record in records)
            WriteRow(html, record, columns);
    }

    /// <summary>Writes a row that says what is left out.</summary>
    public static void WriteGap(Html html, string gap, IReadOnlyList<FieldColumn> columns) =>
        html.Write($"<tr class=\"gap\"><td colspan=\"{FixedColumns + columns.Count}\">{gap}</td></tr>");

    /// <summary>Writes a row that says how far a search has come. The style shows it only while it is the last one of an unfinished page.</summary>
    public static void WriteProgress(Html html, string progress, IReadOnlyList<FieldColumn> columns) =>
        html.Write($"<tr class=\"progress\"><th colspan=\"{FixedColumns + columns.Count}\">{progress}</th></tr>");

    /// <summary>Ends the table.</summary>
    public static void End(Html html) => html.Write($"</tbody></table></div>");

    /// <summary>Writes a link for each JSON field of the records that has no column yet.</summary>
    public static void WriteSuggestions(Html html, IReadOnlyList<FoundRecord> records, IReadOnlyList<FieldColumn> columns)
    {
        string[] shown = [.. columns.Select(static each => each.Name)],
            others = [.. FieldColumn.Suggest(records).Except(shown)];
        if (others.Length == 0 || shown.Length == FieldColumn.CountMax)
            return;
        html.Write($"<p class=\"fields hint\">Add column:");
        foreach (string name in others)
            html.Write($" <a href=\"{AddressWith(html, shown.Append(name))}\">{name}</a>");
        html.Write($"</p>");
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

    private static string? AddressWith(Html html, IEnumerable<string> columns) =>
        html.Query?.With((FieldColumn.Field, string.Join(", ", columns)));

    private static void WriteRow(Html html, FoundRecord record, IReadOnlyList<FieldColumn> columns)
    {
        string address =
            $"record?topic={Uri.EscapeDataString(record.Partition.Topic)}&partition={record.Partition.Partition}&offset={record.Offset}"
            + RecordDeserializer.ChoicesIn(html.Query);
        html.Write($"<tr><td class=\"time\"><details><summary aria-label=\"Expand the record\"></summary></details>");
        html.Write($"<a href=\"{address}\">{Numbers.Time(record.TimestampMs)}</a>");
        if (record.Transaction is { } state)
            html.Write($"<span class=\"mark {state}\">{state} transaction</span>");
        html.Write($"</td><td class=\"number\">{record.Partition.Partition}</td><td class=\"number\">{record.Offset}</td>");
        WriteCell(html, "key", record.Key, "no key");
        foreach ((FieldColumn column, RecordText? field) in columns.Zip(record.Fields))
            html.Write($"<td class=\"field\" data-title=\"{column.Name}\">{field?.Text ?? Cell.None}{field?.Rest}</td>");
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
        else if (text.Bytes == 0)
            html.Write($"<i class=\"empty\">empty</i>");
        else if (text.IsJson)
            JsonMarkup.Write(html, text.Text);
        else
            html.Write($"{text.Text}");
        html.Write($"{text.Rest}</td>");
    }
}
