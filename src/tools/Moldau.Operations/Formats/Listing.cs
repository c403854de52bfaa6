using System.Text.Json.Nodes;
using Moldau.Protocol;

namespace Moldau.Operations.Formats;

/// <summary>Describes a column of a <see cref="Listing"/>.</summary>
/// <param name="Title">The column header for people.</param>
/// <param name="Name">The JSON property name. Scripts depend on it: do not change it.</param>
/// <param name="IsNumber">Whether the column is right-aligned.</param>
internal readonly record struct Column(string Title, string Name, bool IsNumber = false);

/// <summary>Collects the rows of a table, which a command prints or a page of the console shows.</summary>
internal sealed class Listing(params Column[] columns)
{
    private readonly List<JsonNode?[]> rows = [];

    public int Count => rows.Count;

    /// <summary>Gets the columns.</summary>
    public IReadOnlyList<Column> Columns => columns;

    /// <summary>Gets the cells of each row as text.</summary>
    public IEnumerable<string[]> Texts => rows.Select(static row => row.Select(static cell => Text(cell)).ToArray());

    public void Add(params JsonNode?[] cells)
    {
        Invariant.That(cells.Length == columns.Length);
        rows.Add(cells);
    }

    /// <summary>Returns the rows as an array of objects.</summary>
    public JsonArray ToJson() =>
        JsonArrays.Of(rows, row => new JsonObject(columns.Zip(row, static (column, cell) => KeyValuePair.Create(column.Name, cell))));

    private static string Text(JsonNode? cell) =>
        cell switch
        {
            null => "-",
            JsonArray list => list.Count == 0 ? "-" : string.Join(',', list.Select(Text)),
            JsonObject fields => fields.ToJsonString(),
            JsonValue value when value.TryGetValue(out string? text) => text,
            JsonValue value when value.TryGetValue(out bool flag) => flag ? "yes" : "no",
            _ => cell.ToJsonString(),
        };
}
