namespace Moldau.Schemas.Avro;

/// <summary>Represents a value of an enum.</summary>
public sealed class AvroSymbol
{
    internal AvroSymbol(AvroEnumSchema schema, string name)
    {
        Schema = schema;
        Name = name;
    }

    /// <summary>Gets the enum.</summary>
    public AvroEnumSchema Schema { get; }

    /// <summary>Gets the symbol.</summary>
    public string Name { get; }

    /// <inheritdoc/>
    public override string ToString() => Name;
}

/// <summary>Represents a value of a fixed type.</summary>
public sealed class AvroFixed
{
    /// <summary>Initializes a value.</summary>
    /// <exception cref="SchemaDataException">The type has another number of bytes.</exception>
    public AvroFixed(AvroFixedSchema schema, byte[] bytes)
    {
        if (bytes.Length != schema.Size)
            throw new SchemaDataException($"'{schema.Name}' has {schema.Size} bytes, not {bytes.Length}");
        Schema = schema;
        Bytes = bytes;
    }

    /// <summary>Gets the type.</summary>
    public AvroFixedSchema Schema { get; }

    /// <summary>Gets the bytes.</summary>
    public byte[] Bytes { get; }
}
