using System.Text;
using Moldau.Connect.Converters;

namespace Moldau.Connect.Sinks.Jdbc.Values;

/// <summary>Writes structs, arrays and maps as JSON, with Debezium's decimals of variable scale as numbers at any depth.</summary>
internal static class JsonCells
{
    /// <exception cref="DataException">The value does not fit its schema.</exception>
    public static Cell Of(Schema schema, object value)
    {
        JsonOutput json = new();
        Write(json, schema, value);
        return new(Encoding.UTF8.GetString(json.Written));
    }

    private static bool HasVariableDecimal(Schema schema) =>
        VariableDecimal.Is(schema)
        || (schema.ValueSchema is { } elements && HasVariableDecimal(elements))
        || schema.Fields.Any(static field => HasVariableDecimal(field.Schema));

    private static void Write(JsonOutput json, Schema schema, object? value)
    {
        switch (HasVariableDecimal(schema) ? value : null)
        {
            case Struct content when VariableDecimal.Of(content) is { } number:
                json.Raw(number.ToPlainString());
                break;
            case Struct content:
                WriteObject(json, content.Schema.Fields.Select(field => (field.Name, field.Schema, content.Values[field.Index])));
                break;
            case IReadOnlyDictionary<object, object?> map when schema.KeySchema?.Type == DataType.String:
                WriteObject(json, map.Select(entry => ((string)entry.Key, schema.ValueSchema!, entry.Value)));
                break;
            case IReadOnlyList<object?> elements when schema.Type == DataType.Array:
                json.Raw('[');
                foreach (object? element in elements)
                {
                    json.Separate();
                    Write(json, schema.ValueSchema!, element);
                }
                json.Raw(']');
                break;
            default:
                new JsonValueWriter(json, hasNumericDecimals: true, replacesNull: false).WriteValue(schema, value);
                break;
        }
    }

    private static void WriteObject(JsonOutput json, IEnumerable<(string Name, Schema Schema, object? Value)> members)
    {
        json.Raw('{');
        foreach ((string name, Schema schema, object? value) in members)
        {
            json.Name(name);
            Write(json, schema, value);
        }
        json.Raw('}');
    }
}
