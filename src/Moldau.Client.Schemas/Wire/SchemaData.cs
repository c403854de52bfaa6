namespace Moldau.Client.Schemas.Wire;

/// <summary>Represents a key or value that is split into the id of its schema and its data.</summary>
/// <param name="Id">The id.</param>
/// <param name="AfterId">What follows the id. It is the data, unless the id is in a header.</param>
/// <param name="Data">The data.</param>
internal readonly record struct SchemaData(SchemaIdentifier Id, ReadOnlyMemory<byte> AfterId, ReadOnlyMemory<byte> Data)
{
    /// <summary>Splits a key or value.</summary>
    /// <exception cref="FormatException">It has no id.</exception>
    public static SchemaData Of(ReadOnlyMemory<byte> bytes)
    {
        bool isInHeader = SchemaIdHeaders.TryFind(bytes, out byte[] header);
        ReadOnlyMemory<byte> rest = isInHeader ? header : bytes;
        SchemaIdentifier id = SchemaIdentifier.Read(ref rest);
        return new SchemaData(id, rest, isInHeader ? bytes : rest);
    }

    /// <summary>Fetches the schema with which a key or value was written, unless it is known.</summary>
    public static ValueTask FetchSchemaAsync(SchemaRegistryClient registry, ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
    {
        SchemaIdentifier id;
        try
        {
            id = Of(bytes).Id;
        }
        catch (FormatException)
        {
            // Deserialize throws it.
            return ValueTask.CompletedTask;
        }

        return registry.TryGet(id, out _) ? ValueTask.CompletedTask : new ValueTask(registry.GetAsync(id, cancellation));
    }

    /// <summary>Returns the schema that <see cref="FetchSchemaAsync"/> has fetched.</summary>
    public RegisteredSchema SchemaIn(SchemaRegistryClient registry) =>
        registry.TryGet(Id, out RegisteredSchema schema)
            ? schema
            : throw new InvalidOperationException("the schema is unknown: call PrepareAsync before Deserialize");
}
