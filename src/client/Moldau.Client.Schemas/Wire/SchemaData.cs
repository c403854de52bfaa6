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

    /// <summary>Checks the rules of the schema with which a key or value was written, and fetches the schema if it is needed.</summary>
    public static async ValueTask PrepareAsync(
        SchemaRegistryClient registry,
        ReadOnlyMemory<byte> bytes,
        bool needsSchema,
        CancellationToken cancellation
    )
    {
        SchemaIdentifier id;
        try
        {
            id = Of(bytes).Id;
        }
        catch (FormatException)
        {
            // Deserialize throws it.
            return;
        }

        if (needsSchema && !registry.TryGet(id, out _))
            await registry.GetAsync(id, cancellation);
        await registry.CheckRulesAsync(id, writes: false, cancellation);
    }

    /// <summary>Returns the schema that <see cref="PrepareAsync"/> has fetched.</summary>
    public RegisteredSchema SchemaIn(SchemaRegistryClient registry) =>
        registry.TryGet(Id, out RegisteredSchema schema)
            ? schema
            : throw new InvalidOperationException("the schema is unknown: call PrepareAsync before Deserialize");
}
