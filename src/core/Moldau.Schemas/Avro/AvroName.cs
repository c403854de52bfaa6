namespace Moldau.Schemas.Avro;

/// <summary>Represents the name of a record, enum or fixed type.</summary>
public sealed record AvroName
{
    private AvroName(string? @namespace, string name)
    {
        Namespace = string.IsNullOrEmpty(@namespace) ? null : @namespace;
        Name = name;
        FullName = Namespace is null ? name : $"{Namespace}.{name}";
    }

    /// <summary>Gets the namespace; null if the name has none.</summary>
    public string? Namespace { get; }

    /// <summary>Gets the name without its namespace.</summary>
    public string Name { get; }

    /// <summary>Gets the name with its namespace.</summary>
    public string FullName { get; }

    /// <summary>Returns the name that a text stands for: one with a dot contains its namespace, another one belongs to that around it.</summary>
    internal static AvroName Resolve(string text, string? around)
    {
        int dot = text.LastIndexOf('.');
        return dot < 0 ? new AvroName(around, text) : new AvroName(text[..dot], text[(dot + 1)..]);
    }

    /// <summary>Returns the shortest text that stands for the name within a namespace.</summary>
    internal string Within(string? around) =>
        Namespace is not null && Namespace == around && !AvroTypeNames.IsTypeName(Name) ? Name : FullName;

    /// <inheritdoc/>
    public override string ToString() => FullName;
}
