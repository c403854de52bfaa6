using Moldau.Connect.Data;

namespace Moldau.Connect.Converters;

/// <summary>Writes values and schemas as Kafka's <c>JsonConverter</c> does, and checks each value against its schema on the way.</summary>
internal sealed class JsonValueWriter(JsonOutput output, bool hasNumericDecimals, bool replacesNull)
{
    /// <summary>The names of the types in a schema, in the order of <see cref="DataType"/>.</summary>
    public static readonly string[] TypeNames =
    [
        "int8",
        "int16",
        "int32",
        "int64",
        "float",
        "double",
        "boolean",
        "string",
        "bytes",
        "array",
        "map",
        "struct",
    ];

    /// <summary>Gets whether a required field without a value has its default, also if other nulls stay.</summary>
    public bool FillsRequired { get; init; }

    public void WriteValue(Schema? schema, object? value, Field? field = null)
    {
        value ??= replacesNull || (FillsRequired && schema is { IsOptional: false }) ? schema?.DefaultValue : null;
        if (schema is not null && (value is null ? !schema.IsOptional : !SchemaCheck.Fits(schema, value)))
            throw SchemaCheck.Mismatch(schema, value, field is null ? "the value" : $"the field '{field.Name}'");
        switch (value)
        {
            case null:
                output.Raw("null"u8);
                break;
            case string text:
                output.String(text);
                break;
            case long number:
                output.Integer(number);
                break;
            case int number:
                output.Integer(number);
                break;
            case Struct content:
                WriteStruct(content);
                break;
            case bool flag:
                output.Boolean(flag);
                break;
            default:
                WriteOther(schema, value, field);
                break;
        }
    }

    public void WriteSchema(Schema schema, string? fieldName = null)
    {
        output.Raw('{');
        Member("type", TypeNames[(int)schema.Type]);
        WriteContent(schema);
        output.Name("optional");
        output.Boolean(schema.IsOptional);
        Member("name", schema.Name);
        Member("version", schema.Version);
        Member("doc", schema.Doc);
        if (schema.Parameters.Count > 0)
        {
            output.Name("parameters");
            output.Raw('{');
            foreach ((string key, string value) in schema.Parameters)
                Member(key, value);
            output.Raw('}');
        }
        Member("default", schema.DefaultValue, schema);
        Member("field", fieldName);
        output.Raw('}');
    }

    private void WriteContent(Schema schema)
    {
        if (schema.KeySchema is { } keys)
        {
            output.Name("keys");
            WriteSchema(keys);
        }
        if (schema.ValueSchema is { } values)
        {
            output.Name(schema.Type == DataType.Map ? "values" : "items");
            WriteSchema(values);
        }
        if (schema.Type != DataType.Struct)
            return;
        output.Name("fields");
        output.Raw('[');
        foreach (Field field in schema.Fields)
        {
            output.Separate();
            WriteSchema(field.Schema, field.Name);
        }
        output.Raw(']');
    }

    private void Member(string name, object? value, Schema? schema = null)
    {
        if (value is null)
            return;
        output.Name(name);
        WriteValue(schema, value);
    }

    private void WriteOther(Schema? schema, object value, Field? field)
    {
        switch (value)
        {
            case sbyte number:
                output.Integer(number);
                break;
            case short number:
                output.Integer(number);
                break;
            case float number:
                output.Float(number);
                break;
            case double number:
                output.Float(number);
                break;
            case byte[] bytes:
                output.Bytes(bytes);
                break;
            case Instant instant when schema is not null:
                output.Integer(instant.ToNumber(schema.Logical));
                break;
            case BigDecimal number when schema is not null && hasNumericDecimals:
                output.Raw(number.ToString());
                break;
            case BigDecimal number when schema is not null:
                output.Bytes(SchemaCheck.BytesOf(schema, number));
                break;
            case IReadOnlyList<object?> elements:
                WriteArray(schema?.ValueSchema, elements, field);
                break;
            case IReadOnlyDictionary<object, object?> entries:
                WriteMap(schema, entries, field);
                break;
            default:
                throw new DataException($"a value of the type {value.GetType().Name} cannot be written without a schema");
        }
    }

    private void WriteStruct(Struct content)
    {
        output.Raw('{');
        foreach (Field field in content.Schema.FieldSpan)
        {
            field.JsonName ??= EncodeName(field.Name);
            output.Raw(field.JsonName.AsSpan(field.Index == 0 ? 1 : 0));
            WriteValue(field.Schema, content.Values[field.Index], field);
        }
        output.Raw('}');
    }

    private void WriteArray(Schema? schema, IReadOnlyList<object?> elements, Field? field)
    {
        output.Raw('[');
        for (int i = 0; i < elements.Count; i++)
        {
            output.Separate();
            WriteValue(schema, elements[i], field);
        }
        output.Raw(']');
    }

    // Only a map with strings as keys is an object. Any other is an array of pairs.
    private void WriteMap(Schema? schema, IReadOnlyDictionary<object, object?> entries, Field? field)
    {
        bool isObject = schema is null ? entries.Keys.All(static key => key is string) : schema.KeySchema!.Type == DataType.String;
        output.Raw(isObject ? '{' : '[');
        foreach ((object key, object? value) in entries)
        {
            output.Separate();
            output.Raw(isObject ? ""u8 : "["u8);
            WriteValue(schema?.KeySchema, key, field);
            output.Raw(isObject ? ':' : ',');
            WriteValue(schema?.ValueSchema, value, field);
            output.Raw(isObject ? ""u8 : "]"u8);
        }
        output.Raw(isObject ? '}' : ']');
    }

    private static byte[] EncodeName(string name)
    {
        JsonOutput encoded = new();
        encoded.Raw(',');
        encoded.String(name);
        encoded.Raw(':');
        return encoded.Written.ToArray();
    }
}
