using Moldau.Tables.Iceberg;
using Moldau.Tables.Lake;

namespace Moldau.Tables.Upkeep;

/// <summary>Removes old snapshots from a table, and then the files that only they had. Tags and the heads of branches stay.</summary>
internal static class SnapshotExpiry
{
    // Each commit writes all snapshots, so that their number is bounded also at short intervals.
    private const int KeptMax = 1000,
        ExpiredMax = 10_000;

    private const long DefaultAgeMs = 5 * 24 * 3_600_000;

    public static async Task RunAsync(LakeTable lake, CancellationToken cancellation)
    {
        TableMetadata before = await lake.RefreshAsync(cancellation);
        long now = lake.Context.Now.ToUnixTimeMilliseconds();
        Snapshot[] old = Choose(before, now);
        if (old.Length == 0 || !before.OwnsFiles)
            return;
        TableMetadata after = await lake.CommitAsync(
            table =>
            {
                long[] ids = [.. Choose(table, now).Select(static snapshot => snapshot.Id).Where(before.Snapshots.ContainsKey)];
                return Task.FromResult(ids.Length == 0 ? null : new MetadataChange { Expired = ids });
            },
            cancellation
        );
        Snapshot[] gone = [.. old.Where(snapshot => !after.Snapshots.ContainsKey(snapshot.Id))];
        Dictionary<string, ManifestFile> kept = await lake.CollectManifestsAsync(after.Snapshots.Values, cancellation);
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
        lake.Context.Logger.Removed(after.Location, gone.Length, "snapshots");
    }

    private static Snapshot[] Choose(TableMetadata table, long nowMs)
    {
        long ageMs = table.Property("history.expire.max-snapshot-age-ms", DefaultAgeMs);
        long least = table.Property("history.expire.min-snapshots-to-keep", 1);
        HashSet<long> kept = [.. table.Heads, table.Current?.Id ?? 0];
        HashSet<long> inBranches = [];
        foreach ((long head, long? ownAgeMs, long? count) in table.Branches())
        {
            foreach ((int index, Snapshot snapshot) in table.Ancestry(head).Index())
            {
                inBranches.Add(snapshot.Id);
                if (index < (count ?? least) || (index < KeptMax && nowMs - snapshot.TimeMs < (ownAgeMs ?? ageMs)))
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
