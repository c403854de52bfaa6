using System.Globalization;
using System.Numerics;
using System.Runtime.InteropServices;
using System.Text.Json;
using Moldau.Connect.Data;
using Moldau.Connect.Java;

namespace Moldau.Connect.Converters;

/// <summary>Reads values and schemas as Kafka's <c>JsonConverter</c> writes them.</summary>
/// <remarks>
/// A value that does not fit its schema is a fault of the record. Kafka changes it without a word: the string "12" in an integer's field becomes
/// 0, and a number that is too large wraps around.
/// </remarks>
internal sealed class JsonValueReader(bool replacesNull)
{
    /// <summary>Gets whether a field that is missing, or is required and null, has its default, also if other nulls stay.</summary>
    public bool FillsAbsent { get; init; }

    public object? ReadValue(Schema? schema, JsonElement json, string? field = null)
    {
        if (json.ValueKind is JsonValueKind.Null or JsonValueKind.Undefined)
        {
            bool isAbsent = json.ValueKind == JsonValueKind.Undefined || schema is { IsOptional: false };
            object? substitute = replacesNull || (FillsAbsent && isAbsent) ? schema?.DefaultValue : null;
            return substitute is not null || schema is not { IsOptional: false }
                ? substitute
                : throw new DataException($"{Place(field)} is null or missing, but its schema {schema} is required");
        }
        if (schema is null)
            return ReadPlain(json, field);
        return (schema.Logical == LogicalType.None ? ReadTyped(schema, json, field) : ReadLogical(schema, json))
            ?? throw new DataException($"{Place(field)} is {Describe(json)} that does not fit its schema {schema}");
    }

    public Schema ReadSchema(JsonElement json)
    {
        string type = Text(json, "type") ?? throw new DataException("a schema must be an object with a 'type'");
        Schema schema = ReadShape(json, type) with
        {
            IsOptional = Member(json, "optional").ValueKind == JsonValueKind.True,
            Name = Text(json, "name"),
            Version = (int?)ReadInteger<int>(Member(json, "version")),
            Doc = Text(json, "doc"),
            Parameters = Member(json, "parameters") is { ValueKind: JsonValueKind.Object } parameters
                ? [.. parameters.EnumerateObject().Select(ReadParameter)]
                : [],
        };
        return Member(json, "default") is { ValueKind: not JsonValueKind.Undefined } fallback
            ? schema with
            {
                DefaultValue = ReadValue(schema, fallback, "default"),
            }
            : schema;
    }

    private Schema ReadShape(JsonElement json, string type) =>
        type switch
        {
            "int8" => Schema.Int8,
            "int16" => Schema.Int16,
            "int32" => Schema.Int32,
            "int64" => Schema.Int64,
            "float" => Schema.Float32,
            "double" => Schema.Float64,
            "boolean" => Schema.Boolean,
            "string" => Schema.String,
            "bytes" => Schema.Bytes,
            "array" => Schema.Array(ReadSchema(Member(json, "items"))),
            "map" => Schema.Map(ReadSchema(Member(json, "keys")), ReadSchema(Member(json, "values"))),
            "struct" when Member(json, "fields") is { ValueKind: JsonValueKind.Array } fields => Schema.Struct(
                from field in fields.EnumerateArray()
                select (Text(field, "field") ?? throw new DataException("a field of a schema needs its name as 'field'"), ReadSchema(field))
            ),
            "struct" => throw new DataException("the schema of a struct needs an array 'fields'"),
            _ => throw new DataException($"the type '{type}' of a schema is not one of {string.Join(", ", JsonValueWriter.TypeNames)}"),
        };

    private object ReadPlain(JsonElement json, string? field) =>
        json.ValueKind switch
        {
            JsonValueKind.String => json.GetString()!,
            JsonValueKind.Number when json.TryGetInt64(out long number) => number,
            JsonValueKind.Number when JsonMarshal.GetRawUtf8Value(json).ContainsAny(".eE"u8) => ReadFloat<double>(json)!,
            JsonValueKind.Number => throw new DataException($"{Place(field)} is an integer of more than 64 bits, which needs a schema"),
            JsonValueKind.Array => ReadArray(null, json, field),
            JsonValueKind.Object => ReadObject(null, json),
            _ => json.GetBoolean(),
        };

    // Returns null if the value does not fit.
    private object? ReadTyped(Schema schema, JsonElement json, string? field) =>
        (schema.Type, json.ValueKind) switch
        {
            (DataType.String, JsonValueKind.String) => json.GetString(),
            (DataType.Int8, _) => ReadInteger<sbyte>(json),
            (DataType.Int16, _) => ReadInteger<short>(json),
            (DataType.Int32, _) => ReadInteger<int>(json),
            (DataType.Int64, _) => ReadInteger<long>(json),
            (DataType.Float32, _) => ReadFloat<float>(json),
            (DataType.Float64, _) => ReadFloat<double>(json),
            (DataType.Boolean, JsonValueKind.True or JsonValueKind.False) => json.GetBoolean(),
            (DataType.Bytes, JsonValueKind.String) => json.TryGetBytesFromBase64(out byte[]? bytes) ? bytes : null,
            (DataType.Array, JsonValueKind.Array) => ReadArray(schema.ValueSchema, json, field),
            (DataType.Map, JsonValueKind.Object) when schema.KeySchema!.Type == DataType.String => ReadObject(schema.ValueSchema, json),
            (DataType.Map, JsonValueKind.Array) when schema.KeySchema!.Type != DataType.String => ReadPairs(schema, json, field),
            (DataType.Struct, JsonValueKind.Object) => ReadStruct(schema, json),
            _ => null,
        };

    private static object? ReadLogical(Schema schema, JsonElement json) =>
        (schema.Logical, json.ValueKind) switch
        {
            (LogicalType.Decimal, JsonValueKind.Number) => BigDecimal.Parse(json.GetRawText()),
            (LogicalType.Decimal, JsonValueKind.String) when json.TryGetBytesFromBase64(out byte[]? bytes) => BigDecimal.FromBytes(
                bytes,
                schema.Scale
            ),
            (LogicalType.Timestamp, JsonValueKind.Number) when json.TryGetInt64(out long ms) => new Instant(ms),
            (LogicalType.Date or LogicalType.Time, JsonValueKind.Number) when json.TryGetInt32(out int number) => Instant.FromNumber(
                schema.Logical,
                number
            ),
            _ => null,
        };

    private static object? ReadInteger<T>(JsonElement json)
        where T : IBinaryInteger<T> =>
        json.ValueKind == JsonValueKind.Number
        && T.TryParse(JsonMarshal.GetRawUtf8Value(json), NumberStyles.Float, CultureInfo.InvariantCulture, out T? number)
            ? number
            : null;

    // JSON has no NaN or Infinity, so they are written as strings. Java reads numbers through BigDecimal, which has no negative zero.
    private static object? ReadFloat<T>(JsonElement json)
        where T : IFloatingPointIeee754<T> =>
        json.ValueKind switch
        {
            JsonValueKind.Number => T.Parse(JsonMarshal.GetRawUtf8Value(json), NumberStyles.Float, CultureInfo.InvariantCulture) + T.Zero,
            JsonValueKind.String when json.GetString() is "NaN" or "Infinity" or "-Infinity" => T.Parse(
                json.GetString()!,
                CultureInfo.InvariantCulture
            ),
            _ => null,
        };

    private Struct ReadStruct(Schema schema, JsonElement json)
    {
        ReadOnlySpan<Field> fields = schema.FieldSpan;
        object?[] values = new object?[fields.Length];
        int next = 0;
        // Writers keep the order of the schema, which spares a lookup and a string for each name.
        foreach (JsonProperty member in json.EnumerateObject())
        {
            if ((next < fields.Length && member.NameEquals(fields[next].Name) ? fields[next] : schema.Field(member.Name)) is not { } field)
                continue;
            values[field.Index] = ReadValue(field.Schema, member.Value, field.Name);
            next = field.Index + 1;
        }
        foreach (Field field in fields)
        {
            // A field that is written as null is not missing.
            if (values[field.Index] is null && (field.Schema.DefaultValue is null || !json.TryGetProperty(field.Name, out _)))
                values[field.Index] = ReadValue(field.Schema, default, field.Name);
        }
        return new(schema, values);
    }

    private object?[] ReadArray(Schema? schema, JsonElement json, string? field) =>
        [.. json.EnumerateArray().Select(element => ReadValue(schema, element, field))];

    private OrderedDictionary<object, object?> ReadObject(Schema? values, JsonElement json)
    {
        OrderedDictionary<object, object?> entries = JavaMap.Linked();
        foreach (JsonProperty member in json.EnumerateObject())
        {
            string name = member.Name;
            entries[name] = ReadValue(values, member.Value, name);
        }
        return JavaMap.Hashed(entries);
    }

    private OrderedDictionary<object, object?>? ReadPairs(Schema schema, JsonElement json, string? field)
    {
        OrderedDictionary<object, object?> entries = JavaMap.Linked();
        foreach (JsonElement pair in json.EnumerateArray())
        {
            if (
                pair.ValueKind != JsonValueKind.Array
                || pair.GetArrayLength() != 2
                || ReadValue(schema.KeySchema, pair[0], field) is not { } key
            )
                return null;
            entries[key] = ReadValue(schema.ValueSchema, pair[1], field);
        }
        return JavaMap.Hashed(entries);
    }

    private static KeyValuePair<string, string> ReadParameter(JsonProperty parameter) =>
        parameter.Value.ValueKind == JsonValueKind.String
            ? new(parameter.Name, parameter.Value.GetString()!)
            : throw new DataException($"the parameter '{parameter.Name}' of a schema must be a string");

    private static JsonElement Member(JsonElement json, string name) =>
        json.ValueKind == JsonValueKind.Object && json.TryGetProperty(name, out JsonElement member) ? member : default;

    private static string? Text(JsonElement json, string name) =>
        Member(json, name) is { ValueKind: JsonValueKind.String } text ? text.GetString() : null;

    private static string Place(string? field) => field is null ? "the value" : $"the field '{field}'";

    private static string Describe(JsonElement json) =>
        json.ValueKind switch
        {
            JsonValueKind.Object => "an object",
            JsonValueKind.Array => "an array",
            JsonValueKind.String => "a string",
            JsonValueKind.Number => "a number",
            _ => "a boolean",
        };
}
