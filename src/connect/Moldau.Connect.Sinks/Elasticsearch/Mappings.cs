using System.Text.Json.Nodes;

namespace Moldau.Connect.Sinks.Elasticsearch;

/// <summary>Translates schemas into mappings, and compares them with those of an index.</summary>
internal sealed class Mappings(SearchSettings settings)
{
    private static readonly string[] Integers = ["byte", "short", "integer", "long"];
    private static readonly string[] Floats = ["half_float", "scaled_float", "float", "double"];

    /// <summary>Returns the schema of one entry of a map that is written as an array.</summary>
    public static Schema EntryOf(Schema map) => Schema.Struct(("key", map.KeySchema!), ("value", map.ValueSchema!));

    /// <summary>Returns the part of a mapping that an index lacks, or null. Its other fields keep the types that they have.</summary>
    public static JsonObject? Missing(JsonObject wanted, JsonNode? present)
    {
        if (present is null)
            return (JsonObject)wanted.DeepClone();
        if (wanted["properties"] is not JsonObject fields || TypeOf(present) is not ("object" or "nested"))
            return null;
        JsonObject lacking = [];
        foreach ((string name, JsonNode? field) in fields)
        {
            if (Missing((JsonObject)field!, FieldOf(present, name)) is { } part)
                lacking[name] = part;
        }
        if (lacking.Count == 0)
            return null;
        JsonObject missing = new() { ["properties"] = lacking };
        if (TypeOf(present) == "nested")
            missing["type"] = "nested";
        return missing;
    }

    /// <summary>Returns the fields whose type in an index cannot take all values of their schema, each with its path.</summary>
    public static IEnumerable<(string Path, string Wanted, string Present)> Narrower(JsonNode wanted, JsonNode? present, string path = "")
    {
        if (present is null)
            return [];
        if (!Holds(TypeOf(present), TypeOf(wanted)))
            return [(path, TypeOf(wanted), TypeOf(present))];
        return (wanted["properties"] as JsonObject ?? []).SelectMany(field =>
            Narrower(field.Value!, FieldOf(present, field.Key), path.Length == 0 ? field.Key : $"{path}.{field.Key}")
        );
    }

    public bool IsObject(Schema map) => settings.HasCompactMaps && map.KeySchema!.Type == DataType.String;

    public JsonObject Of(Schema schema) =>
        schema switch
        {
            { Logical: LogicalType.Decimal } => Typed("double"),
            _ when VariableDecimal.Is(schema) => Typed("double"),
            { Logical: not LogicalType.None } => Typed("date"),
            { Type: DataType.Array } => Of(schema.ValueSchema!),
            { Type: DataType.Map } => IsObject(schema) ? new() { ["properties"] = new JsonObject() } : Of(EntryOf(schema)),
            { Type: DataType.Struct } => new()
            {
                ["properties"] = new JsonObject(
                    schema.Fields.Select(field => KeyValuePair.Create(field.Name, (JsonNode?)Of(field.Schema)))
                ),
            },
            { Type: DataType.String } => new()
            {
                ["type"] = "text",
                ["fields"] = new JsonObject
                {
                    ["keyword"] = new JsonObject { ["type"] = "keyword", ["ignore_above"] = 256 },
                },
            },
            { Type: DataType.Int8 } => Typed("byte"),
            { Type: DataType.Int16 } => Typed("short"),
            { Type: DataType.Int32 } => Typed("integer"),
            { Type: DataType.Int64 } => Typed("long"),
            { Type: DataType.Float32 } => Typed("float"),
            { Type: DataType.Float64 } => Typed("double"),
            { Type: DataType.Boolean } => Typed("boolean"),
            _ => Typed("binary"),
        };

    private static JsonObject Typed(string type) => new() { ["type"] = type };

    private static string TypeOf(JsonNode field) => (string?)field["type"] ?? "object";

    // An index makes objects of the parts of a name with dots.
    private static JsonNode? FieldOf(JsonNode parent, string name) =>
        name.Split('.').Aggregate((JsonNode?)parent, static (node, part) => node?["properties"]?[part]);

    // Types such as date, ip and geo_point read texts or objects, so one that they refuse is wrong in itself.
    private static bool Holds(string present, string wanted)
    {
        bool isNumber = Integers.Contains(present) || Floats.Contains(present);
        return wanted switch
        {
            _ when present == wanted => true,
            "object" => !isNumber && present is not ("text" or "keyword" or "boolean" or "date" or "binary"),
            _ when present is "object" or "nested" or "boolean" => false,
            _ when Integers.Contains(wanted) => !Integers.Contains(present) || Integers.IndexOf(present) > Integers.IndexOf(wanted),
            "float" or "double" or "date" => !isNumber || present == "double",
            "boolean" => present is "text" or "keyword",
            _ => !isNumber,
        };
    }
}
