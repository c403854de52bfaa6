using System.Text.Json.Nodes;
using Moldau.DataFiles;
using Moldau.DataFiles.Columns;
using Moldau.DataFiles.Parquet;
using Moldau.ObjectStores;
using Moldau.Tables.Iceberg;
using Moldau.Tables.Lake;
using Moldau.Tables.Upkeep;

namespace Moldau.Tables.Upserts;

/// <summary>Represents a file of a <see cref="DeletionLog"/>.</summary>
/// <param name="Key">Its path within the table's folder.</param>
/// <param name="TimeMs">When its latest deletion was committed.</param>
internal sealed record DeletionFile(string Key, long SizeBytes, long Rows, long TimeMs)
{
    public static DeletionFile Parse(JsonObject json) =>
        new(json.Text("file"), json.Number("bytes"), json.Number("rows"), json.Number("time"));

    public JsonObject ToJson() =>
        new()
        {
            ["file"] = Key,
            ["bytes"] = SizeBytes,
            ["rows"] = Rows,
            ["time"] = TimeMs,
        };
}

/// <summary>
/// Remembers deleted keys with the order of their deletes, so that an earlier change in another partition does not bring a row back. They are
/// in Parquet files that only the checkpoint names, so a rollback takes them along, and readers do not see them. It serves one commit.
/// </summary>
/// <param name="identity">The table's column of identities.</param>
internal sealed class DeletionLog(LakeTable lake, IcebergField identity, IEnumerable<DeletionFile> committed)
{
    // Each commit with a new key reads the keys of all files.
    private const long RowsMax = 10_000_000,
        MergedRowsMax = RowsMax / 8;

    private readonly IcebergType schema = IcebergType.StructOf([identity, .. lake.Metadata.Schema.Fields.Where(OrderColumns.Includes)]);

    /// <summary>Gets the files, the oldest first.</summary>
    public List<DeletionFile> Files { get; } = [.. committed];

    public LiveFile Open(DeletionFile file) =>
        new(lake.Folder.PathOf(file.Key), file.SizeBytes, file.Rows, 0, null, default, "", file.TimeMs);

    /// <summary>Takes the rows out of a batch whose keys were deleted later.</summary>
    public async Task ApplyAsync(KeyChanges changes, KeyScan scan, IcebergField partition, CancellationToken cancellation)
    {
        foreach (DeletionFile file in Files.ToArray())
        {
            await TryUseAsync([file], async () =>
            {
                Dictionary<long, UInt128> found = [];
                await scan.ReadAsync(
                    Open(file),
                    [identity],
                    partition,
                    (position, key, deletedIn) =>
                    {
                        if (changes.MayBeDeleted(key, deletedIn))
                            found[position] = key;
                    },
                    cancellation
                );
                if (found.Count > 0)
                    await OrderColumns.ScanAsync(
                        lake,
                        Open(file),
                        found.ContainsKey,
                        (at, order) => changes.Replaces(found[at], order),
                        cancellation
                    );
            });
        }
    }

    /// <summary>Adds the deletes of a batch, and forgets old ones.</summary>
    /// <param name="lag">How long the oldest record that the table lacks has waited, which does not count as age.</param>
    public async Task AddAsync(KeyChanges changes, SnapshotDraft draft, TimeSpan lag, CancellationToken cancellation)
    {
        long nowMs = lake.Context.Now.ToUnixTimeMilliseconds();
        Files.RemoveAll(file => nowMs - file.TimeMs > (lake.Context.Pacing.DeletionAge + lag).TotalMilliseconds);
        if (changes.Deletions.Count == 0)
            return;
        (var parquet, string key) = (new ParquetWriter(schema), draft.NewDataKey());
        await lake.Context.ComputeAsync(() => Write(changes, parquet));
        ReadOnlyMemory<byte> content = parquet.Take();
        await lake.Folder.PutAsync(key, content, cancellation);
        Files.Add(new DeletionFile(key, content.Length, changes.Deletions.Count, nowMs));
        await MergeAsync(draft, cancellation);
        for (; Files.Sum(static file => file.Rows) > RowsMax; Files.RemoveAt(0))
            lake.Context.Logger.DeletionsForgotten(lake.Metadata.Location, Files[0].Rows, $"it remembers at most {RowsMax}");
    }

    private void Write(KeyChanges changes, ParquetWriter parquet)
    {
        var root = new Column(new IcebergField(0, "", schema), new ColumnBudget());
        OrderColumns orders = OrderColumns.Of(root);
        foreach ((int slot, ChangeOrder order) in changes.Deletions)
        {
            int row = root.Open(root.Count);
            root.Children[0].Set(row, changes.IdentityAt(slot));
            orders.Write(row, order);
        }
        int[] rows = [.. Enumerable.Range(0, root.Count)];
        parquet.AddRowGroup(rows.Length, (leaf, values) => values.Shred(root, leaf, rows));
        parquet.Finish();
    }

    // Merges the latest files once four of them are of a similar size, so that there are few files, and a key is rewritten a few times.
    private async Task MergeAsync(SnapshotDraft draft, CancellationToken cancellation)
    {
        (int first, long rows) = (Files.Count - 1, Files[^1].Rows);
        while (first > 0 && Files[first - 1].Rows <= 2 * rows && Files[first - 1].Rows < MergedRowsMax)
            rows += Files[--first].Rows;
        if (Files[first..] is not { Count: >= 4 } parts)
            return;
        await TryUseAsync(parts, async () =>
        {
            await using var rewriter = new FileRewriter(lake, draft, schema, default);
            List<ManifestEntry> merged = await rewriter.RewriteAsync(parts.Select(Open), cancellation);
            Files.RemoveRange(first, parts.Count);
            Files.AddRange(
                merged.Select(each => new DeletionFile(lake.Folder.KeyOf(each.Path), each.SizeBytes, each.Rows, parts[^1].TimeMs))
            );
        });
    }

    // Another engine's removal of orphans does not know these files.
    private async Task TryUseAsync(List<DeletionFile> files, Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (Exception e) when (e is UnmergeableException or ObjectStoreException { Failure: ObjectStoreFailure.NoSuchObject })
        {
            // The oldest file is the first that such a removal takes.
            DeletionFile lost = files.Find(file => Open(file).Path == (e as UnmergeableException)?.File.Path) ?? files[0];
            Files.Remove(lost);
            lake.Context.Logger.DeletionsForgotten(lake.Metadata.Location, lost.Rows, e.Message);
        }
    }
}
