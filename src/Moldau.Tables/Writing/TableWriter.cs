using Moldau.Schemas;
using Moldau.Tables.Catalogs;
using Moldau.Tables.Columns;
using Moldau.Tables.Decoding;
using Moldau.Tables.Iceberg;
using Moldau.Tables.Lake;
using Moldau.Tables.Parquet;
using Moldau.Tables.Working;

namespace Moldau.Tables.Writing;

/// <summary>Writes batches of rows to the files of one Iceberg table, and commits them if the table is where they begin.</summary>
internal sealed class TableWriter
{
    private const int PutsMax = 8,
        EvolutionsMax = 5;

    private readonly WorkerContext context;
    private readonly RowLayout layout;
    private SnapshotDraft? draft;

    private TableWriter(LakeTable lake, RowLayout layout, Checkpoint committed) =>
        (context, Lake, this.layout, Committed) = (lake.Context, lake, layout, committed);

    public LakeTable Lake { get; }

    public Checkpoint Committed { get; private set; }

    /// <summary>Gets the batch, which another one replaces when the columns change.</summary>
    public RowBatch Batch { get; private set; } = null!;

    /// <summary>Gets the number of files without a commit.</summary>
    public int PendingFiles => draft?.AddedFiles ?? 0;

    /// <summary>Opens a table; null if it does not exist and is not to be created.</summary>
    /// <exception cref="TableException">The destination is not allowed, or holds another table.</exception>
    public static async Task<TableWriter?> OpenAsync(WorkerContext context, RowLayout layout, bool creates, CancellationToken cancellation)
    {
        TableDefinition definition = layout.Definition;
        ICatalog catalog = context.OpenCatalog(definition.Destination);
        TableMetadata? table = await catalog.LoadAsync(cancellation);
        if (table is null && !creates)
            return null;
        if (table is null)
        {
            var columns = new SchemaEvolution(IcebergType.StructOf([]), 0, []);
            layout.AddTo(columns, null, null);
            await catalog.CreateAsync(columns.Schema, PropertiesOf(definition), cancellation);
            table = await catalog.LoadAsync(cancellation)
                ?? throw new SupersededException("the table was dropped right after its creation");
        }
        Checkpoint checkpoint = Checkpoint.Of(table);
        if (checkpoint.Topic != definition.Topic || checkpoint.Mode != definition.Mode)
            throw new TableException(
                TableFailure.Table,
                $"{definition.Destination} holds the topic '{checkpoint.Topic}' in the mode {checkpoint.Mode}: choose another destination"
            );
        var writer = new TableWriter(new LakeTable(context, catalog, table), layout, checkpoint);
        await writer.EvolveAsync(null, null, cancellation);
        return writer;
    }

    /// <summary>Gives the table the columns of a key and a value, and its partitioning, and begins a batch. The old one must be written.</summary>
    /// <exception cref="SchemaDataException">They do not fit the table.</exception>
    public async Task EvolveAsync(RecordDecoder? key, RecordDecoder? value, CancellationToken cancellation)
    {
        TableMetadata table = Lake.Metadata;
        // The partitioning may need a column of the new schema.
        for (int left = EvolutionsMax; await context.ComputeAsync(() => PlanEvolution(table, key, value)) is not null; left--)
        {
            table =
                left > 0
                    ? await Lake.CommitAsync(current => context.ComputeAsync(() => PlanEvolution(current, key, value)), cancellation)
                    : throw new TableException(
                        TableFailure.Catalog,
                        $"the catalog accepts changes of the columns or the partitioning of {table.Location}, but does not keep them"
                    );
        }
        if (Batch is not null && table.SchemaId != Batch.Table.SchemaId)
            context.Logger.SchemaChanged(table.Location, table.SchemaId);
        Batch = new RowBatch(table, layout, context.NextId());
    }

    /// <summary>Writes the batch: a file for each partition, and one with the keys that it replaces.</summary>
    public async Task FlushAsync(CancellationToken cancellation)
    {
        var puts = new Queue<Task>();
        try
        {
            var parquet = new ParquetWriter(Batch.Table.Schema);
            foreach ((PartitionValue partition, ReadOnlyMemory<int> rows) in await context.ComputeAsync(Batch.Split))
            {
                if (puts.Count == PutsMax)
                    await puts.Dequeue();
                puts.Enqueue(await BeginPutAsync(parquet, Batch.Root, rows, partition, cancellation));
            }
            if (Batch.Keys is { Count: > 0 } keys && Committed.Rows > 0)
                puts.Enqueue(
                    await BeginPutAsync(
                        new ParquetWriter(keys.Field.Type),
                        keys,
                        Enumerable.Range(0, keys.Count).ToArray(),
                        default,
                        cancellation
                    )
                );
        }
        finally
        {
            await Task.WhenAll(puts);
        }
        Batch.Clear();
    }

    /// <summary>Writes the batch, and commits all files with a checkpoint.</summary>
    /// <exception cref="SupersededException">The table is no longer where the files begin.</exception>
    public async Task CommitAsync(Checkpoint next, CancellationToken cancellation)
    {
        string operation = Batch.Keys is { Count: > 0 } && Committed.Rows > 0 ? "overwrite" : "append";
        await FlushAsync(cancellation);
        draft ??= new SnapshotDraft(Lake);
        next = next with { Id = draft.Id, Time = context.Now };
        await draft.CommitAsync(operation, table => Check(table, next), cancellation);
        context.Logger.Committed(layout.Definition.Name, next.Rows - Committed.Rows, draft.AddedFiles);
        (Committed, draft) = (next, null);
    }

    /// <summary>Reads the table again.</summary>
    /// <exception cref="SupersededException">Another writer has moved it.</exception>
    public async Task RefreshAsync(CancellationToken cancellation) => Check(await Lake.RefreshAsync(cancellation), Committed);

    private static Dictionary<string, string> PropertiesOf(TableDefinition definition) =>
        new()
        {
            [Checkpoint.Key] = new Checkpoint(definition.Topic, definition.Mode).ToText(),
            ["history.expire.max-snapshot-age-ms"] = "3600000",
            ["write.metadata.delete-after-commit.enabled"] = "true",
            ["write.metadata.previous-versions-max"] = "20",
            // For other writers, so that the worker can merge their files within its memory.
            ["write.parquet.compression-codec"] = "zstd",
            ["write.parquet.row-group-size-bytes"] = "16777216",
        };

    private Checkpoint Check(TableMetadata table, Checkpoint next) =>
        Checkpoint.Of(table).Id == Committed.Id
            ? next
            : throw new SupersededException("the table was rolled back, or written by another worker");

    private MetadataChange? PlanEvolution(TableMetadata table, RecordDecoder? key, RecordDecoder? value)
    {
        if (!HasOwnColumns(table))
            throw new TableException(
                TableFailure.Table,
                $"the {SchemaEvolution.OwnPrefix} columns of {table.Location} were renamed or dropped, or are of another key format: restore them, or choose another destination"
            );
        if (RowBatch.Evolve(table, layout, key, value) is { IsChanged: true } evolution)
            return new MetadataChange { Schema = (evolution.Schema, evolution.LastId) };
        PartitionSpec[] needed = [PartitionPlan.Of(table, layout.Definition.Partitioning).Spec, PartitionPlan.Unpartitioned(table)];
        return
            needed.Take(layout.Definition.Mode == TableMode.Append ? 1 : 2).FirstOrDefault(spec => spec.Id > table.LastSpecId)
                is { } missing
            ? new MetadataChange { Spec = missing }
            : null;
    }

    private bool HasOwnColumns(TableMetadata table)
    {
        try
        {
            return !RowBatch.Evolve(table, layout, null, null).IsChanged;
        }
        catch (SchemaDataException)
        {
            return false;
        }
    }

    private async Task<Task> BeginPutAsync(
        ParquetWriter parquet,
        Column root,
        ReadOnlyMemory<int> rows,
        PartitionValue partition,
        CancellationToken cancellation
    )
    {
        SnapshotDraft files = draft ??= new SnapshotDraft(Lake);
        string key = files.NewDataKey();
        int? keyId = root == Batch.Keys ? root.Children[0].Field.Id : null;
        await context.ComputeAsync(() =>
        {
            parquet.AddRowGroup(rows.Length, (leaf, values) => values.Shred(root, leaf, rows.Span));
            PartitionSpec spec = keyId is null ? Batch.Plan.Spec : PartitionPlan.Unpartitioned(Batch.Table);
            files.Add(spec, ManifestEntry.Of(Lake.Folder.PathOf(key), parquet.Finish(), partition, keyId));
        });
        await files.SpillAsync(cancellation);
        return Lake.Folder.PutAsync(key, parquet.Take(), cancellation);
    }
}
