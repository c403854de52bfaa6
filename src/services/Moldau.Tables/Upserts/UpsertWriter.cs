using Moldau.DataFiles.Columns;
using Moldau.DataFiles.Parquet;
using Moldau.Tables.Iceberg;
using Moldau.Tables.Lake;
using Moldau.Tables.Upkeep;
using Moldau.Tables.Writing;

namespace Moldau.Tables.Upserts;

/// <summary>
/// Finds the rows that a batch replaces, and deletes them by position. It reads the keys of the table's files for that, so it needs no index,
/// and no memory for each key. The caller must hold <see cref="LakeTable.Rewrites"/> until the commit.
/// </summary>
internal sealed class UpsertWriter(LakeTable lake, RowLayout layout, long seed)
{
    // The scan only compares keys, whatever the owner may see.
    private readonly KeyScan scan = new(
        lake,
        layout.DecodesKeys ? new DecoderCache(layout, isKey: true, lake.Context.Options.Registry, owner: null) : null,
        seed
    );

    public FailedKeys Failed { get; } = new(seed);

    /// <summary>Gets or sets how long the oldest record that the table lacks has waited.</summary>
    public TimeSpan Lag { get; set; }

    /// <summary>
    /// Adds the rows and the deletes of a batch to a snapshot, without those that are older than what the table has.
    /// </summary>
    /// <param name="write">Writes a batch of rows, clears it, and returns the files.</param>
    /// <returns>The checkpoint with the deletes and truncations to remember, and the gaps that the batch leaves.</returns>
    public async Task<(Checkpoint Next, TableGap[] Gaps)> PrepareAsync(
        RowBatch batch,
        Checkpoint next,
        SnapshotDraft draft,
        Func<RowBatch, Task<List<LiveFile>>> write,
        CancellationToken cancellation
    )
    {
        KeyChanges changes = batch.Changes!;
        var deletions = new DeletionLog(lake, changes.Keys.Children[0].Field, next.Deletions);
        FileInventory files = await TakeInventoryAsync(batch, cancellation);
        scan.Retain(files.Data.Concat(deletions.Files.Select(deletions.Open)));
        draft.Expect(files.Manifests, static _ => true);
        if (changes.Truncation is { } truncation)
            return await TruncateAsync(files, truncation, next, draft, cancellation);
        // The create of a changed key may need the values of the deleted row. Merges get a turn between two such waits.
        if (changes.OpenKeyChanges.Count > 0 && lake.Context.Now > lake.KeepsDeletedRowsUntil + (2 * lake.Context.Pacing.Merge))
            lake.KeepsDeletedRowsUntil = lake.Context.Now + (2 * layout.Definition.CommitInterval) + lake.Context.Pacing.Merge;
        var search = new Search(changes, next.Offsets.Length > 1 ? batch.Table.Schema.FindSource(RowLayout.PartitionColumn) : null);
        foreach (LiveFile file in files.Data.Where(file => changes.Overlaps(file.KeyBounds)))
            await FindReplacedAsync(file, search, cancellation);
        if (search.Partition is not null && deletions.Files.Count > 0 && changes.HasNewKeys)
            await deletions.ApplyAsync(changes, scan, search.Partition, cancellation);
        await deletions.AddAsync(changes, draft, Lag, cancellation);
        if (search.NeedsEquality)
            await DeleteByEqualityAsync(batch, draft, cancellation);
        TableGap?[] gaps = [changes.ReportMoves(lake.Context.Now), await WriteRowsAsync(batch, search, write, cancellation)];
        await PositionDeletes.WriteAsync(lake, draft, search.Removed, cancellation);
        return (next with { Deletions = deletions.Files }, [.. gaps.OfType<TableGap>()]);
    }

    /// <summary>Returns the order of the row of each of some keys that the table has one for.</summary>
    /// <param name="keys">Hashes that the batch's <see cref="KeyChanges.Include"/> has returned.</param>
    /// <exception cref="UnmergeableException">A file cannot be read.</exception>
    public async Task<Dictionary<UInt128, ChangeOrder>> FindAsync(RowBatch batch, HashSet<UInt128> keys, CancellationToken cancellation)
    {
        (Dictionary<UInt128, ChangeOrder> found, KeyChanges changes) = ([], batch.Changes!);
        foreach (LiveFile file in (await TakeInventoryAsync(batch, cancellation)).Data.Where(file => changes.Overlaps(file.KeyBounds)))
        {
            Dictionary<long, UInt128> rows = [];
            await scan.ReadAsync(
                file,
                changes.Keys.Field.Type.Fields,
                null,
                (position, hash, _) =>
                {
                    if (changes.Resolve(hash) is var key && keys.Contains(key) && lake.Deleted.Of(file)?.Contains(position) != true)
                        rows[position] = key;
                },
                cancellation
            );
            if (rows.Count > 0)
                await OrderColumns.ScanAsync(lake, file, rows.ContainsKey, (position, order) => Keep(rows[position], order), cancellation);
        }
        return found;

        void Keep(UInt128 key, ChangeOrder order) =>
            found[key] = found.TryGetValue(key, out ChangeOrder other) && order.Precedes(other) ? other : order;
    }

    private async Task<TableGap?> WriteRowsAsync(
        RowBatch batch,
        Search search,
        Func<RowBatch, Task<List<LiveFile>>> write,
        CancellationToken cancellation
    )
    {
        // The create of a changed key may need the last row of the old key in a later commit, so that is written as a deleted row.
        (HashSet<UInt128> old, List<LiveFile> written) = ([.. search.Changes.OpenKeyChanges.Where(search.Changes.DeletesOwnRow)], []);
        foreach (UInt128 key in old)
            batch.Restore(search.Changes.LastRowOf(key));
        var unavailable = new UnavailableValues(lake, batch, new(() => new RowBatch(batch.Table, layout, seed)), WriteAsync);
        if (await lake.Context.ComputeAsync(() => unavailable.Plan(search.Donors)) && search.Unreadable is not null)
            throw search.Unreadable;
        foreach (
            (LiveFile file, Dictionary<long, UInt128> keys) in search.Kept.Where(each => layout.IsDebezium && each.Key.Spec is not null)
        )
        {
            foreach (long position in await unavailable.AmendAsync(file, keys, cancellation))
                search.Remove(file, position);
        }
        await unavailable.FillAsync(cancellation);
        await WriteAsync(batch);
        foreach (LiveFile file in written.Where(_ => old.Count > 0))
        {
            await scan.ReadAsync(
                file,
                search.Changes.Keys.Field.Type.Fields,
                null,
                (position, key, _) =>
                {
                    if (old.Contains(key))
                        search.Remove(file, position);
                },
                cancellation
            );
        }
        return unavailable.Gap;

        async Task WriteAsync(RowBatch rows) => written.AddRange(await write(rows));
    }

    private Task<FileInventory> TakeInventoryAsync(RowBatch batch, CancellationToken cancellation) =>
        FileInventory.TakeAllAsync(lake, lake.Metadata, batch.Changes!.Keys.Children[layout.DecodesKeys ? 0 : 1].Field.Id, cancellation);

    private async Task FindReplacedAsync(LiveFile file, Search search, CancellationToken cancellation)
    {
        (RowSet? dead, RowSet? found, KeyChanges changes, Dictionary<long, UInt128> moved) = (
            lake.Deleted.Of(file),
            null,
            search.Changes,
            []
        );
        try
        {
            await scan.ReadAsync(file, changes.Keys.Field.Type.Fields, search.Partition, Meet, cancellation);
            if (moved.Count > 0)
                await OrderColumns.ScanAsync(lake, file, moved.ContainsKey, Compare, cancellation);
        }
        catch (UnmergeableException e)
        {
            (search.Unreadable, search.NeedsEquality) = (e, true);
            lake.Context.Logger.DeletedByEquality(file.Path, e.Message);
            return;
        }
        if (found is not null && file.Spec is not null)
            search.Removed[file] = found;
        else if (found is not null)
        {
            search.NeedsEquality = true;
            lake.Context.Logger.DeletedByEquality(file.Path, FileInventory.ForeignPartitioning);
        }

        void Meet(long position, UInt128 hash, long? partition)
        {
            (UInt128 key, bool isLive) = (changes.Resolve(hash), dead?.Contains(position) != true);
            if (search.Donors.Count > 0 && search.Donors.TryGetValue(key, out List<StoredRow>? donors))
                donors.Add(new StoredRow(isLive, file, position));
            if ((isLive ? changes.Meet(key, partition) : false) is not { } isReplaced)
                moved[position] = key;
            else if (isReplaced)
                (found ??= new RowSet(file.Rows)).Add(position);
        }

        void Compare(long position, ChangeOrder stored)
        {
            if (changes.Replaces(moved[position], stored))
                (found ??= new RowSet(file.Rows)).Add(position);
            else
                (search.Kept.GetValueOrDefault(file) ?? (search.Kept[file] = []))[position] = moved[position];
        }
    }

    private async Task<(Checkpoint, TableGap[])> TruncateAsync(
        FileInventory files,
        ChangeOrder truncation,
        Checkpoint next,
        SnapshotDraft draft,
        CancellationToken cancellation
    )
    {
        var truncated = new TruncatedRows(lake, truncation, next.Events.IsRouted, offsetsRepeat: next.Generation > 0);
        Dictionary<LiveFile, RowSet> removed = [];
        foreach (LiveFile file in files.Data)
            removed[file] = await truncated.FindAsync(file, cancellation);
        await PositionDeletes.WriteAsync(lake, draft, removed, cancellation);
        ChangeHistory events = next.Events.WithTruncation(truncation);
        // Only a table that is behind, and has several partitions, can still meet the changes before a truncation that it forgets.
        if (
            next.Offsets.Length > 1
            && Lag > 2 * layout.Definition.CommitInterval
            && next.Events.Truncations is [{ Source.Table: { } oldest }, ..]
            && !events.Truncations.Any(each => each.Source?.Table == oldest)
        )
            lake.Context.Logger.TruncationForgotten(lake.Metadata.Location, oldest);
        return (next with { Events = events }, truncated.Gap is { } gap ? [gap] : []);
    }

    private async Task DeleteByEqualityAsync(RowBatch batch, SnapshotDraft draft, CancellationToken cancellation)
    {
        Column keys = batch.Changes!.Keys;
        foreach (Column column in keys.Children)
        {
            int[] rows = [.. batch.Changes.ChangedSlots.Where(row => column.IndexOf(row) >= 0)];
            if (rows.Length == 0)
                continue;
            (var parquet, string key) = (new ParquetWriter(IcebergType.StructOf([column.Field])), draft.NewDataKey());
            await lake.Context.ComputeAsync(() =>
            {
                parquet.AddRowGroup(rows.Length, (leaf, values) => values.Shred(keys, leaf, rows));
                draft.Add(
                    PartitionPlan.Unpartitioned(batch.Table),
                    ManifestEntry.Of(lake.Folder.PathOf(key), parquet.Finish(), default, FileContent.EqualityDeletes, column.Field.Id)
                );
            });
            await lake.Folder.PutAsync(key, parquet.Take(), cancellation);
        }
    }

    /// <param name="partition">The column of the records' partitions; null if the topic has only one.</param>
    private sealed class Search(KeyChanges changes, IcebergField? partition)
    {
        public KeyChanges Changes => changes;
        public IcebergField? Partition => partition;
        public Dictionary<LiveFile, RowSet> Removed { get; } = [];

        /// <summary>Gets the keys, by position, of the rows that are later than the changes of the batch.</summary>
        public Dictionary<LiveFile, Dictionary<long, UInt128>> Kept { get; } = [];
        public Dictionary<UInt128, List<StoredRow>> Donors { get; } = UnavailableValues.DonorsOf(changes);
        public UnmergeableException? Unreadable { get; set; }

        /// <summary>Gets or sets whether a file may have replaced rows that the worker cannot delete by position.</summary>
        public bool NeedsEquality { get; set; }

        public void Remove(LiveFile file, long position) =>
            (Removed.GetValueOrDefault(file) ?? (Removed[file] = new RowSet(file.Rows))).Add(position);
    }
}
