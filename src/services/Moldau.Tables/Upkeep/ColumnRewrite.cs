using Moldau.DataFiles.Columns;
using Moldau.DataFiles.Parquet;
using Moldau.Tables.Decoding;
using Moldau.Tables.Iceberg;
using Moldau.Tables.Lake;
using Moldau.Tables.Parquet;
using Moldau.Tables.Writing;

namespace Moldau.Tables.Upkeep;

/// <summary>
/// Gives a column of inferred numbers or dates a wider type, for which Iceberg has no promotion. One commit replaces the column by a new one of the same
/// name, and each file that has it, so a reader sees either. The writer must have nothing to commit.
/// </summary>
internal sealed class ColumnRewrite(TableWriter writer)
{
    private readonly LakeTable lake = writer.Lake;

    /// <summary>Returns how often columns of a schema were replaced.</summary>
    public static int CountOf(IcebergType schema) => schema.Descendants().Sum(static field => field.Origin.Former.Count);

    /// <summary>Returns why the column keeps its type, or null.</summary>
    public Task<string?> TryWidenAsync(Widening wish, CancellationToken cancellation) =>
        lake.Rewrites.RunAsync(
            async () =>
            {
                await writer.RefreshAsync(cancellation);
                TableMetadata table = lake.Metadata;
                if (table.SchemaId != writer.Batch.Table.SchemaId)
                    throw new SupersededException("its columns were changed");
                if (table.DependsOn(wish.Column.Id))
                    return "the partitioning, a sort order or the identifier of rows refers to it";
                IcebergType schema = table.Schema.Select(field =>
                    field.Id != wish.Column.Id
                        ? field
                        : field with
                        {
                            Id = table.LastColumnId + 1,
                            Type = wish.Type,
                            Origin = field.Origin with { Former = [.. field.Origin.Former, (field.Id, field.Type)] },
                        }
                );
                return await TryRewriteAsync(table, schema, MetadataChange.Of(table, schema, table.LastColumnId + 1), cancellation);
            },
            cancellation
        );

    /// <summary>Rewrites the files that a rollback has brought back, in which a replaced column would read as null.</summary>
    /// <exception cref="TableException">That is not possible.</exception>
    public async Task RepairAsync(CancellationToken cancellation)
    {
        TableMetadata table = lake.Metadata;
        if (
            writer.Committed.Widenings < CountOf(table.Schema)
            && await TryRewriteAsync(table, table.Schema, null, cancellation) is { } reason
        )
            throw new TableException(
                TableFailure.Table,
                $"the table was rolled back to before a column got a wider type, and {reason}: set it to a later snapshot"
            );
    }

    private async Task<string?> TryRewriteAsync(
        TableMetadata table,
        IcebergType schema,
        MetadataChange? change,
        CancellationToken cancellation
    )
    {
        FileInventory files = await FileInventory.TakeAllAsync(lake, table, null, cancellation);
        if (change is not null && files.Data.Sum(static file => file.SizeBytes) > lake.Context.Pacing.RewriteBytesMax)
            return $"the table has more than {lake.Context.Pacing.RewriteBytesMax} bytes to rewrite";
        var replacement = new FileReplacement(lake, files);
        try
        {
            foreach (List<LiveFile> partition in FileReplacement.ByPartition(await FindAffectedAsync(files, schema, cancellation)))
                await replacement.RewriteAsync(schema, partition, cancellation);
        }
        catch (UnmergeableException e)
        {
            return $"{e.File.Path} cannot be rewritten: {e.Message}";
        }
        await replacement.FinishAsync(cancellation);
        replacement.Draft.Expect(files.Manifests, static _ => true);
        replacement.Draft.Evolution = change is null ? null : (table.SchemaId, change);
        await writer.CommitAsync(replacement.Draft, "replace", writer.Committed with { Widenings = CountOf(schema) }, cancellation);
        await writer.EvolveAsync(null, null, cancellation);
        return null;
    }

    // Tries each value before anything is written.
    private async Task<List<LiveFile>> FindAffectedAsync(FileInventory files, IcebergType schema, CancellationToken cancellation)
    {
        TableLeaf[] leaves = Array.FindAll(TableLeaf.AllOf(schema), static leaf => leaf.Path[^1].Origin.Former.Count > 0);
        (var reader, var values) = (new ChunkReader(), new LeafValues());
        List<LiveFile> affected = [];
        foreach (LiveFile file in files.Data)
        {
            SourceFile source = await SourceFile.OpenAsync(lake, file, cancellation);
            var old =
                from each in source.RowGroups
                from leaf in leaves
                let former = FormerLeaf.Find(each, leaf)
                where former is not null
                select (each, leaf, former);
            foreach ((StoredRowGroup stored, TableLeaf leaf, TableLeaf former) in old)
            {
                LoadedRowGroup group = await source.LoadAsync(
                    stored with
                    {
                        Chunks = Array.FindAll(stored.Chunks, chunk => chunk.Leaf.Id == former.Id),
                    },
                    cancellation
                );
                values.Clear();
                await lake.Context.ComputeAsync(() => source.Blame(() => group.Append(leaf, reader, values)));
            }
            if (old.Any())
                affected.Add(
                    files.CanReplace(file)
                        ? file
                        : throw new UnmergeableException(file, "another writer has partitioned it or deleted rows of it")
                );
        }
        return affected;
    }
}
