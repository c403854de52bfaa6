using Moldau.Tables.Columns;
using Moldau.Tables.Iceberg;
using Moldau.Tables.Lake;
using Moldau.Tables.Parquet;
using Moldau.Tables.Upkeep;
using Moldau.Tables.Writing;

namespace Moldau.Tables.Upserts;

/// <summary>
/// Finds the rows that a batch replaces, and deletes them by position. It reads the keys of the table's files for that, so it needs no index,
/// and no memory for each key. The caller must hold <see cref="LakeTable.Rewrites"/> until the commit.
/// </summary>
internal sealed class UpsertWriter(LakeTable lake, RowLayout layout, long seed)
{
    private readonly KeyScan scan = new(
        lake,
        layout.DecodesKeys ? new DecoderCache(layout, isKey: true, lake.Context.Options.Registry) : null,
        seed
    );

    public FailedKeys Failed { get; } = new(seed);

    /// <summary>Adds the deletes of a batch to a snapshot, and the rows that take values from those that they replace.</summary>
    /// <param name="offsetsRepeat">Whether the table has rows of an earlier log.</param>
    /// <param name="write">Writes a batch of rows, and clears it.</param>
    public async Task PrepareAsync(
        RowBatch batch,
        bool offsetsRepeat,
        SnapshotDraft draft,
        Func<RowBatch, Task> write,
        CancellationToken cancellation
    )
    {
        FileInventory files = await TakeInventoryAsync(batch, cancellation);
        draft.Expect(files.Manifests, static _ => true);
        KeyChanges changes = batch.Changes!;
        // The create of a changed key may need the values of the deleted row. Merges get a turn between two such waits.
        if (changes.OpenKeyChanges > 0 && lake.Context.Now > lake.KeepsDeletedRowsUntil + (2 * lake.Context.Pacing.Merge))
            lake.KeepsDeletedRowsUntil = lake.Context.Now + (2 * layout.Definition.CommitInterval) + lake.Context.Pacing.Merge;
        var unavailable = await lake.Context.ComputeAsync(() => new UnavailableValues(lake, batch));
        Dictionary<LiveFile, RowSet> removed = [];
        bool isComplete = true;
        foreach (LiveFile file in files.Data)
        {
            if (changes.Truncation is { } truncation)
                await TruncateAsync(file, batch.Table, truncation, offsetsRepeat, removed[file] = new RowSet(file.Rows), cancellation);
            else if (changes.Overlaps(file.KeyBounds))
                isComplete &= await TryFindAsync(file, changes, unavailable, removed, cancellation);
        }
        await PositionDeletes.WriteAsync(lake, draft, removed, cancellation);
        if (!isComplete)
            await DeleteByEqualityAsync(batch, draft, cancellation);
        await unavailable.FillAsync(new Lazy<RowBatch>(() => new RowBatch(batch.Table, layout, seed)), write, cancellation);
    }

    /// <summary>Returns the order of the row of each of some keys that the table has one for.</summary>
    /// <param name="keys">Hashes that the batch's <see cref="KeyChanges.Include"/> has returned.</param>
    /// <exception cref="UnmergeableException">A file cannot be read.</exception>
    public async Task<Dictionary<UInt128, ChangeOrder>> FindAsync(RowBatch batch, HashSet<UInt128> keys, CancellationToken cancellation)
    {
        Dictionary<UInt128, ChangeOrder> found = [];
        foreach (
            LiveFile file in (await TakeInventoryAsync(batch, cancellation)).Data.Where(file => batch.Changes!.Overlaps(file.KeyBounds))
        )
        {
            Dictionary<long, UInt128> rows = [];
            await scan.ReadAsync(
                file,
                batch.Changes!.Keys.Field.Type.Fields,
                (position, hash) =>
                {
                    if (batch.Changes.Resolve(hash) is var key && keys.Contains(key) && lake.Deleted.Of(file)?.Contains(position) != true)
                        rows[position] = key;
                },
                cancellation
            );
            if (rows.Count == 0)
                continue;
            await foreach (
                (Column root, List<long> positions) in RowReader.ReadAsync(
                    lake,
                    file,
                    OrderColumnsOf(batch.Table),
                    rows.ContainsKey,
                    cancellation
                )
            )
            {
                foreach (
                    (long position, ChangeOrder order) in positions.Zip(
                        Enumerable.Range(0, positions.Count).Select(ChangeOrder.ReaderOf(root))
                    )
                )
                    found[rows[position]] =
                        found.TryGetValue(rows[position], out ChangeOrder other) && order.Precedes(other) ? other : order;
            }
        }
        return found;
    }

    private static IEnumerable<IcebergField> OrderColumnsOf(TableMetadata table) => table.Schema.Fields.Where(ChangeOrder.IsColumn);

    private async Task<FileInventory> TakeInventoryAsync(RowBatch batch, CancellationToken cancellation)
    {
        int boundedId = batch.Changes!.Keys.Children[layout.DecodesKeys ? 0 : 1].Field.Id;
        FileInventory files = await FileInventory.TakeAllAsync(lake, lake.Metadata, boundedId, cancellation);
        scan.Retain(files.Data);
        return files;
    }

    // Returns false if the file may have rows that the worker cannot delete by position.
    private async Task<bool> TryFindAsync(
        LiveFile file,
        KeyChanges changes,
        UnavailableValues unavailable,
        Dictionary<LiveFile, RowSet> removed,
        CancellationToken cancellation
    )
    {
        (RowSet? dead, RowSet? found) = (lake.Deleted.Of(file), null);
        try
        {
            await scan.ReadAsync(
                file,
                changes.Keys.Field.Type.Fields,
                (position, hash) =>
                {
                    (UInt128 key, bool isLive) = (changes.Resolve(hash), dead?.Contains(position) != true);
                    unavailable.Offer(key, file, position, isLive);
                    if (isLive && changes.Contains(key))
                        (found ??= new RowSet(file.Rows)).Add(position);
                },
                cancellation
            );
        }
        catch (UnmergeableException e) when (!unavailable.NeedsTable)
        {
            lake.Context.Logger.DeletedByEquality(file.Path, e.Message);
            return false;
        }
        if (found is not null && file.Spec is not null)
            removed[file] = found;
        else if (found is not null)
            lake.Context.Logger.DeletedByEquality(file.Path, FileInventory.ForeignPartitioning);
        return found is null || file.Spec is not null;
    }

    private async Task TruncateAsync(
        LiveFile file,
        TableMetadata table,
        ChangeOrder truncation,
        bool offsetsRepeat,
        RowSet removed,
        CancellationToken cancellation
    )
    {
        RowSet? dead = lake.Deleted.Of(file);
        await foreach (
            (Column root, List<long> positions) in RowReader.ReadAsync(
                lake,
                file,
                OrderColumnsOf(table),
                position => dead?.Contains(position) != true,
                cancellation
            )
        )
        {
            Func<int, ChangeOrder> orderOf = ChangeOrder.ReaderOf(root);
            await lake.Context.ComputeAsync(() =>
            {
                for (int row = 0; row < positions.Count; row++)
                {
                    if (orderOf(row).Precedes(truncation, offsetsRepeat))
                        removed.Add(positions[row]);
                }
            });
        }
        if (removed.Count > 0 && file.Spec is null)
            throw new UnmergeableException(file, FileInventory.ForeignPartitioning);
    }

    private async Task DeleteByEqualityAsync(RowBatch batch, SnapshotDraft draft, CancellationToken cancellation)
    {
        Column keys = batch.Changes!.Keys;
        foreach (Column column in keys.Children.Where(static each => each.Count > 0))
        {
            (var parquet, string key) = (new ParquetWriter(IcebergType.StructOf([column.Field])), draft.NewDataKey());
            await lake.Context.ComputeAsync(() =>
            {
                int[] rows = [.. Enumerable.Range(0, keys.Count).Where(row => column.IndexOf(row) >= 0)];
                parquet.AddRowGroup(rows.Length, (leaf, values) => values.Shred(keys, leaf, rows));
                draft.Add(
                    PartitionPlan.Unpartitioned(batch.Table),
                    ManifestEntry.Of(lake.Folder.PathOf(key), parquet.Finish(), default, FileContent.EqualityDeletes, column.Field.Id)
                );
            });
            await lake.Folder.PutAsync(key, parquet.Take(), cancellation);
        }
    }
}
