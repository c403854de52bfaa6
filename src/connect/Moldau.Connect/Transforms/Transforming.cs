using Moldau.Connect.Configuration;
using Moldau.Connect.Data;

namespace Moldau.Connect.Transforms;

/// <summary>Changes the key or the value of a record, for the transformations that have a class <c>$Key</c> and a class <c>$Value</c>.</summary>
internal delegate SchemaAndValue DataChange(SchemaAndValue data, ConnectRecord record);

/// <summary>What Kafka's transformations share.</summary>
internal static class Transforming
{
    private const string ReplaceNull = "replace.null.with.default";

    /// <summary>Returns new keys, with the one that decides whether a field's null is read as its default.</summary>
    public static ConfigDef KeysWithDefaults() =>
        new ConfigDef().Define(ReplaceNull, ConfigType.Boolean, "false", "Whether a null becomes the default of its field, as in Kafka.");

    /// <summary>Returns the function that reads a field as the key of <see cref="KeysWithDefaults"/> says.</summary>
    /// <remarks>Unless the key is set, a required field still has its default, because it cannot be null.</remarks>
    public static Func<Struct, Field, object?> FieldReader(this ConnectConfig config)
    {
        if (config.GetBoolean(ReplaceNull))
            return static (content, field) => content.Get(field);
        if (config.IsSet(ReplaceNull))
            return static (content, field) => content.Values[field.Index];
        return static (content, field) => field.Schema.IsOptional ? content.Values[field.Index] : content.Get(field);
    }

    public static SchemaAndValue Part(this ConnectRecord record, bool isKey) =>
        isKey ? new(record.KeySchema, record.Key) : new(record.ValueSchema, record.Value);

    public static ConnectRecord WithPart(this ConnectRecord record, bool isKey, SchemaAndValue data) =>
        isKey ? record with { KeySchema = data.Schema, Key = data.Value } : record with { ValueSchema = data.Schema, Value = data.Value };

    public static Struct AsStruct(object? value) =>
        value as Struct
        ?? throw new DataException($"expected a struct, because the record has a schema, but found {Describe(value)}")
        {
            BlamesSchema = value is not null,
        };

    public static IReadOnlyDictionary<object, object?> AsMap(object? value) =>
        value as IReadOnlyDictionary<object, object?>
        ?? throw new DataException($"expected a map, such as a JSON object, because the record has no schema, but found {Describe(value)}");

    /// <summary>Returns a schema with the name, version, documentation and parameters of another.</summary>
    public static Schema NamedLike(this Schema schema, Schema other) =>
        schema with
        {
            Name = other.Name,
            Version = other.Version,
            Doc = other.Doc,
            Parameters = other.Parameters,
        };

    /// <summary>Returns a struct whose fields have the values of a function.</summary>
    /// <exception cref="DataException">A value does not fit its field.</exception>
    public static Struct Fill(Schema schema, Func<Field, object?> valueOf)
    {
        object?[] values = new object?[schema.Fields.Count];
        foreach (Field field in schema.FieldSpan)
        {
            object? value = valueOf(field);
            values[field.Index] = value;
            if (value is null ? !field.Schema.IsOptional : !SchemaCheck.Fits(field.Schema, value))
                throw SchemaCheck.Mismatch(field.Schema, value, $"the field '{field.Name}'");
        }
        return new(schema, values);
    }

    public static string Describe(object? value)
    {
        if (value is null)
            return "null; a predicate RecordIsTombstone with negate=true skips tombstones";
        return SchemaCheck.TypeOf(value) is { } type ? Schema.TypeName(type) : value.GetType().Name;
    }
}
