using System.Globalization;
using System.Text;
using Moldau.Connect.Converters;
using Moldau.Connect.Data;
using Moldau.Schemas;
using Moldau.Schemas.Avro;

namespace Moldau.Connect.Avro;

/// <summary>
/// Translates a schema of Connect into Avro as Confluent's converter does, so that a registry finds it equal to the one that it already has.
/// What Avro cannot express goes into properties such as <c>connect.name</c>.
/// </summary>
internal sealed class AvroSchemaWriter
{
    private readonly AvroOptions options;
    private readonly JsonOutput output = new();

    // Avro defines each name once, and refers to it afterwards.
    private readonly Dictionary<string, Schema> defined = [];
    private readonly Dictionary<Schema, string> inventedNames = [];

    private AvroSchemaWriter(AvroOptions options) => this.options = options;

    /// <exception cref="DataException">Avro does not allow the schema.</exception>
    public static ParsedAvroSchema Translate(Schema schema, AvroOptions options)
    {
        AvroSchemaWriter writer = new(options);
        writer.Write(schema);
        try
        {
            return (ParsedAvroSchema)ParsedSchema.Parse(SchemaType.Avro, Encoding.UTF8.GetString(writer.output.Written));
        }
        catch (SchemaException invalid)
        {
            throw new DataException(
                $"Avro does not allow the schema {schema}: {invalid.Message}. For a name, set scrub.invalid.names=true",
                invalid
            );
        }
    }

    public static bool IsPlainMap(Schema map) => map.KeySchema is { Type: DataType.String, IsOptional: false };

    // The default of a union belongs to its first branch.
    private void Write(Schema schema)
    {
        Schema required = schema with { IsOptional = false };
        Schema?[] branches =
            schema.Name == AvroOptions.Union
                ? [.. schema.Fields.Select(static field => field.Schema with { IsOptional = false })]
                : [required];
        if (!schema.IsOptional && schema.Name != AvroOptions.Union)
        {
            WriteRequired(required);
            return;
        }
        output.Raw('[');
        IEnumerable<Schema?> ordered = branches;
        if (schema.IsOptional)
            ordered = HasDefault(schema) ? ordered.Append(null) : ordered.Prepend(null);
        foreach (Schema? branch in ordered)
        {
            output.Separate();
            if (branch is null)
                output.String("null");
            else
                WriteRequired(branch);
        }
        output.Raw(']');
    }

    private static bool HasDefault(Schema schema) => schema.DefaultValue is not null && schema.Type != DataType.Struct;

    private void WriteRequired(Schema schema)
    {
        string? name = NameOf(schema);
        if (name is not null && !defined.TryAdd(name, schema))
        {
            output.String(defined[name].HasShapeOf(schema) ? name : throw new DataException($"two different schemas have the name {name}"));
            return;
        }
        output.Raw('{');
        WriteType(schema, name);
        WriteProperties(schema);
        output.Raw('}');
    }

    private string? NameOf(Schema schema)
    {
        string? name = IsEnum(schema) ? schema.Parameter(AvroOptions.Enum) : schema.Name;
        if (schema.Type != DataType.Struct && !IsEnum(schema) && !IsFixed(schema))
            return null;
        if (name is not null)
            return name.LastIndexOf('.') is var dot && dot < 0
                ? "." + options.Scrub(name)
                : name[..(dot + 1)] + options.Scrub(name[(dot + 1)..]);
        inventedNames.TryAdd(schema, AvroOptions.UnnamedRecord + (inventedNames.Count == 0 ? "" : $"{inventedNames.Count + 1}"));
        return inventedNames[schema];
    }

    private bool IsEnum(Schema schema) =>
        options.IsEnhanced && schema.Type == DataType.String && schema.Parameter(AvroOptions.Enum) is not null;

    private static bool IsFixed(Schema schema) =>
        schema is { Type: DataType.Bytes, Name: not null } && schema.Parameter(AvroOptions.FixedSize) is not null;

    private void WriteType(Schema schema, string? name)
    {
        Text("type", TypeOf(schema));
        if (name is not null)
            WriteName(name);
        if (schema.Type == DataType.Struct)
        {
            Text("doc", schema.Parameter(AvroOptions.RecordDoc));
            WriteFields(
                schema.Fields.Select(field =>
                    (options.Scrub(field.Name), field.Schema, schema.Parameter(AvroOptions.FieldDoc + field.Name))
                )
            );
        }
        else if (IsEnum(schema))
            WriteSymbols(schema);
        else if (IsFixed(schema))
            Number("size", int.Parse(schema.Parameter(AvroOptions.FixedSize)!, CultureInfo.InvariantCulture));
        else if (schema.Type == DataType.Map && !IsPlainMap(schema))
            WriteEntries(schema);
        else if (schema.ValueSchema is { } content)
        {
            output.Name(schema.Type == DataType.Map ? "values" : "items");
            Write(content);
        }
    }

    private string TypeOf(Schema schema) =>
        schema.Type switch
        {
            DataType.Int8 or DataType.Int16 or DataType.Int32 => "int",
            DataType.Int64 => "long",
            DataType.String when IsEnum(schema) => "enum",
            DataType.Bytes when IsFixed(schema) => "fixed",
            DataType.Map when !IsPlainMap(schema) => "array",
            DataType.Struct => "record",
            _ => JsonValueWriter.TypeNames[(int)schema.Type],
        };

    private void WriteName(string name)
    {
        Text("name", name[(name.LastIndexOf('.') + 1)..]);
        Text("namespace", name[..Math.Max(0, name.LastIndexOf('.'))]);
    }

    private void WriteFields(IEnumerable<(string Name, Schema Schema, string? Doc)> fields)
    {
        output.Name("fields");
        output.Raw('[');
        foreach ((string name, Schema schema, string? doc) in fields)
        {
            output.Separate();
            output.Raw('{');
            Text("name", name);
            output.Name("type");
            Write(schema);
            Text("doc", doc);
            if (schema.IsOptional || schema.DefaultValue is not null)
            {
                output.Name("default");
                WriteDefault(schema, schema.IsOptional && !HasDefault(schema) ? null : schema.DefaultValue);
            }
            output.Raw('}');
        }
        output.Raw(']');
    }

    private void WriteSymbols(Schema schema)
    {
        output.Name("symbols");
        new JsonValueWriter(output, false, false).WriteValue(
            null,
            schema
                .Parameters.Where(static entry => entry.Key.StartsWith(AvroOptions.Enum + ".", StringComparison.Ordinal))
                .Select(static entry => entry.Value)
                .ToArray()
        );
    }

    // Confluent gives the entries of all unnamed maps one name, and so cannot write two kinds of them. Here the second kind gets a number.
    private void WriteEntries(Schema map)
    {
        Schema entry = Schema.Struct(("key", map.KeySchema!), ("value", map.ValueSchema!));
        string first = map.Name ?? $"{AvroOptions.Package}.{AvroOptions.MapEntry}",
            name = first;
        for (int number = 2; defined.TryGetValue(name, out Schema? other) && other != entry; number++)
            name = $"{first}{number}";
        output.Name("items");
        if (!defined.TryAdd(name, entry))
        {
            output.String(name);
            return;
        }
        output.Raw('{');
        Text("type", "record");
        WriteName(name);
        WriteFields(entry.Fields.Select(static field => (field.Name, field.Schema, (string?)null)));
        Text("connect.internal.type", map.Name is null && name == first ? null : AvroOptions.MapEntry);
        output.Raw('}');
    }

    private void WriteProperties(Schema schema)
    {
        int precision = int.TryParse(schema.Parameter(AvroOptions.Precision), CultureInfo.InvariantCulture, out int given)
            ? given
            : AvroOptions.DefaultPrecision;
        bool isDecimal = schema.Logical == LogicalType.Decimal && schema.Scale >= 0 && schema.Scale <= precision;
        Number("scale", isDecimal ? schema.Scale : null);
        Number("precision", isDecimal ? precision : null);
        if (options.HasMetadata)
            WriteMetadata(schema);
        Text(
            "logicalType",
            schema.Logical switch
            {
                LogicalType.Decimal when isDecimal => "decimal",
                LogicalType.Date => "date",
                LogicalType.Time => "time-millis",
                LogicalType.Timestamp => "timestamp-millis",
                _ => null,
            }
        );
    }

    private void WriteMetadata(Schema schema)
    {
        Text("connect.doc", schema.Doc);
        Number("connect.version", schema.Version);
        if (schema.Parameters.Where(static entry => entry.Key != AvroOptions.FieldDefault).ToArray() is [_, ..] parameters)
        {
            output.Name("connect.parameters");
            output.Raw('{');
            foreach ((string key, string value) in parameters)
                Text(key, value);
            output.Raw('}');
        }
        if (schema.DefaultValue is not null && schema.Parameter(AvroOptions.FieldDefault) is null)
        {
            output.Name("connect.default");
            WriteDefault(schema, schema.DefaultValue);
        }
        Text("connect.name", schema.Name);
        Text("connect.type", schema.Type is DataType.Int8 or DataType.Int16 ? Schema.TypeName(schema.Type) : null);
    }

    private void WriteDefault(Schema schema, object? value) =>
        new JsonValueWriter(output, false, false).WriteValue(null, DefaultOf(schema, value));

    // Avro writes the bytes of a default as the characters up to U+00FF.
    private object? DefaultOf(Schema schema, object? value) =>
        value switch
        {
            Instant instant => instant.ToNumber(schema.Logical),
            BigDecimal number => Encoding.Latin1.GetString(SchemaCheck.BytesOf(schema, number)),
            byte[] bytes => Encoding.Latin1.GetString(bytes),
            Struct content => schema.Fields.ToDictionary(
                object (field) => options.Scrub(field.Name),
                field => DefaultOf(field.Schema, content.Get(field))
            ),
            IReadOnlyList<object?> elements => elements.Select(element => DefaultOf(schema.ValueSchema!, element)).ToArray(),
            IReadOnlyDictionary<object, object?> map when IsPlainMap(schema) => map.ToDictionary(
                static entry => entry.Key,
                entry => DefaultOf(schema.ValueSchema!, entry.Value)
            ),
            IReadOnlyDictionary<object, object?> map => map.Select(entry => new Dictionary<object, object?>
                {
                    ["key"] = DefaultOf(schema.KeySchema!, entry.Key),
                    ["value"] = DefaultOf(schema.ValueSchema!, entry.Value),
                })
                .ToArray(),
            _ => value,
        };

    private void Text(string name, string? value)
    {
        if (value is null)
            return;
        output.Name(name);
        output.String(value);
    }

    private void Number(string name, int? value)
    {
        if (value is null)
            return;
        output.Name(name);
        output.Integer(value.Value);
    }
}
