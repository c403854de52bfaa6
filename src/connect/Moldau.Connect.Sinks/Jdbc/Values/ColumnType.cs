using System.Numerics;

namespace Moldau.Connect.Sinks.Jdbc.Values;

/// <summary>Specifies the families of PostgreSQL's types that treat values alike.</summary>
internal enum TypeKind
{
    /// <summary>A type that only PostgreSQL judges, such as <c>uuid</c> or an enum.</summary>
    Other,
    Integer,
    Numeric,
    Real,
    Double,
    Boolean,
    Text,
    Bytes,
    Json,
    Date,
    Time,
    Timestamp,
    Interval,
}

/// <summary>Describes the type of a column, with what it keeps of a value.</summary>
internal sealed class ColumnType
{
    private const int MicrosecondDigits = 6;

    /// <param name="name">
    /// The name from <c>format_type</c>, without a length: a cast to <c>varchar(5)</c> would cut a longer text instead of failing.
    /// </param>
    /// <param name="modifier">The column's <c>atttypmod</c>, which is negative if the type has no length or precision.</param>
    public ColumnType(string name, int modifier = -1)
    {
        Name = name;
        Element = name.EndsWith("[]", StringComparison.Ordinal) ? new(name[..^2], modifier) : null;
        Kind = KindOf(name);
        HasZone = name.EndsWith(" with time zone", StringComparison.Ordinal);
        Scale = ScaleOf(name, Kind, modifier);
        Limit = name == "numeric" && modifier >= 0 ? BigInteger.Pow(10, (modifier - 4) >> 16) : null;
        Length = Kind == TypeKind.Text && modifier >= 0 ? modifier - 4 : null;
        Bits = name switch
        {
            "smallint" => 16,
            "integer" => 32,
            _ => 64,
        };
    }

    public string Name { get; }

    public TypeKind Kind { get; }

    /// <summary>Gets the type of the elements of an array, and null for any other type.</summary>
    public ColumnType? Element { get; }

    /// <summary>Gets whether a time or timestamp is one with a time zone.</summary>
    public bool HasZone { get; }

    /// <summary>Gets the digits that a number or a time keeps after the point; null if it keeps all.</summary>
    public int? Scale { get; }

    /// <summary>Gets the number that the digits of a <c>numeric</c> must stay below; null if it has no precision.</summary>
    public BigInteger? Limit { get; }

    /// <summary>Gets the most characters of a text, or null.</summary>
    public int? Length { get; }

    /// <summary>Gets the size of an integer.</summary>
    public int Bits { get; }

    public bool IsTemporal => Kind is TypeKind.Date or TypeKind.Time or TypeKind.Timestamp or TypeKind.Interval;

    private static TypeKind KindOf(string name) =>
        name switch
        {
            "smallint" or "integer" or "bigint" => TypeKind.Integer,
            "numeric" or "money" => TypeKind.Numeric,
            "real" => TypeKind.Real,
            "double precision" => TypeKind.Double,
            "boolean" => TypeKind.Boolean,
            "text" or "character varying" or "bpchar" or "citext" or "name" or "\"char\"" => TypeKind.Text,
            "bytea" => TypeKind.Bytes,
            "json" or "jsonb" => TypeKind.Json,
            "date" => TypeKind.Date,
            "time without time zone" or "time with time zone" => TypeKind.Time,
            "timestamp without time zone" or "timestamp with time zone" => TypeKind.Timestamp,
            "interval" => TypeKind.Interval,
            _ => TypeKind.Other,
        };

    // Since PostgreSQL 15 the scale of a numeric has eleven bits with a sign. An interval has its fields above its precision.
    private static int? ScaleOf(string name, TypeKind kind, int modifier) =>
        kind switch
        {
            TypeKind.Integer => 0,
            TypeKind.Numeric when name == "money" => 2,
            TypeKind.Numeric when modifier >= 0 => (((modifier - 4) & 0x7ff) ^ 1024) - 1024,
            TypeKind.Time or TypeKind.Timestamp or TypeKind.Interval => Math.Min(modifier & 0xffff, MicrosecondDigits),
            _ => null,
        };
}
