using Moldau.DataFiles.Columns;
using Moldau.Tables.Lake;
using Moldau.Tables.Upserts;

namespace Moldau.Tables.Upkeep;

/// <summary>
/// Replaces a worker's equality deletes by position deletes, which all readers apply. The first release wrote them for each commit; now they
/// are written only for files of others that the worker cannot read.
/// </summary>
internal sealed class EqualityConversion(LakeTable lake, FileInventory files)
{
    private readonly KeyScan scan = new(lake, null, lake.Context.NextId());
    private readonly Dictionary<LiveFile, RowSet> removed = [];

    /// <summary>Commits the conversion. Returns why that is not possible, or null.</summary>
    public async Task<string?> TryRunAsync(CancellationToken cancellation)
    {
        try
        {
            foreach (
                IGrouping<int, (LiveFile File, IcebergField Column)> same in files.EqualityDeletes.GroupBy(static each => each.Column.Id)
            )
            {
                // The highest sequence number that deletes each key.
                Dictionary<UInt128, long> sequences = [];
                foreach ((LiveFile file, IcebergField column) in same)
                {
                    await scan.ReadAsync(
                        file,
                        [column],
                        null,
                        (_, key, _) => sequences[key] = Math.Max(sequences.GetValueOrDefault(key), file.Sequence),
                        cancellation
                    );
                    if (sequences.Count >= lake.Context.Pacing.MergeKeysMax || file == same.Last().File)
                        await FindAsync(column, sequences, cancellation);
                }
            }
        }
        catch (UnmergeableException e)
        {
            return $"the table has equality deletes, which not all readers apply. {e.Advice}";
        }
        var replacement = new FileReplacement(lake, files);
        await PositionDeletes.WriteAsync(lake, replacement.Draft, removed, cancellation);
        replacement.Removed.UnionWith(files.EqualityDeletes.Select(static each => each.File));
        await replacement.RewriteManifestsAsync(cancellation);
        replacement.Draft.Expect(files.Manifests, static _ => true);
        await replacement.Draft.CommitAsync("replace", Checkpoint.Of, cancellation);
        return null;
    }

    private async Task FindAsync(IcebergField column, Dictionary<UInt128, long> sequences, CancellationToken cancellation)
    {
        long highest = sequences.Values.DefaultIfEmpty().Max();
        foreach (LiveFile file in files.Data.Where(file => file.Sequence < highest))
        {
            RowSet rows = removed.GetValueOrDefault(file) ?? (removed[file] = new RowSet(file.Rows));
            await scan.ReadAsync(
                file,
                [column],
                null,
                (position, key, _) =>
                {
                    if (sequences.GetValueOrDefault(key) > file.Sequence && lake.Deleted.Of(file)?.Contains(position) != true)
                        rows.Add(position);
                },
                cancellation
            );
            if (rows.Count > 0 && file.Spec is null)
                throw new UnmergeableException(file, FileInventory.ForeignPartitioning);
        }
        sequences.Clear();
    }
}
