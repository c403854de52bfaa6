using Moldau.DataFiles.Columns;
using Moldau.DataFiles.Parquet;
using Moldau.Schemas;
using Moldau.Tables.Catalogs;
using Moldau.Tables.Decoding;
using Moldau.Tables.Iceberg;
using Moldau.Tables.Lake;
using Moldau.Tables.Upkeep;
using Moldau.Tables.Upserts;
using Moldau.Tables.Working;

namespace Moldau.Tables.Writing;

/// <summary>Writes batches of rows to the files of one Iceberg table, and commits them if the table is where they begin.</summary>
internal sealed class TableWriter
{
    private const int PutsMax = 8,
        EvolutionsMax = 5;

    private readonly WorkerContext context;
    private readonly RowLayout layout;
    private readonly long seed;
    private SnapshotDraft? draft;

    private TableWriter(LakeTable lake, RowLayout layout, Checkpoint committed)
    {
        (context, Lake, this.layout, Committed, seed) = (lake.Context, lake, layout, committed, lake.Context.NextId());
        Upserts = layout.IsUpsert ? new UpsertWriter(lake, layout, seed) : null;
    }

    /// <summary>Gets what finds the rows of keys; null in a table that appends.</summary>
    public UpsertWriter? Upserts { get; }

    public LakeTable Lake { get; }

    public Checkpoint Committed { get; private set; }

    /// <summary>Gets the batch, which another one replaces when the columns change.</summary>
    public RowBatch Batch { get; private set; } = null!;

    /// <summary>Gets the number of files without a commit.</summary>
    public int PendingFiles => draft?.AddedFiles ?? 0;

    /// <summary>Gets whether there are rows or deletes without a commit.</summary>
    public bool HasPending => draft is not null || Batch.Root.Count > 0 || Batch.Changes is { IsEmpty: false };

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
        await SnapshotExpiry.MakeRoomAsync(Lake, cancellation);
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
        Batch = new RowBatch(table, layout, seed) { Events = Batch?.Events ?? Committed.Events, Failed = Upserts?.Failed };
    }

    /// <summary>Writes the batch of a table that appends.</summary>
    public Task FlushAsync(CancellationToken cancellation) => WriteAsync(Batch, cancellation);

    /// <summary>Writes the batch, and commits all files with a checkpoint.</summary>
    /// <exception cref="SupersededException">The table is no longer where the files begin.</exception>
    public Task CommitAsync(Checkpoint next, CancellationToken cancellation) =>
        Batch.Changes is { IsEmpty: false }
            ? Lake.Rewrites.RunAsync(() => UpsertAsync(next, cancellation), cancellation)
            : CompleteAsync(next, cancellation);

    /// <summary>Commits a snapshot with a checkpoint, which stops every other writer of the table.</summary>
    /// <exception cref="SupersededException">The table is no longer where the files begin.</exception>
    public async Task CommitAsync(SnapshotDraft snapshot, string operation, Checkpoint next, CancellationToken cancellation)
    {
        // The time tells a rollback, so it must not go back with the clock of another worker.
        next = next with
        {
            Id = snapshot.Id,
            Time = Committed.Time >= context.Now.AddMilliseconds(-1) ? Committed.Time.Value.AddMilliseconds(1) : context.Now,
        };
        await SnapshotExpiry.MakeRoomAsync(Lake, cancellation);
        await snapshot.CommitAsync(operation, table => Check(table, next), cancellation);
        context.Logger.Committed(layout.Definition.Name, next.Rows - Committed.Rows, snapshot.AddedFiles);
        (Committed, Batch.Events) = (next, next.Events);
    }

    /// <summary>Reads the table again.</summary>
    /// <exception cref="SupersededException">Another writer has moved it.</exception>
    public async Task RefreshAsync(CancellationToken cancellation) => Check(await Lake.RefreshAsync(cancellation), Committed);

    private static Dictionary<string, string> PropertiesOf(TableDefinition definition) =>
        new()
        {
            [Checkpoint.Key] = new Checkpoint(definition.Topic, definition.Mode).ToText(),
            [RowLayout.VersionKey] = "2",
            ["history.expire.max-snapshot-age-ms"] = "3600000",
            ["write.metadata.delete-after-commit.enabled"] = "true",
            ["write.metadata.previous-versions-max"] = "20",
            // For other writers, so that the worker can merge their files within its memory.
            ["write.parquet.compression-codec"] = "zstd",
            ["write.parquet.row-group-size-bytes"] = "16777216",
        };

    private async Task<bool> UpsertAsync(Checkpoint next, CancellationToken cancellation)
    {
        await RefreshAsync(cancellation);
        draft ??= new SnapshotDraft(Lake);
        (next, TableGap[] gaps) = await Upserts!.PrepareAsync(Batch, next, draft, rows => WriteAsync(rows, cancellation), cancellation);
        await CompleteAsync(next.With(gaps), cancellation);
        foreach (TableGap gap in gaps)
            context.Logger.GapFound(layout.Definition.Name, gap);
        return true;
    }

    private async Task CompleteAsync(Checkpoint next, CancellationToken cancellation)
    {
        await WriteAsync(Batch, cancellation);
        draft ??= new SnapshotDraft(Lake);
        await CommitAsync(draft, draft.HasDeletes ? "overwrite" : "append", next, cancellation);
        draft = null;
    }

    // Writes a file for each partition.
    private async Task<List<LiveFile>> WriteAsync(RowBatch batch, CancellationToken cancellation)
    {
        (var puts, List<LiveFile> written) = (new Queue<Task>(), []);
        try
        {
            var parquet = new ParquetWriter(batch.Table.Schema, MetricsProperties.ModesOf(Lake.Metadata, batch.Table.Schema));
            foreach ((PartitionValue partition, ReadOnlyMemory<int> rows) in await context.ComputeAsync(batch.Split))
            {
                if (puts.Count == PutsMax)
                    await puts.Dequeue();
                SnapshotDraft files = draft ??= new SnapshotDraft(Lake);
                string key = files.NewDataKey();
                await context.ComputeAsync(() =>
                {
                    parquet.AddRowGroup(rows.Length, (leaf, values) => values.Shred(batch.Root, leaf, rows.Span));
                    ManifestEntry entry = ManifestEntry.Of(Lake.Folder.PathOf(key), parquet.Finish(), partition);
                    files.Add(batch.Plan.Spec, entry);
                    written.Add(new LiveFile(entry.Path, entry.SizeBytes, entry.Rows, 0, batch.Plan.Spec, partition, "", 0));
                });
                await files.SpillAsync(cancellation);
                puts.Enqueue(Lake.Folder.PutAsync(key, parquet.Take(), cancellation));
            }
        }
        finally
        {
            await Task.WhenAll(puts);
        }
        batch.Clear();
        return written;
    }

    private Checkpoint Check(TableMetadata table, Checkpoint next) =>
        Checkpoint.Of(table).Id == Committed.Id
            ? next
            : throw new SupersededException("the table was rolled back, or written by another worker");

    private MetadataChange? PlanEvolution(TableMetadata table, RecordDecoder? key, RecordDecoder? value)
    {
        if (!HasOwnColumns(table))
            throw new TableException(
                TableFailure.Table,
                $"the {SchemaEvolution.OwnPrefix} columns of {table.Location} were dropped, or are of another key format: restore them, or choose another destination"
            );
        SchemaEvolution evolution = RowBatch.Evolve(table, layout, key, value);
        IcebergType schema = Lake.Limits.HasLowerCaseNames ? SchemaEvolution.ToLowerCase(evolution.Schema) : evolution.Schema;
        if (MetadataChange.Of(table, schema, evolution.LastId) is { } change)
            return change;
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
            var evolution = new SchemaEvolution(table.Schema, table.LastColumnId, table.PartitionNames);
            layout.AddRequired(evolution);
            return evolution.LastId == table.LastColumnId;
        }
        catch (SchemaDataException)
        {
            return false;
        }
    }
}
