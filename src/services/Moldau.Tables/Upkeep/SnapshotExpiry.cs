using Moldau.Tables.Iceberg;
using Moldau.Tables.Lake;

namespace Moldau.Tables.Upkeep;

/// <summary>Removes old snapshots from a table, and then the files that only they had. Tags and branches stay until their own age.</summary>
internal static class SnapshotExpiry
{
    private const int ExpiredMax = 10_000;

    private const long DefaultAgeMs = 5 * 24 * 3_600_000;

    public static Task RunAsync(LakeTable lake, CancellationToken cancellation) =>
        lake.Expiries.RunAsync(() => ExpireAsync(lake, int.MaxValue, cancellation), cancellation);

    /// <summary>
    /// Keeps the metadata below half of what the catalog takes, by removing the older snapshots whatever their age, and then unused schemas.
    /// Beyond its limit a catalog would refuse readers too, and the commits that could help.
    /// </summary>
    /// <exception cref="TableException">The metadata is close to the limit, and cannot be made smaller.</exception>
    public static async Task MakeRoomAsync(LakeTable lake, CancellationToken cancellation)
    {
        if (lake.Limits.MetadataBytesMax is not { } limit || lake.Metadata.SizeBytes <= limit / 2)
            return;
        if (await lake.Expiries.RunAsync(() => ExpireAsync(lake, lake.Metadata.Snapshots.Count / 2, cancellation), cancellation))
            lake.Context.Logger.MetadataCrowded(lake.Metadata.Location, limit);
        try
        {
            if (lake.Metadata.SizeBytes > limit / 2)
                await lake.CommitAsync(
                    static table =>
                        Task.FromResult(
                            table.FindUnusedSchemas() is { Length: > 0 } ids ? new MetadataChange { UnusedSchemas = ids } : null
                        ),
                    cancellation
                );
        }
        catch (TableException e) when (e.Failure == TableFailure.Catalog)
        {
            // Not every catalog has this update.
            lake.Context.Logger.ChoreFailed(lake.Metadata.Location, "remove unused schemas", e.Message);
        }
        if (lake.Metadata.SizeBytes > limit * 0.9)
            throw new TableException(
                TableFailure.Table,
                $"the table has {lake.Metadata.SizeBytes} bytes of metadata, and its catalog refuses more than {limit}: remove tags, branches "
                    + "and old schemas, and let snapshots expire (gc.enabled)"
            );
    }

    // Returns whether any snapshot has expired.
    private static async Task<bool> ExpireAsync(LakeTable lake, int keptMax, CancellationToken cancellation)
    {
        TableMetadata before = await lake.RefreshAsync(cancellation);
        long now = lake.Context.Now.ToUnixTimeMilliseconds();
        Snapshot[] old = Choose(before, now, keptMax);
        if ((old.Length == 0 && ChooseReferences(before, now).Length == 0) || !before.OwnsFiles)
            return false;
        TableMetadata after = await lake.CommitAsync(
            table =>
            {
                long[] ids = [.. Choose(table, now, keptMax).Select(static snapshot => snapshot.Id).Where(before.Snapshots.ContainsKey)];
                SnapshotReference[] references = ChooseReferences(table, now);
                return Task.FromResult(
                    ids.Length + references.Length == 0 ? null : new MetadataChange { Expired = ids, ExpiredReferences = references }
                );
            },
            cancellation
        );
        Snapshot[] gone = [.. old.Where(snapshot => !after.Snapshots.ContainsKey(snapshot.Id))];
        if (!lake.Folder.IsManaged)
            await DeleteFilesAsync(lake, after, gone, cancellation);
        lake.Context.Logger.Removed(after.Location, gone.Length, "snapshots");
        return gone.Length > 0;
    }

    private static async Task DeleteFilesAsync(LakeTable lake, TableMetadata after, Snapshot[] gone, CancellationToken cancellation)
    {
        Dictionary<string, ManifestFile> kept = await lake.CollectManifestsAsync(ChooseWitnesses(after, gone), cancellation);
        ManifestFile[] dropped =
        [
            .. (await lake.CollectManifestsAsync(gone, cancellation)).Values.Where(each => !kept.ContainsKey(each.Path)),
        ];
        HashSet<string?> files = [];
        foreach (ManifestFile manifest in dropped)
            await lake.ScanAsync(manifest, entry => files.Add(lake.Folder.FindKey(entry.Path)), cancellation);
        foreach (ManifestFile manifest in kept.Values.TakeWhile(_ => files.Count > 0))
            await lake.ScanAsync(manifest, entry => files.Remove(lake.Folder.FindKey(entry.Path)), cancellation);
        IEnumerable<string> paths = dropped.Select(static each => each.Path).Concat(gone.Select(static each => each.ManifestList));
        await lake.Folder.DeleteAsync(files.Concat(paths.Select(lake.Folder.FindKey)).OfType<string>(), cancellation);
    }

    // Returns the snapshots that together have every file that the table still shares with the expired ones. A worker's snapshot has only
    // its parent's files and new ones, which no earlier snapshot has. Skipping those keeps a long history from costing a request each.
    private static IEnumerable<Snapshot> ChooseWitnesses(TableMetadata table, Snapshot[] expired)
    {
        long latest = expired.Select(static each => each.Sequence).DefaultIfEmpty().Max();
        return table.Snapshots.Values.Where(each =>
            each.Sequence <= latest || !each.Summary.ContainsKey(Checkpoint.Key) || !table.Snapshots.ContainsKey(each.ParentId ?? 0)
        );
    }

    private static SnapshotReference[] ChooseReferences(TableMetadata table, long nowMs) =>
        [
            .. table.References.Where(each =>
                each.Name != "main"
                && nowMs - table.Snapshots.GetValueOrDefault(each.Head)?.TimeMs
                    > (each.AgeMs ?? table.Property("history.expire.max-ref-age-ms", long.MaxValue))
            ),
        ];

    private static Snapshot[] Choose(TableMetadata table, long nowMs, int keptMax)
    {
        long ageMs = table.Property("history.expire.max-snapshot-age-ms", DefaultAgeMs);
        long least = table.Property("history.expire.min-snapshots-to-keep", 1);
        SnapshotReference[] references = [.. table.References.Except(ChooseReferences(table, nowMs))];
        HashSet<long> kept = [.. references.Select(static each => each.Head), table.Current?.Id ?? 0];
        HashSet<long> inBranches = [];
        foreach (SnapshotReference branch in references.Where(static each => each.IsBranch))
        {
            foreach ((int index, Snapshot snapshot) in table.Ancestry(branch.Head).Index())
            {
                inBranches.Add(snapshot.Id);
                if (
                    index < keptMax
                    && (index < (branch.SnapshotsMin ?? least) || nowMs - snapshot.TimeMs < (branch.SnapshotAgeMs ?? ageMs))
                )
                    kept.Add(snapshot.Id);
            }
        }
        return
        [
            .. table
                .Snapshots.Values.Where(each => !kept.Contains(each.Id) && (inBranches.Contains(each.Id) || nowMs - each.TimeMs >= ageMs))
                .OrderBy(static each => each.Sequence)
                .Take(ExpiredMax),
        ];
    }
}
