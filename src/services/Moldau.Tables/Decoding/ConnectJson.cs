using System.Text.Json;
using System.Text.Json.Nodes;
using Moldau.DataFiles;
using Moldau.DataFiles.Columns;
using Moldau.Schemas;
using Moldau.Tables.Iceberg;
using static Moldau.Tables.Decoding.JsonShape;

namespace Moldau.Tables.Decoding;

/// <summary>Reads what Kafka Connect's <c>JsonConverter</c> writes with <c>schemas.enable=true</c>: an object of a schema and a payload.</summary>
internal static class ConnectJson
{
    /// <summary>Replaces JSON by its payload, if it has that form.</summary>
    /// <param name="schema">The schema; empty if it is null.</param>
    /// <param name="needsSchema">Whether an object with only a payload stays as it is.</param>
    public static bool TryUnwrap(ref ReadOnlySpan<byte> json, out ReadOnlySpan<byte> schema, bool needsSchema = true)
    {
        schema = default;
        if (JsonParts.Trim(json) is not [(byte)'{', .. var rest] || !IsFirstName(JsonParts.Trim(rest)))
            return false;
        ReadOnlySpan<byte> payload = default;
        var parts = new JsonParts(json);
        while (parts.MoveNext())
        {
            if (parts.Name.SequenceEqual("schema"u8))
                schema = parts.Value;
            else if (parts.Name.SequenceEqual("payload"u8))
                payload = parts.Value;
            else
                return false;
        }
        bool isNull = schema.SequenceEqual("null"u8) || (schema.IsEmpty && !needsSchema);
        if (!parts.IsComplete || payload.IsEmpty || !(isNull || IsSchema(schema)))
            return false;
        schema = isNull ? default : schema;
        json = payload;
        return true;

        static bool IsFirstName(ReadOnlySpan<byte> text) => text.StartsWith("\"schema\""u8) || text.StartsWith("\"payload\""u8);
    }

    /// <exception cref="SchemaDataException">The schema is invalid or too large.</exception>
    public static JsonShape ShapeOf(ReadOnlySpan<byte> schema)
    {
        try
        {
            int count = 0;
            return Build(JsonAccess.ParseObject(schema), 0, ref count);
        }
        catch (Exception e) when (e is InvalidDataException or JsonException)
        {
            throw new SchemaDataException($"expected a schema of Kafka Connect: {e.Message}");
        }
    }

    // Another envelope may have a JSON Schema there.
    private static bool IsSchema(ReadOnlySpan<byte> schema) =>
        JsonParts.Find(schema, "type"u8) is [(byte)'"', ..] type
        && (type.SequenceEqual("\"struct\""u8) || !JsonParts.Find(schema, "optional"u8).IsEmpty);

    private static JsonShape Build(JsonNode? schema, int depth, ref int count)
    {
        Shape.Count(ref count);
        string type = schema.Text("type");
        if (LogicalOf(schema) is { } logical)
            return logical;
        return type switch
        {
            "boolean" => new(TypeKind.Boolean),
            "int8" or "int16" or "int32" => new(TypeKind.Int),
            "int64" => new(TypeKind.Long),
            "float" or "double" or "float32" or "float64" => new(TypeKind.Double) { How = Reading.RealOrName },
            "string" => new(TypeKind.String),
            "bytes" => new(TypeKind.Binary) { How = Reading.Base64 },
            _ when depth >= Shape.DepthMax => Any(),
            "array" => new(TypeKind.List, Build(schema.Member("items"), depth + 1, ref count)),
            "map" when schema.Member("keys").FindText("type") == "string" => new(
                TypeKind.Map,
                new(TypeKind.String),
                Build(schema.Member("values"), depth + 1, ref count)
            ),
            "struct" => StructOf(schema, depth, ref count),
            _ => Any(),
        };
    }

    private static JsonShape StructOf(JsonNode? schema, int depth, ref int count)
    {
        List<JsonShape> fields = [];
        foreach (JsonObject field in schema.Objects("fields").DistinctBy(static each => each.Text("field")))
            fields.Add(Build(field, depth + 1, ref count).Named(field.Text("field")));
        return new(TypeKind.Struct, [.. fields]);
    }

    private static JsonShape? LogicalOf(JsonNode? schema)
    {
        string? name = schema.FindText("name");
        if (ConnectType.Find(name) is { } time)
            return new(time.Kind)
            {
                How = time.IsText ? Reading.Plain : Reading.Epoch,
                Unit = time.Unit ?? default,
                IsLogical = time.IsTimeOfDay,
            };
        if (name == ConnectType.VariableScaleDecimal)
            return new(TypeKind.String) { How = Reading.VariableDecimal };
        if (name != ConnectType.Decimal || Parameter("scale") is not { } scale)
            return null;
        int precision = Parameter("connect.decimal.precision") ?? IcebergType.PrecisionMax;
        return precision is > 0 and <= IcebergType.PrecisionMax && scale >= 0 && scale <= precision
            ? new(TypeKind.Decimal)
            {
                How = Reading.Base64,
                Precision = precision,
                Scale = scale,
            }
            : new(TypeKind.String)
            {
                How = Reading.Base64,
                TextScale = scale,
                IsLogical = true,
            };

        int? Parameter(string key) => int.TryParse(schema.Member("parameters").Member(key)?.ToString(), out int number) ? number : null;
    }
}
