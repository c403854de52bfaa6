using System.Text;
using System.Text.Json.Nodes;

namespace Moldau.DataFiles.Columns;

/// <summary>
/// Describes where the values of a column come from. A property of the table keeps this by the id of the column, so that others can rename or
/// comment it.
/// </summary>
/// <param name="Source">The name of the field in records.</param>
/// <param name="IsJson">Whether a string column holds JSON text; null if no worker has recorded that yet.</param>
internal sealed record ColumnOrigin(string Source, bool? IsJson = false)
{
    public const string Key = "moldau.columns";

    /// <summary>The start of the doc of a column whose name is not that of its field.</summary>
    public const string SourceDoc = "From the field ";

    /// <summary>Gets whether a logical type of Kafka Connect makes a <c>long</c> a time of day, or a <c>string</c> a decimal.</summary>
    public bool IsLogical { get; init; }

    /// <summary>Gets the columns with narrower numbers that this one has replaced.</summary>
    public IReadOnlyList<(int Id, IcebergType Type)> Former { get; init; } = [];

    /// <summary>Returns a schema with the origin of each field. One that the property lacks is taken from the field's first name and doc.</summary>
    /// <param name="history">The schemas of the table, the oldest first.</param>
    /// <exception cref="InvalidDataException">The property is damaged.</exception>
    public static IcebergType AddTo(IcebergType schema, string? property, IEnumerable<IcebergType> history)
    {
        JsonObject known = property is null ? [] : JsonAccess.ParseObject(Encoding.UTF8.GetBytes(property));
        ILookup<int, IcebergField>? versions = null;
        return schema.Select(field => field with { Origin = known[field.Id.ToString()] is { } json ? Parse(json) : Recover(field) });

        ColumnOrigin Recover(IcebergField field)
        {
            versions ??= history.SelectMany(static each => each.Descendants()).ToLookup(static each => each.Id);
            IcebergField first = versions[field.Id].First();
            string source = first.Doc?.StartsWith(SourceDoc, StringComparison.Ordinal) == true ? first.Doc[SourceDoc.Length..] : first.Name;
            return new ColumnOrigin(source, field.Type.Kind == TypeKind.String ? null : false);
        }
    }

    public static string ToProperty(IcebergType schema) =>
        new JsonObject(
            schema
                .Descendants()
                .OrderBy(static each => each.Id)
                .Select(static each => KeyValuePair.Create($"{each.Id}", (JsonNode?)each.Origin.ToJson()))
        ).ToJsonString();

    private static ColumnOrigin Parse(JsonNode json) =>
        json is JsonValue value && value.TryGetValue(out string? source)
            ? new ColumnOrigin(source)
            : new ColumnOrigin(json.Text("field"), json.Member("json") is null ? null : json.Flag("json"))
            {
                IsLogical = json.Flag("logical"),
                Former = [.. json.Objects("former").Select(static each => ((int)each.Number("id"), IcebergType.Parse(each["type"])))],
            };

    private JsonNode ToJson() =>
        IsJson == false && !IsLogical && Former.Count == 0
            ? (JsonNode)Source
            : new JsonObject
            {
                ["field"] = Source,
                ["json"] = IsJson,
                ["logical"] = IsLogical,
                ["former"] = Former.Select(static each => new JsonObject { ["id"] = each.Id, ["type"] = each.Type.ToJson() }).ToJsonArray(),
            };
}
