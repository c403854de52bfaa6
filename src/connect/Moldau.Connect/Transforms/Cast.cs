using System.Globalization;
using Moldau.Connect.Configuration;
using Moldau.Connect.Converters;
using Moldau.Connect.Data;
using Moldau.Connect.Java;

namespace Moldau.Connect.Transforms;

/// <summary>Casts fields, or a whole key or value, to another primitive type.</summary>
internal sealed class Cast
{
    public static readonly ConfigDef Config = Transforming
        .KeysWithDefaults()
        .Require(
            "spec",
            ConfigType.List,
            "Pairs such as price:float64, or one type for the whole. The types are int8 to int64, float32, float64, boolean and string."
        );

    private static readonly Schema[] Targets =
    [
        Schema.Int8,
        Schema.Int16,
        Schema.Int32,
        Schema.Int64,
        Schema.Float32,
        Schema.Float64,
        Schema.Boolean,
        Schema.String,
    ];

    private readonly OrderedDictionary<object, object?> fields;
    private readonly Schema? whole;
    private readonly Func<Struct, Field, object?> read;
    private readonly SchemaCache<Schema> schemas;

    public Cast(ConnectConfig config)
    {
        read = config.FieldReader();
        schemas = new(CastSchema);
        fields = JavaMap.Linked();
        IReadOnlyList<string> spec = config.GetList("spec");
        foreach (string entry in spec)
        {
            string[] parts = entry.Split(':', StringSplitOptions.TrimEntries);
            Schema target = Array.Find(Targets, target =>
                Schema.TypeName(target.Type).Equals(parts[^1], StringComparison.OrdinalIgnoreCase)
            ) ?? throw new ConfigException("spec", $"'{parts[^1]}' is not one of {string.Join<Schema>(", ", Targets)}");
            if (parts.Length == 2)
                fields[parts[0]] = target;
            else
                whole =
                    parts.Length == 1 && spec.Count == 1
                        ? target
                        : throw new ConfigException("spec", $"'{entry}' is not field:type, and not the only entry");
        }
        fields = JavaMap.Hashed(fields);
    }

    public SchemaAndValue Change(SchemaAndValue data, ConnectRecord _)
    {
        if (data.Value is null)
            return data;
        Schema? schema = data.Schema is null ? null : schemas.Get(data.Schema);
        if (whole is not null)
            return new(schema, Convert(data.Value, data.Schema, whole));
        if (schema is not null)
            return new(schema, CastFields(Transforming.AsStruct(data.Value), schema));
        return new(null, JavaMap.Copy(Transforming.AsMap(data.Value), copy =>
            {
                foreach ((object name, object? target) in fields)
                    copy[name] = Convert(copy.GetValueOrDefault(name), null, (Schema)target!);
            }));
    }

    private Struct CastFields(Struct content, Schema schema) => Transforming.Fill(schema, field =>
        {
            Field source = content.Schema.Fields[field.Index];
            return fields.ContainsKey(field.Name) ? Convert(read(content, source), source.Schema, field.Schema) : read(content, source);
        });

    private Schema CastSchema(Schema schema)
    {
        // Kafka keeps a logical name too, with which no converter can write the value.
        if (whole is not null)
            return Retype(schema, schema.Logical == LogicalType.None ? whole.NamedLike(schema) : whole);
        Schema cast = Schema.Struct(
            schema.Fields.Select(field =>
                (field.Name, fields.GetValueOrDefault(field.Name) is Schema target ? Retype(field.Schema, target) : field.Schema)
            )
        );
        return cast.NamedLike(schema) with
        {
            IsOptional = schema.IsOptional,
            DefaultValue = schema.DefaultValue is Struct content ? CastFields(content, cast) : null,
        };
    }

    private static Schema Retype(Schema source, Schema target) =>
        target with
        {
            IsOptional = source.IsOptional,
            DefaultValue = Convert(source.DefaultValue, source, target),
        };

    private static object? Convert(object? value, Schema? source, Schema target) =>
        (value, target.Type) switch
        {
            (null, _) => null,
            (Struct or IReadOnlyList<object?> or IReadOnlyDictionary<object, object?>, _) => throw Impossible(value, target),
            (_, DataType.String) => HeaderText.Format(value),
            (Instant instant, _) when source is not null => Convert(instant.ToNumber(source.Logical), null, target),
            (string text, DataType.Boolean) => text.Equals("true", StringComparison.OrdinalIgnoreCase),
            (string text, _) => Parse(text, target.Type) ?? throw new DataException($"a string is no number of the type {target}"),
            (bool flag, _) => Convert(flag ? 1 : 0, null, target),
            (_, DataType.Boolean) => (long)(JavaCast.ToNumber(value, DataType.Int64) ?? throw Impossible(value, target)) != 0,
            _ => JavaCast.ToNumber(value, target.Type) ?? throw Impossible(value, target),
        };

    private static object? Parse(string text, DataType type)
    {
        if (type is DataType.Float32 or DataType.Float64)
        {
            string digits = text.Trim() is [.., >= '0' and <= '9' or '.', 'f' or 'F' or 'd' or 'D'] and var literal
                ? literal[..^1]
                : text.Trim();
            if (!BigDecimal.TryParse(digits, out _) && digits is not ("NaN" or "Infinity" or "-Infinity"))
                return null;
            return type == DataType.Float32
                ? (object)float.Parse(digits, CultureInfo.InvariantCulture)
                : double.Parse(digits, CultureInfo.InvariantCulture);
        }
        return
            long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long number)
            && JavaCast.ToNumber(number, type) is { } narrow
            && System.Convert.ToInt64(narrow, null) == number
            ? narrow
            : null;
    }

    private static DataException Impossible(object value, Schema target) => new($"cannot cast {Transforming.Describe(value)} to {target}");
}
