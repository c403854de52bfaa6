using System.Text.Json;
using System.Text.Json.Nodes;
using Moldau.DataFiles;
using Moldau.Operations.Formats;
using Moldau.Operations.Tables;
using Moldau.Output;
using Moldau.Security.Sasl;
using Moldau.Tables;

namespace Moldau.Commands.Tables;

/// <summary>Writes a table as text or as JSON. Scripts depend on the names in the JSON: do not change them.</summary>
internal static class TableOutput
{
    /// <summary>Writes a line for each fact.</summary>
    public static void Write(IEnumerable<(string Title, string Text)> facts)
    {
        foreach ((string title, string text) in facts)
            Console.Out.WriteLine($"{title, -16} {SafeText.OneLine(text)}");
    }

    /// <summary>Writes columns after an empty line, if there are any.</summary>
    public static void WriteColumns(IReadOnlyList<TableColumn> columns)
    {
        if (columns.Count == 0)
            return;
        Console.Out.WriteLine();
        TableFacts.Of(columns).WriteNames();
    }

    /// <summary>Returns a definition with its columns.</summary>
    public static JsonObject ToJson(TableDefinition table, IReadOnlyList<TableColumn> columns) =>
        new()
        {
            ["name"] = table.Name,
            ["topic"] = table.Topic,
            ["destination"] = table.Destination,
            ["errorDestination"] = table.ErrorDestination,
            ["owner"] = table.Owner,
            ["mode"] = TableFacts.Word(table.Mode),
            ["keyFormat"] = TableFacts.Word(table.KeyFormat),
            ["valueFormat"] = TableFacts.Word(table.ValueFormat),
            ["keySchema"] = SchemaOf(table.KeySchema),
            ["valueSchema"] = SchemaOf(table.ValueSchema),
            ["partitioning"] = table.Partitioning.ToString(),
            ["commitIntervalMs"] = (long)table.CommitInterval.TotalMilliseconds,
            ["columns"] = TableFacts.Of(columns).ToJson(),
        };

    /// <summary>Returns a definition with its status.</summary>
    public static JsonObject ToJson(TableDescription table)
    {
        TableStatus status = table.Status;
        JsonObject json = ToJson(table.Definition, status.Columns);
        json["state"] = TableFacts.Word(status.State);
        json["worker"] = status.Owner;
        json["location"] = status.Location;
        json["rows"] = status.Rows;
        json["errorRows"] = status.ErrorRows;
        json["rescuedRows"] = status.RescuedRows;
        json["rescuedFields"] = JsonArrays.Of(status.RescuedFields, static each => new JsonObject
        {
            ["path"] = each.Path,
            ["values"] = each.Values,
        });
        json["retriedRows"] = status.RetriedRows;
        json["lag"] = status.LagRecords;
        json["lagSeconds"] = (long)status.Lag.TotalSeconds;
        json["lastCommitTimestamp"] = status.LastCommit?.ToUnixTimeMilliseconds();
        json["reportTimestamp"] = status.Reported?.ToUnixTimeMilliseconds();
        json["problem"] = status.Problem is { } problem ? ToJson(problem) : null;
        json["ownerUnchecked"] = status.OwnerUnchecked;
        json["lastChange"] = table.LastChange is { } change ? ToJson(change) : null;
        json["ignoredChange"] = table.Ignored is { } ignored ? ToJson(ignored) : null;
        json["gapCount"] = status.GapCount;
        json["gaps"] = new JsonArray([.. status.Gaps.Select(static gap => (JsonNode)ToJson(gap))]);
        return json;
    }

    /// <summary>Returns a schema as JSON, or as text if another program has stored one that is none.</summary>
    public static JsonNode? SchemaOf(string? schema)
    {
        try
        {
            return schema is null ? null : JsonNode.Parse(schema);
        }
        catch (JsonException)
        {
            return schema;
        }
    }

    private static JsonObject ToJson(TableProblem problem) =>
        new()
        {
            ["cause"] = TableFacts.Word(problem.Cause),
            ["message"] = problem.Message,
            ["sinceTimestamp"] = problem.Since.ToUnixTimeMilliseconds(),
        };

    private static JsonObject ToJson(TableChange change) =>
        new()
        {
            ["kind"] = TableFacts.Word(change.Kind),
            ["user"] = change.User,
            ["timestamp"] = change.Time.ToUnixTimeMilliseconds(),
        };

    private static JsonObject ToJson(IgnoredChange ignored) =>
        new()
        {
            ["offset"] = ignored.Offset,
            ["reason"] = ignored.Reason,
            ["timestamp"] = ignored.Noticed.ToUnixTimeMilliseconds(),
        };

    private static JsonObject ToJson(TableGap gap) =>
        new()
        {
            ["kind"] = TableFacts.Word(gap.Kind),
            ["partition"] = gap.Partition,
            ["from"] = gap.From,
            ["to"] = gap.To,
            ["timestamp"] = gap.Noticed.ToUnixTimeMilliseconds(),
            ["message"] = gap.ToString(),
        };
}
