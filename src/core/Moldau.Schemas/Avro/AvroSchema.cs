using System.Text.Json;

namespace Moldau.Schemas.Avro;

/// <summary>Represents an Avro schema. Immutable. Types can contain themselves, by way of the fields of a record.</summary>
/// <example><code>
/// var order = (AvroRecordSchema)AvroSchema.Parse("""{"type":"record","name":"Order","fields":[{"name":"number","type":"long"}]}""");
/// </code></example>
public abstract class AvroSchema
{
    private protected AvroSchema(AvroType type, IReadOnlyDictionary<string, JsonElement>? properties, int size = 0)
    {
        Type = type;
        Properties = properties ?? new OrderedDictionary<string, JsonElement>();
        LogicalType = AvroLogicalType.Find(type, size, Properties);
    }

    /// <summary>Gets the type.</summary>
    public AvroType Type { get; }

    /// <summary>Gets the logical type; null if there is none, or none that is valid for the type, which Avro ignores.</summary>
    public AvroLogicalType? LogicalType { get; }

    /// <summary>Gets the properties that Avro does not define, in their order, and those of the logical type.</summary>
    public IReadOnlyDictionary<string, JsonElement> Properties { get; }

    /// <summary>Gets what unions call this type: its full name.</summary>
    public virtual string FullName => AvroTypeNames.NameOf(Type);

    /// <summary>Reads the text of a schema.</summary>
    /// <param name="text">The schema as JSON.</param>
    /// <param name="references">Texts of schemas whose types this one uses, each after those that it uses itself.</param>
    /// <exception cref="SchemaException">The schema is invalid.</exception>
    public static AvroSchema Parse(string text, params IEnumerable<string> references)
    {
        var parser = new AvroParser(strict: true);
        foreach (string reference in references)
            parser.Parse(reference);
        return parser.Parse(text);
    }

    /// <summary>Returns the text of the schema without blanks, as Avro for Java prints it.</summary>
    public override string ToString() => AvroPrinter.Print(this);
}

/// <summary>Represents a type that needs no more than its name.</summary>
public sealed class AvroPrimitiveSchema : AvroSchema
{
    private static readonly AvroPrimitiveSchema[] Plain =
    [
        .. Enum.GetValues<AvroType>()
            .Where(static type => type <= AvroType.String)
            .Select(static type => new AvroPrimitiveSchema(type, null)),
    ];

    internal AvroPrimitiveSchema(AvroType type, IReadOnlyDictionary<string, JsonElement>? properties)
        : base(type, properties) { }

    /// <summary>Returns a type without properties.</summary>
    internal static AvroPrimitiveSchema Of(AvroType type) => Plain[(int)type];
}

/// <summary>Represents an array.</summary>
public sealed class AvroArraySchema : AvroSchema
{
    internal AvroArraySchema(AvroSchema items, IReadOnlyDictionary<string, JsonElement>? properties)
        : base(AvroType.Array, properties) => Items = items;

    /// <summary>Gets the type of the items.</summary>
    public AvroSchema Items { get; }
}

/// <summary>Represents a map.</summary>
public sealed class AvroMapSchema : AvroSchema
{
    internal AvroMapSchema(AvroSchema values, IReadOnlyDictionary<string, JsonElement>? properties)
        : base(AvroType.Map, properties) => Values = values;

    /// <summary>Gets the type of the values.</summary>
    public AvroSchema Values { get; }
}

/// <summary>Represents a union.</summary>
public sealed class AvroUnionSchema : AvroSchema
{
    internal AvroUnionSchema(IReadOnlyList<AvroSchema> branches)
        : base(AvroType.Union, null) => Branches = branches;

    /// <summary>Gets the types, one of which a value has.</summary>
    public IReadOnlyList<AvroSchema> Branches { get; }

    internal AvroUnionIndex Index => field ??= new AvroUnionIndex(Branches);
}
