using System.Globalization;
using System.Text.Json;

namespace Moldau.Schemas.Avro;

/// <summary>Defines how values are written as JSON.</summary>
public enum AvroJsonStyle
{
    /// <summary>
    /// For people: a value of a union is written as it is, and values of logical types such as decimals and times as text or numbers.
    /// </summary>
    Readable,

    /// <summary>
    /// Avro's JSON encoding, which Confluent's command line writes: a value of a union names its type, as in <c>{"string":"x"}</c>, and bytes
    /// are text with one character for each.
    /// </summary>
    Avro,
}

/// <summary>Writes values as JSON, and reads them. Integers and decimals keep all their digits.</summary>
public static class AvroJson
{
    internal static readonly JsonWriterOptions WriterOptions = new()
    {
        Encoder = ReadableJsonEncoder.Instance,
        MaxDepth = SchemaLimits.JsonDepthMax * 2,
    };

    /// <summary>Writes a value, which has the types that <see cref="AvroRecord"/> lists.</summary>
    public static void Write(Utf8JsonWriter writer, AvroSchema schema, object? value, AvroJsonStyle style = AvroJsonStyle.Readable)
    {
        if (style == AvroJsonStyle.Readable && AvroLogicalText.TryWrite(writer, schema, value))
            return;
        switch (schema, value)
        {
            case (AvroUnionSchema union, _):
                WriteUnion(writer, union.Branches[AvroBranches.Find(union, value)], value, style);
                break;
            case (AvroRecordSchema, AvroRecord record):
                writer.WriteStartObject();
                foreach (AvroField field in record.Schema.Fields)
                {
                    writer.WritePropertyName(field.Name);
                    Write(writer, field.Schema, record[field.Position], style);
                }

                writer.WriteEndObject();
                break;
            case (AvroMapSchema map, IReadOnlyDictionary<string, object?> entries):
                writer.WriteStartObject();
                foreach ((string key, object? content) in entries)
                {
                    writer.WritePropertyName(key);
                    Write(writer, map.Values, content, style);
                }

                writer.WriteEndObject();
                break;
            case (AvroArraySchema array, IReadOnlyCollection<object?> items):
                writer.WriteStartArray();
                foreach (object? item in items)
                    Write(writer, array.Items, item, style);
                writer.WriteEndArray();
                break;
            default:
                WriteScalar(writer, schema, value);
                break;
        }
    }

    /// <summary>
    /// Reads a value in either <see cref="AvroJsonStyle"/>. Where the two conflict, the readable one counts: a string for a decimal is a
    /// number, and is bytes only if it has control characters.
    /// </summary>
    /// <exception cref="SchemaDataException">The schema has no such value.</exception>
    /// <exception cref="SchemaException">Unions or defaults take too many steps for the size of the text.</exception>
    public static object? Read(AvroSchema schema, string json) => Read(schema, json, AvroJsonStyle.Readable);

    /// <summary>Reads a value. With <see cref="AvroJsonStyle.Avro"/>, every string for a decimal is bytes, also <c>"12"</c>.</summary>
    /// <exception cref="SchemaDataException">The schema has no such value.</exception>
    /// <exception cref="SchemaException">Unions or defaults take too many steps for the size of the text.</exception>
    public static object? Read(AvroSchema schema, string json, AvroJsonStyle style) => Read(schema, json, style, out _);

    /// <summary>Reads a value, and returns what is doubtful about it.</summary>
    internal static object? Read(AvroSchema schema, string json, AvroJsonStyle style, out IReadOnlyList<string> warnings)
    {
        var reader = new AvroJsonReader(SchemaLimits.EncodingStepsMax(json.Length), style);
        warnings = reader.Warnings;
        try
        {
            return reader.Read(schema, JsonElement.Parse(json, new JsonDocumentOptions { MaxDepth = SchemaLimits.JsonDepthMax }));
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            throw new SchemaDataException($"the value is no valid JSON: {error.Message}", error);
        }
    }

    /// <summary>Reads the default of a field, where a value of a union never names its type.</summary>
    internal static object? ReadDefault(AvroSchema schema, JsonElement value) =>
        new AvroJsonReader(SchemaLimits.DefaultStepsMax(0)).ReadDefault(schema, value);

    private static void WriteUnion(Utf8JsonWriter writer, AvroSchema branch, object? value, AvroJsonStyle style)
    {
        bool isNamed = style == AvroJsonStyle.Avro && branch.Type != AvroType.Null;
        if (isNamed)
        {
            writer.WriteStartObject();
            writer.WritePropertyName(branch.FullName);
        }

        Write(writer, branch, value, style);
        if (isNamed)
            writer.WriteEndObject();
    }

    private static void WriteScalar(Utf8JsonWriter writer, AvroSchema schema, object? value)
    {
        switch (value)
        {
            case null when schema.Type == AvroType.Null:
                writer.WriteNullValue();
                break;
            case bool flag:
                writer.WriteBooleanValue(flag);
                break;
            case int number:
                writer.WriteNumberValue(number);
                break;
            case long number:
                writer.WriteNumberValue(number);
                break;
            case float number when float.IsFinite(number):
                writer.WriteNumberValue(number);
                break;
            case double number when double.IsFinite(number):
                writer.WriteNumberValue(number);
                break;
            case float or double:
                // JSON has no such numbers.
                writer.WriteStringValue(((IFormattable)value).ToString(null, CultureInfo.InvariantCulture));
                break;
            case byte[] bytes:
                writer.WriteStringValue(System.Text.Encoding.Latin1.GetString(bytes));
                break;
            case AvroFixed bytes:
                writer.WriteStringValue(System.Text.Encoding.Latin1.GetString(bytes.Bytes));
                break;
            case string or AvroSymbol:
                writer.WriteStringValue(value.ToString());
                break;
            default:
                throw new SchemaDataException($"a value of type {value?.GetType().ToString() ?? "null"} is no value of {schema.FullName}");
        }
    }
}
