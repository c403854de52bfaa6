using System.Text.Json.Nodes;
using Moldau.DataFiles;
using Moldau.DataFiles.Columns;
using Moldau.Tables.Columns;
using Moldau.Tables.Iceberg;
using Moldau.Tables.Lake;
using Moldau.Tables.Upkeep;
using Moldau.Tables.Writing;

namespace Moldau.Tables.Upserts;

/// <summary>Represents a row of the table. That of a key that was changed is deleted, and still has its values.</summary>
internal readonly record struct StoredRow(bool IsLive, LiveFile File, long Position);

/// <summary>
/// Replaces Debezium's placeholders in the rows of a batch by the values of the previous row of their key: in the batch, or else in the table.
/// A row that gets a value is written as a copy, since columns only grow at their end. The key may have been in another partition
/// since that value, so the row names the change that the value is from, and is amended when a later one arrives.
/// </summary>
/// <param name="output">An empty batch of the same schema.</param>
/// <param name="write">Writes a batch, and clears it.</param>
internal sealed class UnavailableValues(LakeTable lake, RowBatch batch, Lazy<RowBatch> output, Func<RowBatch, Task> write)
{
    private readonly KeyChanges changes = batch.Changes!;
    private readonly List<Patch> patches = [];

    /// <summary>Gets the gap for the changed keys that have taken values from an old key whose delete has not been read; null if there are none.</summary>
    public TableGap? Gap =>
        patches.FindAll(static patch => patch.IsEarly) is [{ KeyChange: { } first }, ..] early
            ? new(GapKind.KeyChangedEarly, (int)first.Partition, first.Offset, first.Offset + 1, lake.Context.Now)
            {
                Detail = early.Count > 1 ? $"{early.Count} rows" : "1 row",
            }
            : null;

    /// <summary>Returns an empty list for each key whose rows in the table may have values that a batch needs.</summary>
    public static Dictionary<UInt128, List<StoredRow>> DonorsOf(KeyChanges changes) =>
        changes
            .Incomplete.Values.Select(static row => row.OldKey ?? row.Key)
            .Distinct()
            .ToDictionary(static key => key, static _ => new List<StoredRow>());

    /// <summary>Finds the values that the batch has. Returns whether others are needed from the table.</summary>
    /// <param name="donors">The table's rows of the keys that <see cref="DonorsOf"/> has returned.</param>
    public bool Plan(Dictionary<UInt128, List<StoredRow>> donors)
    {
        foreach (Patch patch in changes.Incomplete.Keys.Where(batch.IsWritten).Select(Trace))
        {
            patches.Add(patch);
            // The partition of the old key may be behind that of the new one.
            if (patch.KeyChange is { } change && !changes.HasEnded(patch.Key, change))
                patch.IsEarly = changes.LastRowOf(patch.Key) != KeyChanges.NoRow || donors[patch.Key].Exists(static each => each.IsLive);
            if (patch.Left.Count > 0 || changes.HasMoved(patch.Key))
                patch.Candidates.AddRange(
                    donors[patch.Key]
                        .Where(each => each.IsLive || patch.KeyChange is not null)
                        .OrderBy(static each => (each.IsLive, each.File.Sequence, each.Position))
                );
        }
        return patches.Exists(static patch => patch.Left.Count > 0);
    }

    /// <summary>Writes rows of a file again for which the batch has later unchanged values. Returns their positions.</summary>
    /// <param name="keys">The keys, by position, of rows that are later than the changes of the batch.</param>
    public async Task<List<long>> AmendAsync(LiveFile file, Dictionary<long, UInt128> keys, CancellationToken cancellation)
    {
        (HashSet<long> open, List<long> amended) = ([], []);
        IReadOnlyList<IcebergField> all = batch.Table.Schema.Fields;
        IEnumerable<IcebergField> marks = all.Where(static field => field.Source == RowLayout.UnchangedColumn);
        await foreach ((Column root, List<long> positions) in RowReader.ReadAsync(lake, file, marks, keys.ContainsKey, cancellation))
            open.UnionWith(positions.Where((_, row) => root.Children[0].IndexOf(row) >= 0));
        if (open.Count == 0)
            return amended;
        await foreach ((Column root, List<long> positions) in RowReader.ReadAsync(lake, file, all, open.Contains, cancellation))
        {
            await lake.Context.ComputeAsync(() => amended.AddRange(positions.Where((at, row) => TryAmend(new(root, row), keys[at]))));
            await SpillAsync();
        }
        return amended;
    }

    /// <summary>Writes the completed rows, and takes them out of the batch.</summary>
    public async Task FillAsync(CancellationToken cancellation)
    {
        // Each round tries the best row that is left for each patch.
        while (patches.FindAll(static patch => patch.Candidates.Count > 0) is { Count: > 0 } open)
        {
            foreach (IGrouping<LiveFile, Patch> same in open.GroupBy(static patch => patch.Candidates[^1].File).ToArray())
                await FillFromAsync(same.Key, [.. same], cancellation);
        }
        foreach (Patch[] some in patches.Where(patch => batch.IsWritten(patch.Row)).Chunk(100))
        {
            await lake.Context.ComputeAsync(() => Array.ForEach(some, patch => Apply(patch, null, default)));
            await SpillAsync();
        }
        if (output.IsValueCreated)
            await write(output.Value);
        if (patches.FindAll(static patch => patch.Left.Count > 0) is [var first, ..] unknown)
            lake.Context.Logger.ValuesUnavailable(lake.Metadata.Location, unknown.Count, first.Left[0]);
    }

    // Returns the change that each open value of a row is from, or null for one that is still the placeholder.
    private static Dictionary<string, ChangeOrder?> OpenValuesOf(Place row) =>
        row.Root.FindSource(RowLayout.UnchangedColumn)!.BytesAt(row.Row) is { IsEmpty: false } json
            ? JsonAccess
                .ParseObject(json)
                .ToDictionary(
                    static each => each.Key,
                    static each => each.Value is null ? (ChangeOrder?)null : ChangeOrder.Parse(each.Value)
                )
            : [];

    // A batch follows the table in each partition.
    private static bool Follows(ChangeOrder ofBatch, ChangeOrder? ofTable) =>
        ofTable is not { } stored || stored.Partition == ofBatch.Partition || !ofBatch.Precedes(stored);

    private Task SpillAsync() =>
        output.IsValueCreated && output.Value.IsFull(lake.Context.BatchBytesMax) ? write(output.Value) : Task.CompletedTask;

    // Follows the earlier rows of a key in the batch, also through a change of the key, until each field has a value.
    private Patch Trace(int row)
    {
        IncompleteRow current = changes.Incomplete[row];
        var patch = new Patch(row) { Key = current.Key, Left = [.. current.Sources] };
        for (HashSet<int> seen = [row]; patch.Left.Count > 0; )
        {
            if (current.OldKey is { } old)
                (patch.Key, patch.KeyChange) = (old, batch.Orders.Read(row));
            row = current.OldKey is null ? changes.RowBefore(row) : changes.LastRowOf(patch.Key);
            // Another row can have got the old key since.
            while (row != KeyChanges.NoRow && (patch.KeyChange?.Precedes(batch.Orders.Read(row)) == true || !seen.Add(row)))
                row = changes.RowBefore(row);
            if (row == KeyChanges.NoRow)
                break;
            current = changes.Incomplete.GetValueOrDefault(row) ?? new IncompleteRow(patch.Key, null, []);
            foreach (string source in patch.Left.Except(current.Sources))
                patch.FromBatch[source] = row;
            patch.Left.RemoveAll(patch.FromBatch.ContainsKey);
        }
        return patch;
    }

    private async Task FillFromAsync(LiveFile file, Patch[] wanting, CancellationToken cancellation)
    {
        ILookup<long, Patch> byPosition = wanting.ToLookup(static patch => patch.Candidates[^1].Position);
        foreach (Patch patch in wanting)
            patch.Candidates.RemoveAt(patch.Candidates.Count - 1);
        HashSet<string> sources =
        [
            RowLayout.RescueColumn,
            RowLayout.UnchangedColumn,
            .. wanting.SelectMany(patch => changes.Incomplete[patch.Row].Sources),
        ];
        IEnumerable<IcebergField> columns = batch.Table.Schema.Fields.Where(field =>
            sources.Contains(field.Source) || OrderColumns.Includes(field)
        );
        await foreach ((Column root, List<long> positions) in RowReader.ReadAsync(lake, file, columns, byPosition.Contains, cancellation))
        {
            await lake.Context.ComputeAsync(() =>
            {
                OrderColumns orders = OrderColumns.Of(root);
                foreach ((int row, long position) in positions.Index())
                {
                    ChangeOrder order = orders.Read(row);
                    foreach (Patch patch in byPosition[position].Where(each => each.KeyChange?.Precedes(order) != true))
                        Apply(patch, new Place(root, row), order);
                }
            });
            await SpillAsync();
        }
    }

    private void Apply(Patch patch, Place? stored, ChangeOrder storedOrder)
    {
        (Dictionary<string, Place> taken, Dictionary<string, ChangeOrder?> open) = ([], []);
        Dictionary<string, ChangeOrder?> inherited = stored is null ? [] : OpenValuesOf(stored.Value);
        foreach (string source in changes.Incomplete[patch.Row].Sources)
        {
            ChangeOrder? from = stored is null ? null : inherited.GetValueOrDefault(source, storedOrder);
            if (patch.FromBatch.TryGetValue(source, out int row) && batch.Orders.Read(row) is var order && Follows(order, from))
                (taken[source], from) = (new(batch.Root, row), order);
            else if (stored is not null)
                taken[source] = stored.Value;
            if (patch.KeyChange is null)
                open[source] = from;
        }
        Copy(new(batch.Root, patch.Row), taken, open);
        batch.LeaveOut(patch.Row);
        patch.Candidates.Clear();
        if (stored is not null)
            patch.Left.Clear();
    }

    private bool TryAmend(Place stored, UInt128 key)
    {
        (Dictionary<string, Place> taken, Dictionary<string, ChangeOrder?> open) = ([], OpenValuesOf(stored));
        foreach ((string source, ChangeOrder? from) in open.ToArray())
        {
            int row = changes.LastRowOf(key);
            while (row != KeyChanges.NoRow && changes.Incomplete.GetValueOrDefault(row)?.Sources.Contains(source) == true)
                row = changes.RowBefore(row);
            if (row != KeyChanges.NoRow && batch.Orders.Read(row) is var order && Follows(order, from))
                (taken[source], open[source]) = (new(batch.Root, row), order);
        }
        if (taken.Count > 0)
            Copy(stored, taken, open);
        return taken.Count > 0;
    }

    private void Copy(Place original, Dictionary<string, Place> taken, Dictionary<string, ChangeOrder?> open)
    {
        output.Value.AddCopy(row =>
        {
            foreach (Column column in output.Value.Root.Children)
            {
                if (
                    column.Field.Source is not (RowLayout.RescueColumn or RowLayout.UnchangedColumn)
                    && OriginOf(column.Field.Source) is var from
                )
                    column.Copy(Array.Find(from.Root.Children, each => each.Field.Id == column.Field.Id)!, from.Row, row);
                else if (column.Field.Source == RowLayout.UnchangedColumn && open.Count > 0)
                    column.Set(
                        row,
                        new JsonObject(open.Select(static each => KeyValuePair.Create(each.Key, (JsonNode?)each.Value?.ToJson()))).ToUtf8()
                    );
            }
            return
            [
                .. from origin in taken.Values.Append(original).Distinct()
                from value in RescuedValue.FromColumn(origin.Root.FindSource(RowLayout.RescueColumn)!.BytesAt(origin.Row))
                where (value.Field is { } field ? OriginOf(SchemaEvolution.SourceOf(field)) : original) == origin
                select value,
            ];
        });

        Place OriginOf(string source) => taken.GetValueOrDefault(source, original);
    }

    private readonly record struct Place(Column Root, int Row);

    private sealed class Patch(int row)
    {
        public int Row => row;

        /// <summary>Gets the rows of the batch that have the values of some sources.</summary>
        public Dictionary<string, int> FromBatch { get; } = [];

        /// <summary>Gets the sources whose values are those of <see cref="Key"/> in the table.</summary>
        public required List<string> Left { get; init; }

        public required UInt128 Key { get; set; }

        /// <summary>Gets or sets the change that has given the row another key than <see cref="Key"/>.</summary>
        public ChangeOrder? KeyChange { get; set; }

        /// <summary>Gets or sets whether <see cref="KeyChange"/> was read before the delete of <see cref="Key"/>.</summary>
        public bool IsEarly { get; set; }

        /// <summary>Gets the rows of the table that may have the values, the best last.</summary>
        public List<StoredRow> Candidates { get; } = [];
    }
}
