using System.Buffers;
using System.Buffers.Binary;
using Moldau.DataFiles.Columns;

namespace Moldau.DataFiles.Parquet;

/// <summary>Describes a finished Parquet file.</summary>
/// <param name="Splits">The positions of its row groups.</param>
internal sealed record ParquetSummary(long Rows, long SizeBytes, IReadOnlyList<LeafBounds> Bounds, IReadOnlyList<long> Splits);

/// <summary>Writes Parquet files of one schema into memory, one after the other. The caller takes the bytes when it likes.</summary>
/// <param name="metrics">The statistics that manifests get of each field; null for none.</param>
/// <param name="codec">One of <see cref="ThriftFields.Codec"/>.</param>
internal sealed class ParquetWriter(IcebergType schema, Dictionary<int, MetricsMode>? metrics = null, int codec = ThriftFields.Codec.Zstd)
{
    private readonly ChunkWriter chunks = new(codec);
    private readonly LeafValues values = new();
    private readonly List<RowGroup> groups = [];
    private ArrayBufferWriter<byte> output = new();
    private long taken;

    public static ReadOnlySpan<byte> Magic => "PAR1"u8;

    public TableLeaf[] Leaves { get; } = TableLeaf.AllOf(schema);

    /// <summary>Gets the size of the current file.</summary>
    public long Position => taken + output.WrittenCount;

    /// <param name="rows">The number of rows, above zero.</param>
    /// <param name="fill">Replaces the values by those of a leaf.</param>
    public void AddRowGroup(long rows, Action<TableLeaf, LeafValues> fill) => AddRowGroup(rows, index =>
        {
            fill(Leaves[index], values);
            return values;
        });

    /// <param name="rows">The number of rows, above zero.</param>
    /// <param name="valuesOf">Returns the values of the leaf with an index.</param>
    public void AddRowGroup(long rows, Func<int, LeafValues> valuesOf)
    {
        if (groups.Count == 0)
        {
            taken = 0;
            output.Write(Magic);
        }
        List<Chunk> written = [];
        for (int i = 0; i < Leaves.Length; i++)
            written.Add(chunks.Write(BoundsOf(Leaves[i]), valuesOf(i), output, taken));
        groups.Add(new RowGroup(rows, written));
    }

    /// <summary>Ends a file that has a row group. Its last bytes must be taken before the next file begins.</summary>
    public ParquetSummary Finish()
    {
        int start = output.WrittenCount;
        ParquetFooter.Write(schema, groups, output);
        BinaryPrimitives.WriteInt32LittleEndian(output.GetSpan(sizeof(int)), output.WrittenCount - start);
        output.Advance(sizeof(int));
        output.Write(Magic);
        LeafBounds[] bounds = [.. Leaves.Select(BoundsOf)];
        foreach (RowGroup group in groups)
        {
            for (int i = 0; i < bounds.Length; i++)
                bounds[i].Add(group.Chunks[i].Bounds);
        }
        var summary = new ParquetSummary(
            groups.Sum(static g => g.Rows),
            Position,
            bounds,
            [.. groups.Select(static g => g.Chunks[0].Start)]
        );
        groups.Clear();
        return summary;
    }

    /// <summary>Returns the bytes that were written since the last call. They are the caller's.</summary>
    public ReadOnlyMemory<byte> Take()
    {
        ReadOnlyMemory<byte> bytes = output.WrittenMemory;
        (taken, output) = (Position, new ArrayBufferWriter<byte>());
        return bytes;
    }

    private LeafBounds BoundsOf(TableLeaf leaf) => new(leaf, metrics?.GetValueOrDefault(leaf.Id) ?? default);
}
