namespace Moldau.Connect.Data;

/// <summary>Represents a field of a struct's schema.</summary>
public sealed class Field
{
    internal Field(string name, int index, Schema schema)
    {
        Name = name;
        Index = index;
        Schema = schema;
    }

    /// <summary>Gets the name.</summary>
    public string Name { get; }

    /// <summary>Gets the position among the fields, from 0.</summary>
    public int Index { get; }

    /// <summary>Gets the schema of the field's values.</summary>
    public Schema Schema { get; }

    /// <summary>Gets or sets the name as the JSON converter writes it, with a comma before it and a colon after it.</summary>
    internal byte[]? JsonName { get; set; }

    /// <inheritdoc/>
    public override string ToString() => $"{Name}: {Schema}";
}

/// <summary>Represents a value with its schema. Data without a schema, such as plain JSON, has none.</summary>
/// <param name="Schema">The schema, or null.</param>
/// <param name="Value">The value, of a .NET type that <see cref="DataType"/> names.</param>
public readonly record struct SchemaAndValue(Schema? Schema, object? Value);
