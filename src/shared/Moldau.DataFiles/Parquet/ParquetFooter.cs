using System.Buffers;
using System.Text;
using Moldau.DataFiles.Columns;
using static Moldau.DataFiles.Parquet.ThriftFields;

namespace Moldau.DataFiles.Parquet;

/// <summary>Represents a row group that was written.</summary>
internal sealed record RowGroup(long Rows, IReadOnlyList<Chunk> Chunks);

/// <summary>Writes the <c>FileMetaData</c> of a Parquet file, with Iceberg's id on every field.</summary>
internal static class ParquetFooter
{
    public static void Write(IcebergType schema, IReadOnlyList<RowGroup> groups, IBufferWriter<byte> target)
    {
        var thrift = new ThriftWriter(target);
        int elements = 1 + schema.Descendants().Sum(static field => TableLeaf.RepeatedGroupOf(field.Type) is null ? 1 : 2);
        thrift.Int(FileMetaData.Version, 1).List(FileMetaData.Schema, ThriftType.Struct, elements);
        thrift.Begin().Text(SchemaElement.Name, "table").Int(SchemaElement.NumChildren, schema.Fields.Count).End();
        foreach (IcebergField field in schema.Descendants())
            WriteField(thrift, field);
        thrift.Long(FileMetaData.NumRows, groups.Sum(static group => group.Rows));
        thrift.List(FileMetaData.RowGroups, ThriftType.Struct, groups.Count);
        foreach (RowGroup group in groups)
            WriteRowGroup(thrift, group);
        // Java's reader wants this form of the writer's name, and an order for each leaf, before it trusts bounds.
        int leaves = schema.Descendants().Count(static field => !field.Type.IsNested);
        thrift.Text(FileMetaData.CreatedBy, "moldau version 1.0.0 (build tables)");
        thrift.List(FileMetaData.ColumnOrders, ThriftType.Struct, leaves);
        for (int i = 0; i < leaves; i++)
            thrift.Begin().Begin(ColumnOrder.TypeOrder).End().End();
        thrift.End();
    }

    private static void WriteRowGroup(ThriftWriter thrift, RowGroup group)
    {
        thrift.Begin().List(RowGroupField.Columns, ThriftType.Struct, group.Chunks.Count);
        foreach (Chunk chunk in group.Chunks)
            WriteChunk(thrift, chunk);
        thrift.Long(RowGroupField.TotalByteSize, group.Chunks.Sum(static chunk => chunk.PlainBytes));
        thrift.Long(RowGroupField.NumRows, group.Rows).Long(RowGroupField.FileOffset, group.Chunks[0].Start);
        thrift.Long(RowGroupField.TotalCompressedSize, group.Chunks.Sum(static chunk => chunk.Bounds.SizeBytes)).End();
    }

    private static void WriteField(ThriftWriter thrift, IcebergField field)
    {
        IcebergType type = field.Type;
        string? group = TableLeaf.RepeatedGroupOf(type);
        (PhysicalType physical, int length) = TableLeaf.PhysicalOf(type);
        thrift.Begin();
        if (!type.IsNested)
            thrift.Int(SchemaElement.Type, (int)physical);
        if (length > 0)
            thrift.Int(SchemaElement.TypeLength, length);
        thrift.Int(SchemaElement.RepetitionType, field.IsRequired ? Repetition.Required : Repetition.Optional);
        thrift.Text(SchemaElement.Name, field.Name);
        if (type.IsNested)
            thrift.Int(SchemaElement.NumChildren, group is null ? type.Fields.Count : 1);
        (int? converted, int? logical) = AnnotationOf(type.Kind);
        if (converted is not null)
            thrift.Int(SchemaElement.ConvertedType, converted.Value);
        if (type.Kind == TypeKind.Decimal)
            thrift.Int(SchemaElement.Scale, type.Scale).Int(SchemaElement.Precision, type.Precision);
        thrift.Int(SchemaElement.FieldId, field.Id);
        if (logical is not null)
            WriteLogicalType(thrift.Begin(SchemaElement.LogicalType).Begin(logical.Value), type).End().End();
        thrift.End();
        if (group is null)
            return;
        thrift.Begin().Int(SchemaElement.RepetitionType, Repetition.Repeated).Text(SchemaElement.Name, group);
        thrift.Int(SchemaElement.NumChildren, type.Fields.Count).End();
    }

    private static (int? Converted, int? Logical) AnnotationOf(TypeKind kind) =>
        kind switch
        {
            TypeKind.String => (ConvertedType.Utf8, LogicalType.String),
            TypeKind.Map => (ConvertedType.Map, LogicalType.Map),
            TypeKind.List => (ConvertedType.List, LogicalType.List),
            TypeKind.Decimal => (ConvertedType.Decimal, LogicalType.Decimal),
            TypeKind.Date => (ConvertedType.Date, LogicalType.Date),
            TypeKind.Time => (ConvertedType.TimeMicros, LogicalType.Time),
            TypeKind.Timestamp or TypeKind.TimestampTz => (ConvertedType.TimestampMicros, LogicalType.Timestamp),
            TypeKind.Uuid => (null, LogicalType.Uuid),
            _ => (null, null),
        };

    private static ThriftWriter WriteLogicalType(ThriftWriter thrift, IcebergType type) =>
        type.Kind switch
        {
            TypeKind.Decimal => thrift.Int(DecimalType.Scale, type.Scale).Int(DecimalType.Precision, type.Precision),
            TypeKind.Time or TypeKind.Timestamp or TypeKind.TimestampTz => thrift
                .Flag(TimeType.IsAdjustedToUtc, type.Kind == TypeKind.TimestampTz)
                .Begin(TimeType.Unit)
                .Begin(TimeType.Micros)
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
        thrift.Begin().Long(ColumnChunk.FileOffset, 0).Begin(ColumnChunk.MetaData).Int(ColumnMetaData.Type, (int)bounds.Leaf.Physical);
        thrift.List(ColumnMetaData.Encodings, ThriftType.I32, 2);
        thrift.Item((int)(hasDictionary ? PageEncoding.PlainDictionary : PageEncoding.Plain)).Item((int)PageEncoding.Rle);
        thrift.List(ColumnMetaData.PathInSchema, ThriftType.Binary, path.Length);
        foreach (string name in path)
            thrift.Item(Encoding.UTF8.GetBytes(name));
        thrift.Int(ColumnMetaData.Codec, chunk.Codec).Long(ColumnMetaData.NumValues, bounds.Count);
        thrift.Long(ColumnMetaData.TotalUncompressedSize, chunk.PlainBytes).Long(ColumnMetaData.TotalCompressedSize, bounds.SizeBytes);
        thrift.Long(ColumnMetaData.DataPageOffset, chunk.DataStart);
        if (hasDictionary)
            thrift.Long(ColumnMetaData.DictionaryPageOffset, chunk.Start);
        thrift.Begin(ColumnMetaData.Statistics).Long(Statistics.NullCount, bounds.Nulls);
        // Parquet has no count of NaN, which a reader would take to be within the bounds.
        if (bounds.NaNs == 0 && bounds.ForParquet(isUpper: true) is { } upper && bounds.ForParquet(isUpper: false) is { } lower)
            thrift.Bytes(Statistics.MaxValue, upper).Bytes(Statistics.MinValue, lower);
        thrift.End().End().End();
    }
}
