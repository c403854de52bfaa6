using Moldau.Tables.Iceberg;
using Moldau.Tables.Lake;

namespace Moldau.Tables.Upkeep;

/// <summary>
/// Deletes old files of workers that no snapshot has. It commits a fence first, after which no worker can commit such a file, however long it
/// was paused and whatever its clock says. Files of other writers are theirs to remove.
/// </summary>
internal static class OrphanRemoval
{
    private const int OrphansMax = 100_000;

    public static async Task RunAsync(LakeTable lake, CancellationToken cancellation)
    {
        TableMetadata table = await lake.RefreshAsync(cancellation);
        if (!table.OwnsFiles || lake.Folder.IsManaged)
            return;
        long fence = (lake.Context.Now - lake.Context.Pacing.OrphanAge).ToUnixTimeMilliseconds();
        HashSet<OwnFile?> used = await FindUsedAsync(lake, table, cancellation);
        List<string> orphans = [];
        await foreach (string key in lake.Folder.ListAsync("", cancellation))
        {
            if (OwnFile.Find(key, table) is { } file && file.TimeMs < fence && !used.Contains(file) && orphans.Count < OrphansMax)
                orphans.Add(key);
        }
        if (orphans.Count == 0)
            return;
        // A snapshot, because a REST catalog has no requirement on a property that would fail a commit that is under way.
        var draft = new SnapshotDraft(lake);
        table = await draft.CommitAsync(
            "append",
            current =>
            {
                draft.Properties[SnapshotDraft.FenceKey] = Math.Max(fence, current.Property(SnapshotDraft.FenceKey, 0)).ToString();
                return Checkpoint.Of(current);
            },
            cancellation
        );
        used = await FindUsedAsync(lake, table, cancellation);
        orphans.RemoveAll(key => used.Contains(OwnFile.Find(key, table)));
        await lake.Folder.DeleteAsync(orphans, cancellation);
        lake.Context.Logger.Removed(table.Location, orphans.Count, "orphans");
    }

    private static async Task<HashSet<OwnFile?>> FindUsedAsync(LakeTable lake, TableMetadata table, CancellationToken cancellation)
    {
        HashSet<OwnFile?> used = [.. table.Snapshots.Values.Select(snapshot => OwnFile.Find(snapshot.ManifestList, table))];
        used.UnionWith(
            from text in table
                .Snapshots.Values.Select(static each => each.Summary.GetValueOrDefault(Checkpoint.Key))
                .Append(table.Property(Checkpoint.Key))
            where text is not null
            from file in Checkpoint.Parse(text).Deletions
            select OwnFile.Find(file.Key, table)
        );
        foreach (ManifestFile manifest in (await lake.CollectManifestsAsync(table.Snapshots.Values, cancellation)).Values)
        {
            used.Add(OwnFile.Find(manifest.Path, table));
            await lake.ScanAsync(manifest, entry => used.Add(OwnFile.Find(entry.Path, table)), cancellation);
        }
        return used;
    }
}
