using Moldau.DataFiles.Columns;
using Moldau.Schemas;

namespace Moldau.Tables.Decoding;

/// <summary>
/// Represents a part of a record's schema as the column that it needs. Shapes form a tree, in which a named type appears once for each use.
/// Each language derives a class that says how to read the part.
/// </summary>
internal class Shape(TypeKind kind, params Shape[] children)
{
    /// <summary>The levels below which a value is kept as JSON text.</summary>
    public const int DepthMax = 24;

    /// <summary>The most shapes of a schema, and fields of a table at any depth.</summary>
    public const int CountMax = 5000;

    public TypeKind Kind => kind;

    /// <summary>Gets the fields of a struct, the element of a list, or the key and value of a map.</summary>
    public Shape[] Children => children;

    /// <summary>Gets or sets the name in the struct around it.</summary>
    public string Name { get; set; } = "";

    /// <summary>Gets or sets earlier names.</summary>
    public IReadOnlyList<string> Aliases { get; set; } = [];

    public int Precision { get; init; }

    public int Scale { get; init; }

    /// <summary>Gets whether this is a struct of which at most one field is set.</summary>
    public bool IsUnion { get; init; }

    /// <summary>Gets whether the only value is null, so that a field needs no column.</summary>
    public bool IsNull { get; init; }

    /// <summary>Gets whether a string holds any value as its JSON text.</summary>
    public bool IsJson { get; init; }

    /// <summary>
    /// Gets whether a logical type of Kafka Connect makes a <c>long</c> a time of day, or a <c>string</c> a decimal. Without its schema the
    /// same field has the same type of column, and another encoding.
    /// </summary>
    public bool IsLogical { get; init; }

    /// <summary>Gets whether this is a whole key or value as the record has it, so that its text and its bytes are the same encoding.</summary>
    public bool IsRaw { get; init; }

    public bool IsRecord => kind == TypeKind.Struct && !IsUnion;

    public string TypeName => IsUnion ? "union" : IcebergType.NameOf(kind);

    /// <summary>Returns the part that some positions lead to.</summary>
    public Shape At(IEnumerable<int> path) => path.Aggregate(this, static (part, position) => part.Children[position]);

    /// <summary>Returns whether only this language calls a change between the shape and a type of another kind compatible.</summary>
    public virtual bool IsCompatibleWith(IcebergType type) => false;

    /// <summary>Counts a shape. A few named types that use each other twice would expand to millions.</summary>
    public static void Count(ref int count)
    {
        if (++count > CountMax)
            throw new SchemaDataException($"the schema has more than {CountMax} fields");
    }
}
