using System.Buffers.Binary;
using Moldau.Protocol.Compression;

namespace Moldau.Tables.Parquet;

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
        var elements = new Queue<ThriftStruct>(file.Structs(2));
        List<Leaf> leaves = [];
        ReadChildren(Next(elements), elements, [], 0, 0, 0, leaves);
        return [.. file.Structs(4).Where(static group => group.Number(3) != 0).Select(group => ReadRowGroup(group, leaves))];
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
        for (long left = group.Number(5); left > 0; left--)
        {
            ThriftStruct element = Next(elements);
            (bool isRequired, bool isRepeated, bool isLeaf) = (
                element.Number(3) == 0,
                element.Number(3) == 2,
                element.FindNumber(5) is null or 0
            );
            (int ownDefinition, int ownRepetition) = (definition + (isRequired ? 0 : 1), repetition + (isRepeated ? 1 : 0));
            if (depth > DepthMax || (isRepeated ? isLeaf : element.FindNumber(9) is null))
                throw new InvalidDataException("its schema has fields without ids, or lists of an old form");
            PathStep[] own = isRepeated ? steps : [.. steps, new PathStep((int)element.Number(9), ownDefinition, ownRepetition)];
            if (isLeaf)
                leaves.Add(new Leaf(own, (PhysicalType)element.Number(1), (int)(element.FindNumber(2) ?? 0)));
            else
                ReadChildren(element, elements, own, ownDefinition, ownRepetition, depth + 1, leaves);
        }
    }

    private static StoredRowGroup ReadRowGroup(ThriftStruct group, List<Leaf> leaves) =>
        group.Structs(1).Count == leaves.Count && leaves.Count > 0 && group.Number(3) is > 0 and <= int.MaxValue and var rows
            ? new StoredRowGroup((int)rows, [.. group.Structs(1).Zip(leaves, (chunk, leaf) => ReadChunk(chunk.Struct(3), leaf, rows))])
            : throw new InvalidDataException("a row group does not fit its schema");

    private static StoredChunk ReadChunk(ThriftStruct chunk, Leaf leaf, long rows)
    {
        CompressionType codec = chunk.Number(4) switch
        {
            0 => CompressionType.None,
            1 => CompressionType.Snappy,
            2 => CompressionType.Gzip,
            6 => CompressionType.Zstd,
            var other => throw new InvalidDataException($"its compression has the number {other}"),
        };
        long start = chunk.FindNumber(11) is > 0 and long dictionary ? Math.Min(dictionary, chunk.Number(9)) : chunk.Number(9);
        var stored = new StoredChunk(leaf, codec, start, chunk.Number(7), chunk.Number(6), chunk.Number(5));
        return
            stored is { Start: > 0 and < 1L << 48, SizeBytes: > 0 and < 1L << 31, PlainBytes: > 0 and < 1L << 31, Entries: < 1L << 31 }
            && stored.Entries >= rows
            ? stored
            : throw new InvalidDataException("a column has impossible sizes");
    }
}
