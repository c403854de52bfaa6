using System.Buffers.Binary;

namespace Moldau.Client.Schemas.Wire;

/// <summary>Represents the id of a schema in a record.</summary>
/// <param name="Id">The id in the registry; -1 if there is only a global one.</param>
/// <param name="Guid">The global id.</param>
internal readonly record struct SchemaIdentifier(int Id, Guid Guid)
{
    /// <summary>The number of bytes before the data: a zero and the id.</summary>
    public const int PrefixBytes = 5;

    /// <summary>Gets a subject that has the schema, which tells the context of the id; null if it is unknown.</summary>
    public string? Subject { get; init; }

    /// <summary>Gets where the registry has the schema.</summary>
    public string Path =>
        Id < 0 ? $"schemas/guids/{Guid}"
        : Subject is null ? $"schemas/ids/{Id}"
        : $"schemas/ids/{Id}?subject={Uri.EscapeDataString(Subject)}";

    /// <summary>Reads an id in one of the two forms, and moves the data behind it.</summary>
    /// <exception cref="FormatException">The data does not begin with an id.</exception>
    public static SchemaIdentifier Read(ref ReadOnlyMemory<byte> data)
    {
        ReadOnlySpan<byte> bytes = data.Span;
        SchemaIdentifier id;
        switch (bytes)
        {
            case [0, _, _, _, _, ..]:
                id = new SchemaIdentifier(BinaryPrimitives.ReadInt32BigEndian(bytes[1..]), default);
                data = data[PrefixBytes..];
                return id;
            case [1, ..] when bytes.Length >= 17:
                id = new SchemaIdentifier(-1, new Guid(bytes[1..17], bigEndian: true));
                data = data[17..];
                return id;
            default:
                throw new FormatException(
                    "the data does not begin with the id of a schema: it was written without a registry, or the id is in a header, which needs SchemaIdHeaders among the interceptors of the consumer"
                );
        }
    }

    public void Write(Span<byte> target)
    {
        target[0] = 0;
        BinaryPrimitives.WriteInt32BigEndian(target[1..], Id);
    }

    public override string ToString() => Id < 0 ? $"{Guid}" : $"{Id}";
}
