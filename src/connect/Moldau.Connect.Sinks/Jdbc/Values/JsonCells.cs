using System.Text;
using Moldau.Connect.Converters;

namespace Moldau.Connect.Sinks.Jdbc.Values;

/// <summary>Writes structs, arrays and maps as JSON, with Debezium's decimals of variable scale as numbers at any depth.</summary>
internal sealed class JsonCells
{
    private readonly Schema root;
    private readonly bool hasVariableDecimal;
    private readonly JsonOutput json = new();
    private readonly JsonValueWriter plain;

    /// <param name="root">The schema of the field.</param>
    public JsonCells(Schema root)
    {
        this.root = root;
        hasVariableDecimal = HasVariableDecimal(root);
        plain = new(json, hasNumericDecimals: true, replacesNull: false);
    }

    /// <exception cref="DataException">The value does not fit its schema.</exception>
    public Cell Of(object value)
    {
        json.Clear();
        if (hasVariableDecimal)
            Write(root, value);
        else
            plain.WriteValue(root, value);
        return new(Encoding.UTF8.GetString(json.Written));
    }

    private static bool HasVariableDecimal(Schema schema) =>
        VariableDecimal.Is(schema)
        || (schema.ValueSchema is { } elements && HasVariableDecimal(elements))
        || schema.Fields.Any(static field => HasVariableDecimal(field.Schema));

    private void Write(Schema schema, object? value)
    {
        switch (HasVariableDecimal(schema) ? value : null)
        {
            case Struct content when VariableDecimal.Of(content) is { } number:
                json.Raw(number.ToPlainString());
                break;
            case Struct content:
                WriteObject(content.Schema.Fields.Select(field => (field.Name, field.Schema, content.Values[field.Index])));
                break;
            case IReadOnlyDictionary<object, object?> map when schema.KeySchema?.Type == DataType.String:
                WriteObject(map.Select(entry => ((string)entry.Key, schema.ValueSchema!, entry.Value)));
                break;
            case IReadOnlyList<object?> elements when schema.Type == DataType.Array:
                json.Raw('[');
                foreach (object? element in elements)
                {
                    json.Separate();
                    Write(schema.ValueSchema!, element);
                }
                json.Raw(']');
                break;
            default:
                plain.WriteValue(schema, value);
                break;
        }
    }

    private void WriteObject(IEnumerable<(string Name, Schema Schema, object? Value)> members)
    {
        json.Raw('{');
        foreach ((string name, Schema schema, object? value) in members)
        {
            json.Name(name);
            Write(schema, value);
        }
        json.Raw('}');
    }
}
