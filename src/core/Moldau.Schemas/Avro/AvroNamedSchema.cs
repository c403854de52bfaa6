using System.Text.Json;

namespace Moldau.Schemas.Avro;

/// <summary>Represents a type with a name: a record, an enum or a fixed type.</summary>
public abstract class AvroNamedSchema : AvroSchema
{
    private protected AvroNamedSchema(AvroType type, AvroHeader header, int size = 0)
        : base(type, header.Properties, size)
    {
        Name = header.Name;
        Aliases = header.Aliases;
        Doc = header.Doc;
    }

    /// <summary>Gets the name.</summary>
    public AvroName Name { get; }

    /// <summary>Gets earlier names, whose data this type reads.</summary>
    public IReadOnlyList<AvroName> Aliases { get; }

    /// <summary>Gets the documentation.</summary>
    public string? Doc { get; }

    /// <inheritdoc/>
    public override string FullName => Name.FullName;
}

/// <summary>Represents what all named types have.</summary>
internal sealed record AvroHeader(
    AvroName Name,
    IReadOnlyList<AvroName> Aliases,
    string? Doc,
    IReadOnlyDictionary<string, JsonElement>? Properties
);

/// <summary>Represents an enum.</summary>
public sealed class AvroEnumSchema : AvroNamedSchema
{
    internal AvroEnumSchema(AvroHeader header, IReadOnlyList<string> symbols, string? defaultSymbol)
        : base(AvroType.Enum, header)
    {
        Symbols = symbols;
        Default = defaultSymbol;
        Values = [.. symbols.Select(symbol => new AvroSymbol(this, symbol))];
    }

    /// <summary>Gets the symbols.</summary>
    public IReadOnlyList<string> Symbols { get; }

    /// <summary>Gets the symbol that stands for those that this schema does not have.</summary>
    public string? Default { get; }

    /// <summary>Gets the values, in the order of the symbols.</summary>
    internal AvroSymbol[] Values { get; }

    /// <summary>Gets the position of each symbol.</summary>
    internal Dictionary<string, int> Positions =>
        field ??= Symbols.Index().ToDictionary(static each => each.Item, static each => each.Index, StringComparer.Ordinal);
}

/// <summary>Represents a fixed number of bytes.</summary>
public sealed class AvroFixedSchema : AvroNamedSchema
{
    internal AvroFixedSchema(AvroHeader header, int size)
        : base(AvroType.Fixed, header, size) => Size = size;

    /// <summary>Gets the number of bytes.</summary>
    public int Size { get; }
}
