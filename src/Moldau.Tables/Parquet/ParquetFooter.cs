using System.Buffers;
using System.Text;
using Moldau.Tables.Iceberg;

namespace Moldau.Tables.Parquet;

/// <summary>Represents a row group that was written.</summary>
internal sealed record RowGroup(long Rows, IReadOnlyList<Chunk> Chunks);

/// <summary>Writes the <c>FileMetaData</c> of a Parquet file, with Iceberg's id on every field.</summary>
internal static class ParquetFooter
{
    private const int Zstd = 6,
        Repeated = 2;

    public static void Write(IcebergType schema, IReadOnlyList<RowGroup> groups, IBufferWriter<byte> target)
    {
        var thrift = new ThriftWriter(target);
        int elements = 1 + schema.Descendants().Sum(static field => TableLeaf.RepeatedGroupOf(field.Type) is null ? 1 : 2);
        thrift.Int(1, 1).List(2, ThriftType.Struct, elements).Begin().Text(4, "table").Int(5, schema.Fields.Count).End();
        foreach (IcebergField field in schema.Descendants())
            WriteField(thrift, field);
        thrift.Long(3, groups.Sum(static group => group.Rows)).List(4, ThriftType.Struct, groups.Count);
        foreach (RowGroup group in groups)
        {
            thrift.Begin().List(1, ThriftType.Struct, group.Chunks.Count);
            foreach (Chunk chunk in group.Chunks)
                WriteChunk(thrift, chunk);
            thrift.Long(2, group.Chunks.Sum(static chunk => chunk.PlainBytes)).Long(3, group.Rows);
            thrift.Long(5, group.Chunks[0].Start).Long(6, group.Chunks.Sum(static chunk => chunk.Bounds.SizeBytes)).End();
        }
        // Java's reader wants this form of the writer's name, and an order for each leaf, before it trusts bounds.
        int leaves = schema.Descendants().Count(static field => !field.Type.IsNested);
        thrift.Text(6, "moldau version 1.0.0 (build tables)").List(7, ThriftType.Struct, leaves);
        for (int i = 0; i < leaves; i++)
            thrift.Begin().Begin(1).End().End();
        thrift.End();
    }

    private static void WriteField(ThriftWriter thrift, IcebergField field)
    {
        IcebergType type = field.Type;
        string? group = TableLeaf.RepeatedGroupOf(type);
        (PhysicalType physical, int length) = TableLeaf.PhysicalOf(type);
        thrift.Begin();
        if (!type.IsNested)
            thrift.Int(1, (int)physical);
        if (length > 0)
            thrift.Int(2, length);
        thrift.Int(3, field.IsRequired ? 0 : 1).Text(4, field.Name);
        if (type.IsNested)
            thrift.Int(5, group is null ? type.Fields.Count : 1);
        (int? converted, int? logical) = AnnotationOf(type.Kind);
        if (converted is not null)
            thrift.Int(6, converted.Value);
        if (type.Kind == TypeKind.Decimal)
            thrift.Int(7, type.Scale).Int(8, type.Precision);
        thrift.Int(9, field.Id);
        if (logical is not null)
            WriteLogicalType(thrift.Begin(10).Begin(logical.Value), type).End().End();
        thrift.End();
        if (group is not null)
            thrift.Begin().Int(3, Repeated).Text(4, group).Int(5, type.Fields.Count).End();
    }

    // The value of ConvertedType, and the field of LogicalType.
    private static (int? Converted, int? Logical) AnnotationOf(TypeKind kind) =>
        kind switch
        {
            TypeKind.String => (0, 1),
            TypeKind.Map => (1, 2),
            TypeKind.List => (3, 3),
            TypeKind.Decimal => (5, 5),
            TypeKind.Date => (6, 6),
            TypeKind.Time => (8, 7),
            TypeKind.Timestamp or TypeKind.TimestampTz => (10, 8),
            TypeKind.Uuid => (null, 14),
            _ => (null, null),
        };

    private static ThriftWriter WriteLogicalType(ThriftWriter thrift, IcebergType type) =>
        type.Kind switch
        {
            TypeKind.Decimal => thrift.Int(1, type.Scale).Int(2, type.Precision),
            // Whether it is in UTC, and the unit of microseconds.
            TypeKind.Time or TypeKind.Timestamp or TypeKind.TimestampTz => thrift
                .Flag(1, type.Kind == TypeKind.TimestampTz)
                .Begin(2)
                .Begin(2)
                .End()
                .End(),
            _ => thrift,
        };

    private static void WriteChunk(ThriftWriter thrift, Chunk chunk)
    {
        LeafBounds bounds = chunk.Bounds;
        bool hasDictionary = chunk.Start != chunk.DataStart;
        string[] path =
        [
            .. bounds.Leaf.Path.SelectMany(static field => new[] { field.Name, TableLeaf.RepeatedGroupOf(field.Type) }).OfType<string>(),
        ];
        thrift.Begin().Long(2, 0).Begin(3).Int(1, (int)bounds.Leaf.Physical);
        thrift
            .List(2, ThriftType.I32, 2)
            .Item((int)(hasDictionary ? PageEncoding.PlainDictionary : PageEncoding.Plain))
            .Item((int)PageEncoding.Rle);
        thrift.List(3, ThriftType.Binary, path.Length);
        foreach (string name in path)
            thrift.Item(Encoding.UTF8.GetBytes(name));
        thrift.Int(4, Zstd).Long(5, bounds.Count).Long(6, chunk.PlainBytes).Long(7, bounds.SizeBytes).Long(9, chunk.DataStart);
        if (hasDictionary)
            thrift.Long(11, chunk.Start);
        thrift.Begin(12).Long(3, bounds.Nulls);
        // Parquet has no count of NaN, which a reader would take to be within the bounds.
        if (bounds.NaNs == 0 && bounds.ForParquet(isUpper: true) is { } upper && bounds.ForParquet(isUpper: false) is { } lower)
            thrift.Bytes(5, upper).Bytes(6, lower);
        thrift.End().End().End();
    }
}
