using System.Runtime.CompilerServices;
using Moldau.DataFiles.Columns;
using Moldau.DataFiles.Parquet;
using Moldau.Tables.Parquet;
using Moldau.Tables.Upkeep;

namespace Moldau.Tables.Lake;

/// <summary>Reads some columns of some rows of a file, one row group at a time.</summary>
internal static class RowReader
{
    /// <summary>Returns columns that have a slot for each of the positions.</summary>
    /// <param name="columns">Top-level columns of the table.</param>
    /// <param name="isWanted">Returns whether the row at a position is read.</param>
    /// <exception cref="UnmergeableException">The file cannot be read.</exception>
    public static async IAsyncEnumerable<(Column Root, List<long> Positions)> ReadAsync(
        LakeTable lake,
        LiveFile file,
        IEnumerable<IcebergField> columns,
        Func<long, bool> isWanted,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        IcebergType schema = IcebergType.StructOf([.. columns]);
        SourceFile source = await SourceFile.OpenAsync(lake, file, cancellation);
        long first = 0;
        foreach (StoredRowGroup stored in source.RowGroups)
        {
            (bool[] skipped, List<long> positions) = await lake.Context.ComputeAsync(() => Choose(first, stored.Rows, isWanted));
            first += stored.Rows;
            if (positions.Count == 0)
                continue;
            StoredChunk[] chunks = Array.FindAll(stored.Chunks, chunk => schema.Fields.Any(field => field.Id == chunk.Leaf.Steps[0].Id));
            LoadedRowGroup group = await source.LoadAsync(
                stored with
                {
                    Chunks = chunks.Length > 0 ? chunks : stored.Chunks[..1],
                },
                cancellation
            );
            group.Deleted = skipped;
            yield return (await lake.Context.ComputeAsync(() => source.Blame(() => Assemble(group, schema))), positions);
        }
    }

    private static (bool[] Skipped, List<long> Positions) Choose(long first, int rows, Func<long, bool> isWanted)
    {
        (bool[] skipped, List<long> positions) = (new bool[rows], []);
        for (int row = 0; row < rows; row++)
        {
            if (isWanted(first + row))
                positions.Add(first + row);
            else
                skipped[row] = true;
        }
        return (skipped, positions);
    }

    private static Column Assemble(LoadedRowGroup group, IcebergType schema)
    {
        (var assembler, var reader, var values) = (new ColumnAssembler(schema), new ChunkReader(), new LeafValues());
        foreach (TableLeaf leaf in TableLeaf.AllOf(schema))
        {
            values.Clear();
            group.Append(leaf, reader, values);
            assembler.Add(leaf, values);
        }
        return assembler.Root;
    }
}
