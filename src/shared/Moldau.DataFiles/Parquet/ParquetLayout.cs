using System.Buffers.Binary;
using Moldau.Protocol.Compression;
using static Moldau.DataFiles.Parquet.ThriftFields;

namespace Moldau.DataFiles.Parquet;

/// <summary>Describes where a file has one leaf of a row group.</summary>
/// <param name="Entries">The number of its values and nulls.</param>
internal sealed record StoredChunk(Leaf Leaf, CompressionType Codec, long Start, long SizeBytes, long PlainBytes, long Entries);

/// <summary>Describes a row group of a file.</summary>
internal sealed record StoredRowGroup(int Rows, StoredChunk[] Chunks)
{
    public long Start => Chunks.Min(static chunk => chunk.Start);

    public long SizeBytes => Chunks.Max(static chunk => chunk.Start + chunk.SizeBytes) - Start;

    /// <summary>Gets the memory that a merge needs for it: its bytes twice, and its largest leaf with levels, values and indexes.</summary>
    public long MemoryBytes => (2 * SizeBytes) + Chunks.Max(static chunk => chunk.PlainBytes + (16 * chunk.Entries));
}

/// <summary>Reads the footer of a Parquet file. What it cannot read or merge is an <see cref="InvalidDataException"/>.</summary>
internal static class ParquetLayout
{
    public const int TrailerBytes = 8;

    private const int DepthMax = 100;

    /// <summary>Returns the size of the footer, from the end of a file.</summary>
    public static int FooterBytesOf(ReadOnlySpan<byte> tail) =>
        tail.Length >= TrailerBytes
        && tail.EndsWith(ParquetWriter.Magic)
        && BinaryPrimitives.ReadInt32LittleEndian(tail[^TrailerBytes..]) is > 0 and <= 16 * 1024 * 1024 and var length
            ? length
            : throw new InvalidDataException("it is no Parquet file, is encrypted, or has too large a footer");

    public static StoredRowGroup[] Read(ReadOnlySpan<byte> footer)
    {
        var input = new ByteInput(footer);
        ThriftStruct file = ThriftStruct.Read(ref input);
        var elements = new Queue<ThriftStruct>(file.Structs(FileMetaData.Schema));
        List<Leaf> leaves = [];
        ReadChildren(Next(elements), elements, [], 0, 0, 0, leaves);
        return
        [
            .. file.Structs(FileMetaData.RowGroups)
                .Where(static group => group.Number(RowGroupField.NumRows) != 0)
                .Select(group => ReadRowGroup(group, leaves)),
        ];
    }

    private static ThriftStruct Next(Queue<ThriftStruct> elements) =>
        elements.TryDequeue(out ThriftStruct? next) ? next : throw new InvalidDataException("its schema ends too early");

    private static void ReadChildren(
        ThriftStruct group,
        Queue<ThriftStruct> elements,
        PathStep[] steps,
        int definition,
        int repetition,
        int depth,
        List<Leaf> leaves
    )
    {
        for (long left = group.Number(SchemaElement.NumChildren); left > 0; left--)
        {
            ThriftStruct element = Next(elements);
            (bool isRequired, bool isRepeated, bool isLeaf) = (
                element.Number(SchemaElement.RepetitionType) == Repetition.Required,
                element.Number(SchemaElement.RepetitionType) == Repetition.Repeated,
                element.FindNumber(SchemaElement.NumChildren) is null or 0
            );
            (int ownDefinition, int ownRepetition) = (definition + (isRequired ? 0 : 1), repetition + (isRepeated ? 1 : 0));
            if (depth > DepthMax || (isRepeated ? isLeaf : element.FindNumber(SchemaElement.FieldId) is null))
                throw new InvalidDataException("its schema has fields without ids, or lists of an old form");
            PathStep[] own = isRepeated
                ? steps
                : [.. steps, new PathStep((int)element.Number(SchemaElement.FieldId), ownDefinition, ownRepetition)];
            if (isLeaf)
                leaves.Add(
                    new Leaf(
                        own,
                        (PhysicalType)element.Number(SchemaElement.Type),
                        (int)(element.FindNumber(SchemaElement.TypeLength) ?? 0)
                    )
                );
            else
                ReadChildren(element, elements, own, ownDefinition, ownRepetition, depth + 1, leaves);
        }
    }

    private static StoredRowGroup ReadRowGroup(ThriftStruct group, List<Leaf> leaves) =>
        group.Structs(RowGroupField.Columns).Count == leaves.Count
        && leaves.Count > 0
        && group.Number(RowGroupField.NumRows) is > 0 and <= int.MaxValue and var rows
            ? new StoredRowGroup(
                (int)rows,
                [
                    .. group
                        .Structs(RowGroupField.Columns)
                        .Zip(leaves, (chunk, leaf) => ReadChunk(chunk.Struct(ColumnChunk.MetaData), leaf, rows)),
                ]
            )
            : throw new InvalidDataException("a row group does not fit its schema");

    private static StoredChunk ReadChunk(ThriftStruct chunk, Leaf leaf, long rows)
    {
        CompressionType codec = chunk.Number(ColumnMetaData.Codec) switch
        {
            Codec.Uncompressed => CompressionType.None,
            Codec.Snappy => CompressionType.Snappy,
            Codec.Gzip => CompressionType.Gzip,
            Codec.Zstd => CompressionType.Zstd,
            var other => throw new InvalidDataException($"its compression has the number {other}"),
        };
        long start = chunk.FindNumber(ColumnMetaData.DictionaryPageOffset) is > 0 and long dictionary
            ? Math.Min(dictionary, chunk.Number(ColumnMetaData.DataPageOffset))
            : chunk.Number(ColumnMetaData.DataPageOffset);
        var stored = new StoredChunk(
            leaf,
            codec,
            start,
            chunk.Number(ColumnMetaData.TotalCompressedSize),
            chunk.Number(ColumnMetaData.TotalUncompressedSize),
            chunk.Number(ColumnMetaData.NumValues)
        );
        return
            stored is { Start: > 0 and < 1L << 48, SizeBytes: > 0 and < 1L << 31, PlainBytes: > 0 and < 1L << 31, Entries: < 1L << 31 }
            && stored.Entries >= rows
            ? stored
            : throw new InvalidDataException("a column has impossible sizes");
    }
}
