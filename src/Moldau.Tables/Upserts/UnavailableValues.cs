using Moldau.Tables.Columns;
using Moldau.Tables.Iceberg;
using Moldau.Tables.Lake;
using Moldau.Tables.Upkeep;
using Moldau.Tables.Writing;

namespace Moldau.Tables.Upserts;

/// <summary>
/// Replaces Debezium's placeholders in the rows of a batch by the values of the previous row of their key: in the batch, or else in the table.
/// A row that gets a value is written as a copy, since columns only grow at their end.
/// </summary>
internal sealed class UnavailableValues
{
    private readonly LakeTable lake;
    private readonly RowBatch batch;
    private readonly List<Patch> patches = [];
    private readonly Dictionary<UInt128, List<Patch>> byKey = [];

    public UnavailableValues(LakeTable lake, RowBatch batch)
    {
        (this.lake, this.batch) = (lake, batch);
        Func<int, ChangeOrder> orderOf = ChangeOrder.ReaderOf(batch.Root);
        foreach (int row in batch.Changes!.Incomplete.Keys.Where(batch.IsWritten))
        {
            patches.Add(Trace(row, batch.Changes, orderOf));
            if (patches[^1] is { Left.Count: > 0 } patch)
                (byKey.GetValueOrDefault(patch.Key) ?? (byKey[patch.Key] = [])).Add(patch);
        }
    }

    public bool NeedsTable => byKey.Count > 0;

    /// <summary>Notes a row of the table. The row of a key that was changed is deleted by then, and still has its values.</summary>
    public void Offer(UInt128 key, LiveFile file, long position, bool isLive)
    {
        if (byKey.Count == 0 || !byKey.TryGetValue(key, out List<Patch>? waiting))
            return;
        foreach (Patch patch in waiting.Where(each => isLive || each.KeyChange is not null))
            patch.Candidates.Add(new Candidate(isLive, file, position));
    }

    /// <summary>Writes the completed rows, and takes them out of the batch.</summary>
    /// <param name="output">An empty batch of the same schema.</param>
    /// <param name="write">Writes a batch, and clears it.</param>
    public async Task FillAsync(Lazy<RowBatch> output, Func<RowBatch, Task> write, CancellationToken cancellation)
    {
        foreach (Patch patch in patches)
            patch.Candidates.Sort(
                static (a, b) => (a.IsLive, a.File.Sequence, a.Position).CompareTo((b.IsLive, b.File.Sequence, b.Position))
            );
        // Each round tries the best row that is left for each patch.
        while (patches.FindAll(static patch => patch is { Left.Count: > 0, Candidates.Count: > 0 }) is { Count: > 0 } open)
        {
            foreach (IGrouping<LiveFile, Patch> same in open.GroupBy(static patch => patch.Candidates[^1].File).ToArray())
                await FillFromAsync(same.Key, [.. same], output.Value, write, cancellation);
        }
        foreach (Patch[] some in patches.Where(patch => patch.FromBatch.Count > 0 && batch.IsWritten(patch.Row)).Chunk(100))
        {
            await lake.Context.ComputeAsync(() => Array.ForEach(some, patch => Apply(patch, output.Value, null, 0)));
            if (output.Value.IsFull(lake.Context.BatchBytesMax))
                await write(output.Value);
        }
        if (output.IsValueCreated)
            await write(output.Value);
        if (patches.FindAll(static patch => patch.Left.Count > 0) is [var first, ..] unknown)
            lake.Context.Logger.ValuesUnavailable(lake.Metadata.Location, unknown.Count, first.Left[0]);
    }

    // Follows the earlier rows of a key in the batch, also through a change of the key, until each field has a value.
    private static Patch Trace(int row, KeyChanges changes, Func<int, ChangeOrder> orderOf)
    {
        IncompleteRow current = changes.Incomplete[row];
        var patch = new Patch(row) { Key = current.Key, Left = [.. current.Sources] };
        for (HashSet<int> seen = [row]; patch.Left.Count > 0; )
        {
            if (current.OldKey is { } old)
                (patch.Key, patch.KeyChange) = (old, orderOf(row));
            row = current.OldKey is null ? changes.RowBefore(row) : changes.LastRowOf(patch.Key);
            // Another row can have got the old key since.
            while (row != KeyChanges.NoRow && (patch.KeyChange?.Precedes(orderOf(row)) == true || !seen.Add(row)))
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

    private async Task FillFromAsync(
        LiveFile file,
        Patch[] wanting,
        RowBatch output,
        Func<RowBatch, Task> write,
        CancellationToken cancellation
    )
    {
        ILookup<long, Patch> byPosition = wanting.ToLookup(static patch => patch.Candidates[^1].Position);
        foreach (Patch patch in wanting)
            patch.Candidates.RemoveAt(patch.Candidates.Count - 1);
        HashSet<string> sources = [RowLayout.RescueColumn, .. wanting.SelectMany(static patch => patch.Left)];
        IEnumerable<IcebergField> columns = batch.Table.Schema.Fields.Where(field =>
            sources.Contains(field.Source) || ChangeOrder.IsColumn(field)
        );
        await foreach ((Column root, List<long> positions) in RowReader.ReadAsync(lake, file, columns, byPosition.Contains, cancellation))
        {
            Func<int, ChangeOrder> orderOf = ChangeOrder.ReaderOf(root);
            await lake.Context.ComputeAsync(() =>
            {
                foreach ((int row, long position) in positions.Index())
                {
                    foreach (Patch patch in byPosition[position].Where(each => each.KeyChange?.Precedes(orderOf(row)) != true))
                        Apply(patch, output, root, row);
                }
            });
            if (output.IsFull(lake.Context.BatchBytesMax))
                await write(output);
        }
    }

    private void Apply(Patch patch, RowBatch output, Column? stored, int storedRow)
    {
        output.AddCopy(row =>
        {
            foreach (Column column in output.Root.Children.Where(static each => each.Field.Source != RowLayout.RescueColumn))
            {
                (Column root, int from) = OriginOf(column.Field.Source);
                column.Copy(Array.Find(root.Children, each => each.Field.Id == column.Field.Id)!, from, row);
            }
            return
            [
                .. from origin in patch.FromBatch.Keys.Concat(patch.Left).Append(null).Select(OriginOf).Distinct()
                from value in RescuedValue.FromColumn(origin.Root.FindSource(RowLayout.RescueColumn)!.BytesAt(origin.Row))
                where OriginOf(value.Field is { } field ? SchemaEvolution.SourceOf(field) : null) == origin
                select value,
            ];
        });
        batch.LeaveOut(patch.Row);
        if (stored is not null)
            patch.Left.Clear();

        (Column Root, int Row) OriginOf(string? source) =>
            source is null ? (batch.Root, patch.Row)
            : stored is not null && patch.Left.Contains(source) ? (stored, storedRow)
            : (batch.Root, patch.FromBatch.GetValueOrDefault(source, patch.Row));
    }

    private readonly record struct Candidate(bool IsLive, LiveFile File, long Position);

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

        public List<Candidate> Candidates { get; } = [];
    }
}
