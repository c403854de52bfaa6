using System.Collections.Frozen;
using System.Globalization;

namespace Moldau.Connect.Data;

/// <summary>
/// Describes a value of Connect's data model. Schemas are immutable and equal by content. Make a variant with <c>with</c>, as in
/// <c>Schema.String with { Name = "io.debezium.data.Uuid", Version = 1 }</c>.
/// </summary>
/// <remarks>Create a schema once and share it among records: converters and transformations cache their work for each schema.</remarks>
public sealed record Schema
{
    private const string DecimalName = "org.apache.kafka.connect.data.Decimal";
    private const string DateName = "org.apache.kafka.connect.data.Date";
    private const string TimeName = "org.apache.kafka.connect.data.Time";
    private const string TimestampName = "org.apache.kafka.connect.data.Timestamp";

    private readonly Field[] fields = [];
    private readonly FrozenDictionary<string, Field> fieldsByName = FrozenDictionary<string, Field>.Empty;

    // Only what "with" cannot change counts, so that a copy keeps the value.
    private readonly int shapeHash;

    private Schema(DataType type, Schema? keySchema = null, Schema? valueSchema = null)
    {
        Type = type;
        KeySchema = keySchema;
        ValueSchema = valueSchema;
        shapeHash = HashCode.Combine(type, keySchema, valueSchema);
    }

    private Schema(Field[] fields)
    {
        Type = DataType.Struct;
        this.fields = fields;
        Dictionary<string, Field> byName = new(fields.Length, StringComparer.Ordinal);
        foreach (Field field in fields)
        {
            if (!byName.TryAdd(field.Name, field))
                throw new DataException($"a struct cannot have two fields named '{field.Name}'");
            shapeHash = HashCode.Combine(shapeHash, field.Name, field.Schema);
        }
        fieldsByName = byName.ToFrozenDictionary(StringComparer.Ordinal);
    }

    /// <summary>Gets the schema of a required <see cref="sbyte"/>.</summary>
    public static Schema Int8 { get; } = new(DataType.Int8);

    /// <summary>Gets the schema of a required <see cref="short"/>.</summary>
    public static Schema Int16 { get; } = new(DataType.Int16);

    /// <summary>Gets the schema of a required <see cref="int"/>.</summary>
    public static Schema Int32 { get; } = new(DataType.Int32);

    /// <summary>Gets the schema of a required <see cref="long"/>.</summary>
    public static Schema Int64 { get; } = new(DataType.Int64);

    /// <summary>Gets the schema of a required <see cref="float"/>.</summary>
    public static Schema Float32 { get; } = new(DataType.Float32);

    /// <summary>Gets the schema of a required <see cref="double"/>.</summary>
    public static Schema Float64 { get; } = new(DataType.Float64);

    /// <summary>Gets the schema of a required <see cref="bool"/>.</summary>
    public static Schema Boolean { get; } = new(DataType.Boolean);

    /// <summary>Gets the schema of a required <see cref="string"/>.</summary>
    public static Schema String { get; } = new(DataType.String);

    /// <summary>Gets the schema of a required array of bytes.</summary>
    public static Schema Bytes { get; } = new(DataType.Bytes);

    /// <summary>Gets the schema of a required day: an <see cref="Instant"/> at midnight UTC, which is written as days since 1970.</summary>
    public static Schema Date { get; } = Int32 with { Name = DateName, Version = 1 };

    /// <summary>Gets the schema of a required time of day: an <see cref="Instant"/> on 1 January 1970, which is written as milliseconds.</summary>
    public static Schema Time { get; } = Int32 with { Name = TimeName, Version = 1 };

    /// <summary>Gets the schema of a required <see cref="Instant"/>, which is written as milliseconds since 1970.</summary>
    public static Schema Timestamp { get; } = Int64 with { Name = TimestampName, Version = 1 };

    /// <summary>Gets the type.</summary>
    public DataType Type { get; }

    /// <summary>Gets the logical type, which follows from <see cref="Name"/>.</summary>
    public LogicalType Logical { get; private init; }

    /// <summary>Gets whether a value may be null.</summary>
    public bool IsOptional { get; init; }

    /// <summary>Gets the value that readers use in place of null, or null.</summary>
    public object? DefaultValue { get; init; }

    /// <summary>Gets the name, which says what the values mean, or null.</summary>
    public string? Name
    {
        get;
        init
        {
            field = value;
            Logical = value switch
            {
                DecimalName => LogicalType.Decimal,
                DateName => LogicalType.Date,
                TimeName => LogicalType.Time,
                TimestampName => LogicalType.Timestamp,
                _ => LogicalType.None,
            };
        }
    }

    /// <summary>Gets the version, or null.</summary>
    public int? Version { get; init; }

    /// <summary>Gets the documentation, or null.</summary>
    public string? Doc { get; init; }

    /// <summary>Gets the parameters, in the order in which converters write them.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> Parameters { get; init; } = [];

    /// <summary>Gets the fields of a struct. Other types have none.</summary>
    public IReadOnlyList<Field> Fields => fields;

    /// <summary>Gets the schema of a map's keys. It is null for other types.</summary>
    public Schema? KeySchema { get; }

    /// <summary>Gets the schema of an array's elements or a map's values. It is null for other types.</summary>
    public Schema? ValueSchema { get; }

    /// <summary>Gets the scale of a decimal.</summary>
    /// <exception cref="DataException">The schema has no valid parameter <c>scale</c>.</exception>
    public int Scale =>
        int.TryParse(Parameter("scale"), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int scale)
            ? scale
            : throw new DataException($"the schema of a decimal needs an integer as its parameter 'scale', but has '{Parameter("scale")}'");

    internal ReadOnlySpan<Field> FieldSpan => fields;

    /// <summary>Returns the schema of a required <see cref="BigDecimal"/>, which is written as its unscaled value.</summary>
    /// <param name="scale">The number of digits after the point. Each value must have this scale.</param>
    public static Schema Decimal(int scale) =>
        Bytes with
        {
            Name = DecimalName,
            Version = 1,
            Parameters = [new("scale", scale.ToString(CultureInfo.InvariantCulture))],
        };

    /// <summary>Returns the schema of a required array.</summary>
    public static Schema Array(Schema elements) => new(DataType.Array, valueSchema: elements);

    /// <summary>Returns the schema of a required map.</summary>
    public static Schema Map(Schema keys, Schema values) => new(DataType.Map, keys, values);

    /// <summary>Returns the schema of a required struct.</summary>
    /// <exception cref="DataException">Two fields have the same name.</exception>
    public static Schema Struct(params IEnumerable<(string Name, Schema Schema)> fields) =>
        new([.. fields.Select(static (field, index) => new Field(field.Name, index, field.Schema))]);

    /// <summary>Returns this schema with null allowed.</summary>
    public Schema Optional() => IsOptional ? this : this with { IsOptional = true };

    /// <summary>Returns this schema with one more parameter, or with a new value for one that it has.</summary>
    public Schema WithParameter(string key, string value)
    {
        if (Parameter(key) is null)
            return this with { Parameters = [.. Parameters, new(key, value)] };
        return this with { Parameters = [.. Parameters.Select(parameter => parameter.Key == key ? new(key, value) : parameter)] };
    }

    /// <summary>Returns the value of a parameter, or null.</summary>
    public string? Parameter(string key)
    {
        for (int i = 0; i < Parameters.Count; i++)
        {
            if (Parameters[i].Key == key)
                return Parameters[i].Value;
        }
        return null;
    }

    /// <summary>Returns the field with a name, or null.</summary>
    public Field? Field(string name) => fieldsByName.GetValueOrDefault(name);

    /// <summary>Checks that a value, with all that it contains, fits this schema.</summary>
    /// <exception cref="DataException">The value does not fit.</exception>
    public void Validate(object? value) => SchemaCheck.Validate(this, value, "the value");

    /// <inheritdoc/>
    public bool Equals(Schema? other) =>
        ReferenceEquals(this, other)
        || (
            other is not null
            && (IsOptional, Name, Version, Doc) == (other.IsOptional, other.Name, other.Version, other.Doc)
            && HasShapeOf(other)
            && ValueComparer.Instance.Equals(DefaultValue, other.DefaultValue)
            && Parameters.Count == other.Parameters.Count
            && Parameters.All(parameter => other.Parameter(parameter.Key) == parameter.Value)
        );

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(shapeHash, IsOptional, Name?.Length, Version);

    /// <inheritdoc/>
    public override string ToString() => Name is null ? TypeName(Type) : $"{Name} ({TypeName(Type)})";

    internal static string TypeName(DataType type) => type.ToString().ToLowerInvariant();

    /// <summary>Returns whether both have the same type, with equal fields or elements.</summary>
    internal bool HasShapeOf(Schema other)
    {
        if (shapeHash != other.shapeHash || Type != other.Type || fields.Length != other.fields.Length)
            return false;
        for (int i = 0; !ReferenceEquals(fields, other.fields) && i < fields.Length; i++)
        {
            if (fields[i].Name != other.fields[i].Name || fields[i].Schema != other.fields[i].Schema)
                return false;
        }
        return KeySchema == other.KeySchema && ValueSchema == other.ValueSchema;
    }
}
