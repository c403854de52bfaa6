namespace Moldau.Connect.Postgres;

/// <summary>Returns the value of PostgreSQL's text in UTF-8, or null if the field cannot hold it, as a decimal cannot hold NaN.</summary>
/// <exception cref="FormatException">The text is not of this type.</exception>
/// <exception cref="OverflowException">The value is too large for the field.</exception>
internal delegate object? TextParser(ReadOnlySpan<byte> text);

/// <summary>Represents a type of PostgreSQL.</summary>
internal sealed record SqlType(string Name)
{
    /// <summary>Gets the type that a domain restricts.</summary>
    public SqlType? Base { get; init; }

    public int BaseModifier { get; init; } = -1;

    public SqlType? Element { get; init; }

    /// <summary>Gets the labels of an enum.</summary>
    public string[]? Labels { get; init; }

    /// <summary>Gets whether JDBC counts the type as characters, so that Debezium masks it.</summary>
    public bool IsCharacters => Resolve(-1).Type is { Labels: not null } or { Name: "text" or "varchar" or "bpchar" or "char" or "name" };

    /// <summary>Returns the type beneath all domains, with the modifier that applies to it.</summary>
    public (SqlType Type, int Modifier) Resolve(int modifier) => Base?.Resolve(modifier >= 0 ? modifier : BaseModifier) ?? (this, modifier);
}

/// <summary>Represents the form that a type takes in records.</summary>
/// <param name="Schema">The schema of a required field.</param>
/// <param name="Parse">Reads a value.</param>
/// <param name="Zero">What a required field holds if PostgreSQL has not sent it, as in the old row of a delete.</param>
internal sealed record ColumnType(Schema Schema, TextParser Parse, object Zero)
{
    /// <summary>Gets what stands for an unchanged TOAST value, or null if the type has no room for the placeholder.</summary>
    public object? Unavailable { get; init; }

    /// <summary>Gets whether the text is that of an array, and the value a list of its elements.</summary>
    public bool IsArray { get; init; }

    public static ColumnType Of(Schema schema, TextParser parse, ReadOnlySpan<byte> zero) => new(schema, parse, parse(zero)!);

    /// <summary>Returns one of Debezium's semantic types, whose name begins with <c>io.debezium.</c></summary>
    public static Schema Named(Schema plain, string name) => plain with { Name = "io.debezium." + name, Version = 1 };
}
