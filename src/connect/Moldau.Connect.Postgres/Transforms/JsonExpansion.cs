using System.Text.Json;

namespace Moldau.Connect.Postgres;

/// <summary>Turns a JSON object into a struct, whose schema it infers. Every field is optional, as in Debezium.</summary>
/// <param name="keepsNulls">Whether a null gives a field of bytes, instead of none.</param>
/// <param name="keepsEmptyArrays">Whether an empty array gives an array of strings, instead of no field.</param>
/// <param name="nameMode">The <c>field.name.adjustment.mode</c>.</param>
internal sealed class JsonExpansion(bool keepsNulls, bool keepsEmptyArrays, NameMode nameMode)
{
    // Converters cache their work for each instance of a schema.
    private readonly SchemaCache<Schema> known = new(static schema => schema);

    /// <exception cref="DataException">The text is not a JSON object, or has an array whose elements differ in type.</exception>
    public Struct Expand(string? name, ReadOnlyMemory<byte> json)
    {
        try
        {
            using JsonDocument document = JsonDocument.Parse(json, new() { MaxDepth = 256 });
            return document.RootElement.ValueKind == JsonValueKind.Object
                ? (Struct)Read(document.RootElement, known.Get(Infer(name, document.RootElement)!))!
                : throw new DataException("the JSON is not an object");
        }
        catch (Exception invalid) when (invalid is JsonException or InvalidOperationException)
        {
            throw new DataException("the text is not valid JSON");
        }
    }

    private static Schema NumberSchema(JsonElement number)
    {
        if (number.TryGetInt32(out _))
            return Schema.Int32;
        if (number.TryGetInt64(out _))
            return Schema.Int64;
        return number.GetRawText().AsSpan().ContainsAny(".eE")
            ? Schema.Float64
            : throw new DataException("the JSON has an integer of more than 64 bits");
    }

    // The objects of an array get the fields of all. Bytes stand for a field that was only seen as null.
    private static Schema Merge(Schema left, Schema right)
    {
        if (left == right || right.Type == DataType.Bytes)
            return left;
        return (left.Type, right.Type) switch
        {
            (DataType.Bytes, _) => right,
            (DataType.Array, DataType.Array) => Schema.Array(MergeItems(left.ValueSchema!, right.ValueSchema!)).Optional(),
            (DataType.Struct, DataType.Struct) => Schema.Struct(
                left.Fields.Concat(right.Fields)
                    .GroupBy(static field => field.Name, static (name, same) => (name, same.Select(static f => f.Schema).Aggregate(Merge)))
            ) with
            {
                Name = left.Name,
                IsOptional = true,
            },
            _ => throw new DataException("the JSON has an array whose elements differ in type"),
        };
    }

    private static Schema MergeItems(Schema left, Schema right) =>
        Merge(left, right) with
        {
            IsOptional = left.IsOptional || right.IsOptional,
        };

    private Schema? Infer(string? name, JsonElement json) =>
        json.ValueKind switch
        {
            JsonValueKind.String => Schema.String.Optional(),
            JsonValueKind.Number => NumberSchema(json).Optional(),
            JsonValueKind.True or JsonValueKind.False => Schema.Boolean.Optional(),
            JsonValueKind.Array => InferArray(name, json),
            JsonValueKind.Object => Schema.Struct(InferFields(name, json)) with { Name = name, IsOptional = true },
            _ => keepsNulls ? Schema.Bytes.Optional() : null,
        };

    private IEnumerable<(string, Schema)> InferFields(string? name, JsonElement json)
    {
        foreach ((string field, JsonElement value) in Members(json))
        {
            if (Infer(name is null ? field : $"{name}.{field}", value) is { } schema)
                yield return (field, schema);
        }
    }

    private Schema? InferArray(string? name, JsonElement array)
    {
        if (array.GetArrayLength() == 0)
            return keepsEmptyArrays ? Schema.Array(Schema.String.Optional()).Optional() : null;
        Schema[] elements =
        [
            .. array.EnumerateArray().Select(item => Infer(item.ValueKind == JsonValueKind.Object ? name : null, item)).OfType<Schema>(),
        ];
        Schema item = elements.Length > 0 ? elements.Aggregate(Merge) : throw new DataException("the JSON has an array without a type");
        // In Debezium, a struct that is merged from different ones is required. It would fail at a null among them.
        bool isMerged = item.Type == DataType.Struct && elements.Distinct().Skip(1).Any();
        bool hasNull = array.EnumerateArray().Any(static each => each.ValueKind == JsonValueKind.Null);
        return Schema.Array(isMerged && !hasNull ? item with { IsOptional = false } : item).Optional();
    }

    // Of two members with one name, the later gives the value.
    private OrderedDictionary<string, JsonElement> Members(JsonElement json)
    {
        OrderedDictionary<string, JsonElement> members = [];
        foreach (JsonProperty member in json.EnumerateObject())
            members[Names.Adjust(member.Name, nameMode, allowsDots: false)] = member.Value;
        return members;
    }

    private object? Read(JsonElement json, Schema schema)
    {
        if (json.ValueKind is JsonValueKind.Null or JsonValueKind.Undefined)
            return null;
        return schema.Type switch
        {
            DataType.String => json.GetString(),
            DataType.Boolean => json.GetBoolean(),
            DataType.Int32 => json.GetInt32(),
            DataType.Int64 => json.GetInt64(),
            DataType.Float64 => json.GetDouble(),
            DataType.Array => json.EnumerateArray().Select(item => Read(item, schema.ValueSchema!)).ToList(),
            _ => ReadStruct(Members(json), schema),
        };
    }

    private Struct ReadStruct(OrderedDictionary<string, JsonElement> members, Schema schema) =>
        new(schema, [.. schema.Fields.Select(field => Read(members.GetValueOrDefault(field.Name), field.Schema))]);
}
