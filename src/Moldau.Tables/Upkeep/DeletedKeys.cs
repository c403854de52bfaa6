using System.IO.Hashing;
using Moldau.Tables.Iceberg;
using Moldau.Tables.Lake;
using Moldau.Tables.Parquet;

namespace Moldau.Tables.Upkeep;

/// <summary>Holds the keys of some delete files as hashes of 128 bits, and finds the rows that they delete.</summary>
internal sealed class DeletedKeys(LakeTable lake, IcebergField key)
{
    private readonly TableLeaf leaf = TableLeaf.AllOf(IcebergType.StructOf([key]))[0];
    private readonly long seed = lake.Context.NextId();
    private readonly ChunkReader reader = new();
    private readonly LeafValues values = new();

    // The highest sequence number that deletes each key.
    private readonly Dictionary<UInt128, long> sequences = [];

    public int Count => sequences.Count;

    public async Task AddAsync(LiveFile file, CancellationToken cancellation)
    {
        SourceFile source = await SourceFile.OpenAsync(lake, file, cancellation);
        foreach (StoredRowGroup group in source.RowGroups)
            await ReadAsync(
                source,
                group,
                (_, hash) => sequences[hash] = Math.Max(sequences.GetValueOrDefault(hash), file.Sequence),
                cancellation
            );
    }

    /// <summary>Returns which rows of a row group are deleted; null if none is.</summary>
    public async Task<bool[]?> FindAsync(SourceFile source, StoredRowGroup group, CancellationToken cancellation)
    {
        bool[]? deleted = null;
        await ReadAsync(
            source,
            group,
            (row, hash) =>
            {
                if (sequences.GetValueOrDefault(hash) > source.File.Sequence)
                    (deleted ??= new bool[group.Rows])[row] = true;
            },
            cancellation
        );
        return deleted;
    }

    /// <summary>Returns whether a file has a deleted row.</summary>
    public async Task<bool> HitsAsync(LiveFile file, CancellationToken cancellation)
    {
        SourceFile source = await SourceFile.OpenAsync(lake, file, cancellation);
        foreach (StoredRowGroup group in source.RowGroups)
        {
            if (await FindAsync(source, group, cancellation) is not null)
                return true;
        }
        return false;
    }

    private async Task ReadAsync(SourceFile source, StoredRowGroup group, Action<int, UInt128> read, CancellationToken cancellation)
    {
        StoredChunk chunk = Array.Find(group.Chunks, each => each.Leaf.Id == key.Id)
            ?? throw new UnmergeableException(source.File, "it has no key column");
        LoadedRowGroup loaded = await source.LoadAsync(group with { Chunks = [chunk] }, cancellation);
        await lake.Context.ComputeAsync(() =>
        {
            values.Clear();
            source.Blame(() => loaded.Append(leaf, reader, values));
            // A null, which only other writers can have, deletes a null.
            for ((int row, int value) = (0, 0); row < group.Rows; row++)
                read(
                    row,
                    values.Definitions[row] < leaf.DefinitionMax ? 0 : XxHash128.HashToUInt128(values.BytesOf(values.Values[value++]), seed)
                );
        });
    }
}
