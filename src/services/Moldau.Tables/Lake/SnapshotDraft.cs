using Moldau.Tables.Iceberg;

namespace Moldau.Tables.Lake;

/// <summary>Collects the files of the next snapshot in manifests, which it writes as they fill, and commits them. One caller at a time.</summary>
internal sealed class SnapshotDraft(LakeTable lake)
{
    /// <summary>The property with the time before which files may have been removed as orphans, and can no longer be committed.</summary>
    public const string FenceKey = "moldau.fence-ms";

    private static readonly string[] Totals = ["files-size", "position-deletes", "equality-deletes"];

    private readonly long timeMs = Math.Max(lake.Context.Now.ToUnixTimeMilliseconds(), lake.Metadata.Property(FenceKey, 0));
    private readonly Dictionary<(PartitionSpec Spec, bool HasDeletes), ManifestWriter> open = [];
    private readonly List<ManifestWriter> full = [];
    private readonly List<ManifestFile> written = [];
    private readonly SortedDictionary<string, long> counts = new(StringComparer.Ordinal);
    private (HashSet<string> Paths, Func<ManifestFile, bool> Matters)? expected;

    public long Id { get; } = lake.Context.NextId();

    /// <summary>Gets the number of files that the snapshot adds.</summary>
    public int AddedFiles { get; private set; }

    /// <summary>Gets the paths of the manifests whose entries the snapshot has in new ones.</summary>
    public HashSet<string> Replaced { get; } = [];

    /// <summary>Gets the properties that the commit sets.</summary>
    public Dictionary<string, string> Properties { get; } = [];

    /// <summary>Gets whether the snapshot adds delete files.</summary>
    public bool HasDeletes => counts.ContainsKey("added-delete-files");

    /// <summary>Gets or sets a change of the schema that is part of the commit, with the id of the schema that it follows.</summary>
    public (int SchemaId, MetadataChange Change)? Evolution { get; set; }

    /// <summary>Makes the commit conditional on the table having the same manifests of a kind as when it was planned.</summary>
    public void Expect(List<ManifestFile> manifests, Func<ManifestFile, bool> matters) =>
        expected = ([.. PathsOf(manifests, matters)], matters);

    public string NewDataKey() => new OwnFile(timeMs, lake.Context.NextId()).DataKey(lake.Metadata);

    public void Add(PartitionSpec spec, ManifestEntry entry)
    {
        bool hasDeletes = entry.Content != FileContent.Data;
        if (!open.TryGetValue((spec, hasDeletes), out ManifestWriter? manifest))
            open[(spec, hasDeletes)] = manifest = new ManifestWriter(spec, hasDeletes, Id);
        manifest.Add(entry);
        if (manifest.IsFull && open.Remove((spec, hasDeletes)))
            full.Add(manifest);
        if (entry.Status == EntryStatus.Existing)
            return;
        AddedFiles += entry.IsLive ? 1 : 0;
        (string verb, string dataVerb) = entry.IsLive ? ("added", "added") : ("removed", "deleted");
        Count(hasDeletes ? $"{verb}-delete-files" : $"{dataVerb}-data-files", 1);
        Count(hasDeletes ? $"{verb}-{KindOf(entry.Content)}-deletes" : $"{dataVerb}-records", entry.Rows);
        if (hasDeletes)
            Count($"{verb}-{KindOf(entry.Content)}-delete-files", 1);
        Count($"{verb}-files-size", entry.SizeBytes);
    }

    /// <summary>Writes the manifests that are full.</summary>
    public async Task SpillAsync(CancellationToken cancellation)
    {
        foreach (ManifestWriter writer in full)
        {
            string key = NewManifestKey();
            (ManifestFile manifest, ReadOnlyMemory<byte> content) = await lake.Context.ComputeAsync(() =>
                writer.Finish(lake.Folder.PathOf(key), lake.Metadata)
            );
            await lake.Folder.PutAsync(key, content, cancellation);
            written.Add(manifest);
        }
        full.Clear();
    }

    /// <summary>Commits the snapshot once, on top of whatever is current.</summary>
    /// <param name="operation">The operation in Iceberg's terms.</param>
    /// <param name="check">Returns the checkpoint of the snapshot for the metadata that it would follow, or throws if it cannot follow it.</param>
    /// <exception cref="SupersededException">The table has changed so that the snapshot no longer fits.</exception>
    public async Task<TableMetadata> CommitAsync(string operation, Func<TableMetadata, Checkpoint> check, CancellationToken cancellation)
    {
        full.AddRange(open.Values);
        open.Clear();
        await SpillAsync(cancellation);
        return await lake.CommitAsync(
            async table => table.Snapshots.ContainsKey(Id) ? null : await PlanAsync(table, operation, check(table), cancellation),
            cancellation
        );
    }

    private static IEnumerable<string> PathsOf(List<ManifestFile> manifests, Func<ManifestFile, bool> matters) =>
        manifests.Where(manifest => manifest.LiveFiles > 0 && matters(manifest)).Select(static manifest => manifest.Path);

    private static string KindOf(FileContent deletes) => deletes == FileContent.PositionDeletes ? "position" : "equality";

    private async Task<MetadataChange> PlanAsync(
        TableMetadata table,
        string operation,
        Checkpoint checkpoint,
        CancellationToken cancellation
    )
    {
        if (table.Property(FenceKey, 0) > timeMs)
            throw new SupersededException("its files are so old that they may have been removed as orphans");
        if (written.Exists(manifest => !table.Specs.Any(spec => spec.Id == manifest.SpecId)))
            throw new SupersededException("its partitioning was removed");
        List<ManifestFile> manifests = await lake.ReadManifestsAsync(table.Current, cancellation);
        if (
            (expected is var (paths, matters) && !paths.SetEquals(PathsOf(manifests, matters)))
            || (Evolution?.SchemaId ?? table.SchemaId) != table.SchemaId
        )
            throw new SupersededException("another writer has changed the table meanwhile");
        if (manifests.RemoveAll(manifest => Replaced.Contains(manifest.Path)) != Replaced.Count)
            throw new SupersededException("another writer has replaced the same manifests");
        // Only a merge drops empty manifests. Spark's rewrite_manifests fails if one disappears while it runs.
        manifests = [.. written, .. manifests.Where(manifest => manifest.LiveFiles > 0 || Replaced.Count == 0)];
        Dictionary<string, string> summary = Summarize(operation, manifests);
        await AddTotalsAsync(summary, table.Current, manifests, cancellation);
        summary[Checkpoint.Key] = (checkpoint with { Ranges = [] }).ToText();
        Properties[Checkpoint.Key] = checkpoint.ToText();
        Properties[Checkpoint.SequenceKey] = (table.LastSequence + 1).ToString();
        string key = NewManifestKey();
        long now = Math.Max(lake.Context.Now.ToUnixTimeMilliseconds(), table.Current?.TimeMs ?? 0);
        var snapshot = new Snapshot(Id, table.Current?.Id, table.LastSequence + 1, now, lake.Folder.PathOf(key), summary);
        await lake.Folder.PutAsync(key, await lake.Context.ComputeAsync(() => ManifestFile.WriteList(manifests, snapshot)), cancellation);
        MetadataChange change = Evolution?.Change ?? new MetadataChange();
        return change with { Snapshot = snapshot, Properties = Properties.Concat(change.Properties).ToDictionary() };
    }

    private Dictionary<string, string> Summarize(string operation, List<ManifestFile> manifests)
    {
        List<ManifestFile> data = manifests.FindAll(static manifest => !manifest.HasDeletes);
        return new(counts.Select(static count => KeyValuePair.Create(count.Key, count.Value.ToString())))
        {
            ["operation"] = operation,
            ["total-data-files"] = data.Sum(static manifest => manifest.LiveFiles).ToString(),
            ["total-records"] = data.Sum(static manifest => manifest.Added.Rows + manifest.Existing.Rows).ToString(),
            ["total-delete-files"] = manifests.Sum(static manifest => manifest.HasDeletes ? manifest.LiveFiles : 0).ToString(),
        };
    }

    // The list of manifests lacks these. They continue those of the parent, and are counted once if that has none.
    private async Task AddTotalsAsync(
        Dictionary<string, string> summary,
        Snapshot? parent,
        List<ManifestFile> manifests,
        CancellationToken cancellation
    )
    {
        Dictionary<string, long> totals = [];
        foreach (string name in Totals)
        {
            if (long.TryParse(parent?.Summary.GetValueOrDefault($"total-{name}") ?? (parent is null ? "0" : null), out long before))
                totals[name] = before + counts.GetValueOrDefault($"added-{name}") - counts.GetValueOrDefault($"removed-{name}");
        }
        if (totals.Count < Totals.Length)
        {
            totals = Totals.ToDictionary(static name => name, static _ => 0L);
            foreach (ManifestFile manifest in manifests)
                await lake.ScanAsync(manifest, Add, cancellation);
        }
        foreach ((string name, long total) in totals)
            summary[$"total-{name}"] = total.ToString();

        void Add(ManifestEntry entry)
        {
            totals["files-size"] += entry.SizeBytes;
            if (entry.Content != FileContent.Data)
                totals[$"{KindOf(entry.Content)}-deletes"] += entry.Rows;
        }
    }

    private string NewManifestKey() => new OwnFile(timeMs, lake.Context.NextId()).ManifestKey(lake.Metadata);

    private void Count(string name, long number) => counts[name] = counts.GetValueOrDefault(name) + number;
}
