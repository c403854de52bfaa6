using Moldau.DataFiles.Columns;
using Moldau.Tables.Iceberg;
using Moldau.Tables.Lake;

namespace Moldau.Tables.Upkeep;

/// <summary>Represents a file of the current snapshot, with what a merge or an upsert needs to know.</summary>
/// <param name="Spec">Its partitioning; null if the worker cannot write that.</param>
/// <param name="TimeMs">When a worker wrote it; 0 for a file of another writer.</param>
internal sealed record LiveFile(
    string Path,
    long SizeBytes,
    long Rows,
    long Sequence,
    PartitionSpec? Spec,
    PartitionValue Partition,
    string Manifest,
    long TimeMs
)
{
    /// <summary>Gets the bounds of the identities of its keys; null if they are unknown.</summary>
    public (byte[] Lower, byte[] Upper)? KeyBounds { get; init; }
}

/// <summary>Holds the files of a snapshot. Taking it brings <see cref="LakeTable.Deleted"/> to that snapshot.</summary>
internal sealed class FileInventory
{
    /// <summary>The size at which a merge begins another file.</summary>
    public const long TargetBytes = 128 * 1024 * 1024;

    public const string ForeignPartitioning = "another writer has partitioned it in a way that the worker cannot write";

    private const int FilesMax = 200_000,
        TierFiles = 8,
        MergedFilesMax = 10_000;

    private const long SmallBytes = TargetBytes / 4,
        LowestTierBytes = 64 * 1024;

    // Files up to this sequence number may have deletes that a merge cannot apply.
    private long frozen = -1;

    private FileInventory(TableMetadata table, List<ManifestFile> manifests) => (Table, Manifests) = (table, manifests);

    public TableMetadata Table { get; }

    public List<ManifestFile> Manifests { get; }

    public List<LiveFile> Data { get; } = [];

    /// <summary>Gets the files of position deletes that were read.</summary>
    public List<LiveFile> Deletes { get; } = [];

    /// <summary>Gets the files that delete rows of all partitions by one column of the worker's own, with that column.</summary>
    public List<(LiveFile File, IcebergField Column)> EqualityDeletes { get; } = [];

    /// <summary>Returns the files that a merge needs: without deletes only the small ones, up to a limit.</summary>
    public static Task<FileInventory> TakeSmallAsync(LakeTable lake, TableMetadata table, CancellationToken cancellation) =>
        TakeAsync(lake, table, isAll: false, null, cancellation);

    /// <param name="boundedId">The column whose bounds are the <see cref="LiveFile.KeyBounds"/>.</param>
    public static Task<FileInventory> TakeAllAsync(LakeTable lake, TableMetadata table, int? boundedId, CancellationToken cancellation) =>
        TakeAsync(lake, table, isAll: true, boundedId, cancellation);

    /// <summary>
    /// Returns the small files that are worth merging: eight of a similar size in a partition, so that a row is rewritten only a few times, or
    /// all of a partition that has had no new file since a time.
    /// </summary>
    public static IEnumerable<LiveFile> ChooseSmall(IEnumerable<LiveFile> files, long coldMs) =>
        files
            .Where(static file => file.SizeBytes < SmallBytes)
            .GroupBy(static file => (file.Spec, file.Partition))
            .SelectMany(partition =>
                partition.Count() > 1 && partition.All(file => file.TimeMs <= coldMs)
                    ? partition
                    : partition
                        .GroupBy(static file => TierOf(file.SizeBytes))
                        .Where(static tier => tier.Count() >= TierFiles)
                        .SelectMany(static tier => tier)
            )
            .Take(MergedFilesMax);

    /// <summary>Returns whether the worker can write the partition of a file, and knows all its deleted rows.</summary>
    public bool CanReplace(LiveFile file) => file.Spec is not null && file.Sequence > frozen;

    private static long TierOf(long sizeBytes) => sizeBytes < LowestTierBytes ? 0 : 1 + (long.Log2(sizeBytes / LowestTierBytes) / 3);

    private static async Task<FileInventory> TakeAsync(
        LakeTable lake,
        TableMetadata table,
        bool isAll,
        int? boundedId,
        CancellationToken cancellation
    )
    {
        var files = new FileInventory(table, await lake.ReadManifestsAsync(table.Current, cancellation));
        isAll |= files.Manifests.Exists(static manifest => manifest is { HasDeletes: true, LiveFiles: > 0 });
        foreach (ManifestFile manifest in files.Manifests)
        {
            PartitionSpec? spec = table.Specs.FirstOrDefault(each => each.Id == manifest.SpecId);
            await lake.ScanAsync(
                manifest,
                entry =>
                {
                    if (!isAll && (entry.SizeBytes >= SmallBytes || files.Data.Count >= FilesMax))
                        return;
                    long timeMs = OwnFile.Find(entry.Path, table)?.TimeMs ?? 0;
                    var file = new LiveFile(
                        entry.Path,
                        entry.SizeBytes,
                        entry.Rows,
                        entry.Sequence!.Value,
                        spec,
                        entry.Partition,
                        manifest.Path,
                        timeMs
                    );
                    files.Add(entry, boundedId is null ? file : file with { KeyBounds = entry.BoundsWithoutNulls(boundedId.Value) });
                },
                cancellation
            );
        }
        foreach (UnmergeableException unreadable in await lake.Deleted.RefreshAsync(files.Deletes, files.Data, cancellation))
        {
            files.Deletes.Remove(unreadable.File);
            files.frozen = Math.Max(files.frozen, unreadable.File.Sequence);
        }
        return files;
    }

    private void Add(ManifestEntry entry, LiveFile file)
    {
        if (entry.Content == FileContent.Data)
            Data.Add(file);
        else if (entry is { Content: FileContent.PositionDeletes, IsParquet: true } && file.Spec is not null)
            Deletes.Add(file);
        else
        {
            frozen = Math.Max(frozen, file.Sequence);
            if (
                entry.IsParquet
                && file.Spec is { Field: null }
                && Table.Schema.Fields.FirstOrDefault(each => each.Id == entry.EqualityId)
                    is { IsOwn: true, Type.Kind: TypeKind.String or TypeKind.Binary } column
            )
                EqualityDeletes.Add((file, column));
        }
    }
}
