using Moldau.DataFiles.Columns;

namespace Moldau.DataFiles.Parquet;

/// <summary>Specifies how Parquet stores a value.</summary>
internal enum PhysicalType
{
    Boolean,
    Int32,
    Int64,
    Int96,
    Float,
    Double,
    Bytes,
    FixedBytes,
}

/// <summary>Specifies the encodings that are written and read, by their numbers in Parquet.</summary>
internal enum PageEncoding
{
    Plain = 0,
    PlainDictionary = 2,
    Rle = 3,
    RleDictionary = 8,
}

/// <summary>Specifies the kinds of pages that are written and read, by their numbers in Parquet.</summary>
internal enum PageKind
{
    Data = 0,
    Dictionary = 2,
}

/// <summary>Represents a field on the way to a leaf, with the definition level at which it is not null and the lists around it.</summary>
internal readonly record struct PathStep(int Id, int Definition, int Repetition);

/// <summary>Represents a column of a Parquet file: a field without fields.</summary>
/// <param name="Length">The bytes of a value of <see cref="PhysicalType.FixedBytes"/>.</param>
internal record Leaf(PathStep[] Steps, PhysicalType Physical, int Length)
{
    public int Id => Steps[^1].Id;

    public int DefinitionMax => Steps[^1].Definition;

    public int RepetitionMax => Steps[^1].Repetition;

    public bool HasBytes => Physical >= PhysicalType.Bytes;
}

/// <summary>Represents a leaf of a table's schema.</summary>
/// <param name="Path">The fields from the top level to the leaf.</param>
internal sealed record TableLeaf(IcebergField[] Path, PathStep[] Steps, PhysicalType Physical, int Length) : Leaf(Steps, Physical, Length)
{
    public IcebergType Type => Path[^1].Type;

    public static TableLeaf[] AllOf(IcebergType schema) => [.. schema.Fields.SelectMany(static field => Below(field, [], [], 0, 0))];

    /// <summary>Returns the storage that Iceberg's specification gives a type.</summary>
    public static (PhysicalType Type, int Length) PhysicalOf(IcebergType type) =>
        type.Kind switch
        {
            TypeKind.Boolean => (PhysicalType.Boolean, 0),
            TypeKind.Int or TypeKind.Date => (PhysicalType.Int32, 0),
            TypeKind.Float => (PhysicalType.Float, 0),
            TypeKind.Double => (PhysicalType.Double, 0),
            TypeKind.Decimal when type.Precision <= Decimals.IntDigitsMax => (PhysicalType.Int32, 0),
            TypeKind.Decimal when type.Precision > Decimals.LongDigitsMax => (PhysicalType.FixedBytes, Decimals.BytesOf(type.Precision)),
            TypeKind.String or TypeKind.Binary => (PhysicalType.Bytes, 0),
            TypeKind.Uuid => (PhysicalType.FixedBytes, 16),
            TypeKind.Fixed => (PhysicalType.FixedBytes, type.Precision),
            _ => (PhysicalType.Int64, 0),
        };

    /// <summary>Returns the name of the repeated group in a list or map; null for other types.</summary>
    public static string? RepeatedGroupOf(IcebergType type) =>
        type.Kind switch
        {
            TypeKind.List => "list",
            TypeKind.Map => "key_value",
            _ => null,
        };

    private static IEnumerable<TableLeaf> Below(IcebergField field, IcebergField[] path, PathStep[] steps, int definition, int repetition)
    {
        definition += field.IsRequired ? 0 : 1;
        (path, steps) = ([.. path, field], [.. steps, new PathStep(field.Id, definition, repetition)]);
        int repeated = RepeatedGroupOf(field.Type) is null ? 0 : 1;
        (PhysicalType physical, int length) = PhysicalOf(field.Type);
        return field.Type.IsNested
            ? field.Type.Fields.SelectMany(child => Below(child, path, steps, definition + repeated, repetition + repeated))
            : [new TableLeaf(path, steps, physical, length)];
    }
}
