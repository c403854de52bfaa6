using Moldau.Tables.Iceberg;
using Moldau.Tables.Lake;

namespace Moldau.Tables.Upkeep;

/// <summary>
/// Replaces small files and manifests by large ones, and in a latest-row table applies and removes the oldest delete files. New files get the
/// sequence number up to which deletes were applied, so that all later ones apply to them, also those committed meanwhile.
/// </summary>
/// <param name="key">The column by which a latest-row table deletes rows.</param>
internal sealed class FileMerge(LakeTable lake, IcebergField? key)
{
    private const int DeleteFilesMax = 32,
        SmallManifestFiles = 200,
        SmallManifestsMin = 8,
        UnreadableMax = 10_000;

    private readonly HashSet<string> unreadable = [];
    private (long Snapshot, DateTimeOffset Until) idle;

    private long ColdMs => (lake.Context.Now - lake.Context.Pacing.ColdAge).ToUnixTimeMilliseconds();

    /// <summary>Does one merge. Returns whether there was anything to do.</summary>
    /// <exception cref="SupersededException">Another writer has changed the same files.</exception>
    /// <exception cref="TableException">Deletes cannot be applied.</exception>
    public async Task<bool> RunAsync(CancellationToken cancellation)
    {
        TableMetadata table = await lake.RefreshAsync(cancellation);
        if (table.Current is not { } snapshot || (snapshot.Id == idle.Snapshot && lake.Context.Now < idle.Until))
            return false;
        List<ManifestFile> manifests = await lake.ReadManifestsAsync(snapshot, cancellation);
        FileInventory files = await FileInventory.TakeAsync(lake, table, manifests, key?.Id, cancellation);
        var draft = new SnapshotDraft(lake);
        (List<LiveFile> removed, UnmergeableException? obstacle) = ([], null);
        try
        {
            if (files.Deletes.Count == 0 && (key is null || files.IsComplete))
                removed = await MergeSmallAsync(table, files, draft, cancellation);
            else if (files.IsComplete && AreDeletesDue(files))
                removed = await ApplyDeletesAsync(table, files, draft, cancellation);
        }
        catch (UnmergeableException e)
        {
            LeaveAlone(obstacle = e);
            draft = new SnapshotDraft(lake);
        }
        await RewriteManifestsAsync(table, manifests, removed, draft, cancellation);
        if (draft.Replaced.Count > 0)
            await draft.CommitAsync("replace", current => Check(current, snapshot), cancellation);
        else if (obstacle is null)
            idle = (snapshot.Id, lake.Context.Now + (lake.Context.Pacing.ColdAge / 4));
        return obstacle is null
            ? draft.Replaced.Count > 0
            : throw new TableException(
                TableFailure.Table,
                $"deletes cannot be applied to {obstacle.File.Path}: {obstacle.Message}. Queries stay correct; if this lasts, compact the table with Spark"
            );
    }

    // Other writers may have added deletes that name the replaced files.
    private static Checkpoint Check(TableMetadata table, Snapshot planned) =>
        table.Ancestry(table.Current?.Id).FirstOrDefault(each => each.Id == planned.Id || !IsHarmless(each))?.Id == planned.Id
            ? Checkpoint.Of(table)
            : throw new SupersededException("another writer has changed the table meanwhile");

    private static bool IsHarmless(Snapshot snapshot) =>
        snapshot.Summary.ContainsKey(Checkpoint.Key) || snapshot.Summary.GetValueOrDefault("operation") == "append";

    private bool AreDeletesDue(FileInventory files) =>
        files.Deletes.Count >= DeleteFilesMax
        || files.Deletes.Sum(static file => file.Rows) >= lake.Context.Pacing.MergeKeysMax
        || files.Deletes.Min(static file => file.TimeMs) <= ColdMs
        || files.Data.Sum(static file => file.SizeBytes) <= lake.Context.Pacing.MergeFloorBytes;

    private IEnumerable<LiveFile> ChooseSmall(IEnumerable<LiveFile> files) =>
        FileInventory.ChooseSmall(files.Where(file => !unreadable.Contains(file.Path)), ColdMs);

    private async Task<List<LiveFile>> MergeSmallAsync(
        TableMetadata table,
        FileInventory files,
        SnapshotDraft draft,
        CancellationToken cancellation
    )
    {
        List<LiveFile> removed = [];
        foreach (LiveFile[] partition in ByPartition(ChooseSmall(files.Data)))
        {
            for (List<LiveFile> group = [.. partition]; group.Count > 1; )
            {
                try
                {
                    await RewriteAsync(table, group, null, table.Current!.Sequence, draft, cancellation);
                    removed.AddRange(group);
                    break;
                }
                catch (UnmergeableException e)
                {
                    LeaveAlone(e);
                    group.Remove(e.File);
                }
            }
        }
        return removed;
    }

    private async Task<List<LiveFile>> ApplyDeletesAsync(
        TableMetadata table,
        FileInventory files,
        SnapshotDraft draft,
        CancellationToken cancellation
    )
    {
        var keys = new DeletedKeys(lake, key!);
        List<LiveFile> applied = [];
        foreach (LiveFile file in files.Deletes.OrderBy(static each => each.Sequence))
        {
            if (keys.Count >= lake.Context.Pacing.MergeKeysMax && file.Sequence > applied[^1].Sequence)
                break;
            await keys.AddAsync(file, cancellation);
            applied.Add(file);
        }
        long sequence = applied.Count == files.Deletes.Count ? table.Current!.Sequence : applied[^1].Sequence;
        List<LiveFile> chosen = [.. ChooseSmall(files.Data.Where(file => file.Sequence <= sequence))];
        foreach (LiveFile file in files.Data.Where(file => file.Sequence < applied[^1].Sequence).Except(chosen).ToArray())
        {
            if (await keys.HitsAsync(file, cancellation))
                chosen.Add(
                    file.Spec is not null
                        ? file
                        : throw new UnmergeableException(file, "another writer has partitioned it or deleted rows of it")
                );
        }
        foreach (LiveFile[] partition in ByPartition(chosen))
            await RewriteAsync(table, partition, keys, sequence, draft, cancellation);
        return [.. chosen, .. applied];
    }

    private static IEnumerable<LiveFile[]> ByPartition(IEnumerable<LiveFile> files) =>
        files
            .GroupBy(static file => (file.Spec!.Id, file.Partition))
            .Select(static same => same.OrderBy(static file => file.Sequence).ToArray());

    private async Task RewriteAsync(
        TableMetadata table,
        IReadOnlyList<LiveFile> files,
        DeletedKeys? keys,
        long sequence,
        SnapshotDraft draft,
        CancellationToken cancellation
    )
    {
        await using var rewriter = new FileRewriter(lake, draft, table.Schema, files[0].Partition);
        foreach (ManifestEntry entry in await rewriter.RewriteAsync(files, keys, cancellation))
            draft.Add(files[0].Spec!, entry with { Sequence = sequence });
        await draft.SpillAsync(cancellation);
    }

    private async Task RewriteManifestsAsync(
        TableMetadata table,
        List<ManifestFile> manifests,
        List<LiveFile> removed,
        SnapshotDraft draft,
        CancellationToken cancellation
    )
    {
        (HashSet<string> paths, HashSet<string> touched) = (
            [.. removed.Select(static f => f.Path)],
            [.. removed.Select(static f => f.Manifest)]
        );
        foreach (IGrouping<(int SpecId, bool), ManifestFile> kind in manifests.GroupBy(static each => (each.SpecId, each.HasDeletes)))
        {
            if (table.Specs.FirstOrDefault(each => each.Id == kind.Key.SpecId) is not { } spec)
                continue;
            bool mergesSmall = kind.Count(IsSmall) >= SmallManifestsMin;
            foreach (ManifestFile manifest in kind.Where(each => touched.Contains(each.Path) || (mergesSmall && IsSmall(each))))
            {
                await lake.ScanAsync(
                    manifest,
                    entry =>
                        draft.Add(spec, entry with { Status = paths.Contains(entry.Path) ? EntryStatus.Removed : EntryStatus.Existing }),
                    cancellation
                );
                await draft.SpillAsync(cancellation);
                draft.Replaced.Add(manifest.Path);
            }
        }

        static bool IsSmall(ManifestFile manifest) =>
            manifest.LiveFiles is > 0 and < SmallManifestFiles && manifest.SizeBytes < ManifestWriter.BytesMax / 32;
    }

    private void LeaveAlone(UnmergeableException failure)
    {
        if (unreadable.Count >= UnreadableMax)
            unreadable.Clear();
        if (unreadable.Add(failure.File.Path))
            lake.Context.Logger.FileLeftAlone(failure.File.Path, failure.Message);
    }
}
