using System.Text.Json;

namespace Moldau.Schemas.Avro;

/// <summary>Represents a record.</summary>
public sealed class AvroRecordSchema : AvroNamedSchema
{
    private readonly Dictionary<string, AvroField> byName = new(StringComparer.Ordinal);

    internal AvroRecordSchema(AvroHeader header, bool isError)
        : base(AvroType.Record, header) => IsError = isError;

    /// <summary>Gets whether the record is an error of a remote procedure call.</summary>
    public bool IsError { get; }

    /// <summary>Gets the fields.</summary>
    public IReadOnlyList<AvroField> Fields { get; private set; } = [];

    /// <summary>Returns a field; null if the record has none with this name.</summary>
    public AvroField? Find(string name) => byName.GetValueOrDefault(name);

    /// <summary>Sets the fields. Called once, after the record was created: fields can have its type.</summary>
    internal void Complete(IReadOnlyList<AvroField> fields)
    {
        Fields = fields;
        foreach (AvroField field in fields)
            byName.Add(field.Name, field);
    }
}

/// <summary>Represents a field of a record.</summary>
public sealed class AvroField
{
    internal AvroField(int position, string name, AvroSchema schema)
    {
        Position = position;
        Name = name;
        Schema = schema;
    }

    /// <summary>Gets the position in the record.</summary>
    public int Position { get; }

    /// <summary>Gets the name.</summary>
    public string Name { get; }

    /// <summary>Gets the type.</summary>
    public AvroSchema Schema { get; }

    /// <summary>Gets the documentation.</summary>
    public string? Doc { get; internal init; }

    /// <summary>Gets the value of the field in data without it; null if there is none.</summary>
    public JsonElement? Default { get; internal init; }

    /// <summary>Gets how the field takes part in the order of records: ascending, descending or ignore.</summary>
    public string Order { get; internal init; } = "ascending";

    /// <summary>Gets earlier names, whose data this field reads.</summary>
    public IReadOnlyList<string> Aliases { get; internal init; } = [];

    /// <summary>Gets the properties that Avro does not define, in their order.</summary>
    public IReadOnlyDictionary<string, JsonElement> Properties { get; internal init; } = new OrderedDictionary<string, JsonElement>();
}
