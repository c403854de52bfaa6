using Moldau.DataFiles.Columns;
using Moldau.Tables.Iceberg;
using Moldau.Tables.Lake;

namespace Moldau.Tables.Upkeep;

/// <summary>Replaces small files and manifests by large ones, and files with deleted rows by ones without them.</summary>
internal sealed class FileMerge(LakeTable lake)
{
    private const int UnreadableMax = 10_000;

    // The commits of an upsert table wait for a merge.
    private const long WornBytesMax = 2 * FileInventory.TargetBytes;

    private readonly HashSet<string> unreadable = [];
    private (long Snapshot, DateTimeOffset Until) idle;

    private long ColdMs => (lake.Context.Now - lake.Context.Pacing.ColdAge).ToUnixTimeMilliseconds();

    /// <summary>Does one merge. Returns whether there was anything to do.</summary>
    /// <exception cref="SupersededException">Another writer has changed the same files.</exception>
    /// <exception cref="TableException">The table keeps equality deletes.</exception>
    public Task<bool> RunAsync(CancellationToken cancellation) => lake.Rewrites.RunAsync(() => MergeAsync(cancellation), cancellation);

    private async Task<bool> MergeAsync(CancellationToken cancellation)
    {
        TableMetadata table = await lake.RefreshAsync(cancellation);
        if (table.Current is not { } snapshot || (snapshot.Id == idle.Snapshot && lake.Context.Now < idle.Until))
            return false;
        FileInventory files = await FileInventory.TakeSmallAsync(lake, table, cancellation);
        string? obstacle = null;
        if (files.EqualityDeletes.Count > 0 && (obstacle = await new EqualityConversion(lake, files).TryRunAsync(cancellation)) is null)
            return true;
        var replacement = new FileReplacement(lake, files);
        foreach (List<LiveFile> partition in FileReplacement.ByPartition(Choose(files)))
            await RewriteAsync(replacement, table.Schema, partition, cancellation);
        await replacement.FinishAsync(cancellation);
        if (replacement.Draft.Replaced.Count > 0)
            await replacement.Draft.CommitAsync("replace", Checkpoint.Of, cancellation);
        else if (obstacle is null && lake.Context.Now >= lake.KeepsDeletedRowsUntil)
            idle = (snapshot.Id, lake.Context.Now + (lake.Context.Pacing.ColdAge / 4));
        return obstacle is null ? replacement.Draft.Replaced.Count > 0 : throw new TableException(TableFailure.Table, obstacle);
    }

    // A file is worn if a quarter of its rows is deleted. Other deleted rows go when their file is cold, and at once from a small table.
    private IEnumerable<LiveFile> Choose(FileInventory files)
    {
        bool isHeld = lake.Context.Now < lake.KeepsDeletedRowsUntil;
        LiveFile[] free =
        [
            .. files.Data.Where(file => files.CanReplace(file) && !unreadable.Contains(file.Path) && !(isHeld && ShareOf(file) > 0)),
        ];
        bool isSmall = files.Data.Sum(static file => file.SizeBytes) <= lake.Context.Pacing.MergeFloorBytes;
        long bytes = 0;
        IEnumerable<LiveFile> worn = free.Where(file => ShareOf(file) > 0 && (ShareOf(file) >= 0.25 || isSmall || file.TimeMs <= ColdMs))
            .OrderByDescending(ShareOf)
            .TakeWhile((file, index) => (bytes += file.SizeBytes) <= WornBytesMax || index == 0);
        return [.. worn.Union(FileInventory.ChooseSmall(free, ColdMs))];
    }

    private double ShareOf(LiveFile file) => lake.Deleted.Of(file) is { } deleted ? (double)deleted.Count / file.Rows : 0;

    private async Task RewriteAsync(FileReplacement replacement, IcebergType schema, List<LiveFile> group, CancellationToken cancellation)
    {
        while (group.Count > 1 || group.Exists(file => ShareOf(file) > 0))
        {
            try
            {
                await replacement.RewriteAsync(schema, group, cancellation);
                return;
            }
            catch (UnmergeableException e)
            {
                if (unreadable.Count >= UnreadableMax)
                    unreadable.Clear();
                unreadable.Add(e.File.Path);
                lake.Context.Logger.FileLeftAlone(e.File.Path, e.Message);
                group.Remove(e.File);
            }
        }
    }
}
