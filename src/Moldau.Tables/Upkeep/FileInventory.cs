using Moldau.Tables.Iceberg;
using Moldau.Tables.Lake;

namespace Moldau.Tables.Upkeep;

/// <summary>Represents a file of the current snapshot, with what a merge needs to know.</summary>
/// <param name="Spec">Its partitioning; null if the worker cannot replace the file.</param>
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
);

/// <summary>Holds the files of a snapshot that a merge may replace.</summary>
internal sealed class FileInventory
{
    /// <summary>The size at which a merge begins another file.</summary>
    public const long TargetBytes = 128 * 1024 * 1024;

    private const int FilesMax = 200_000,
        TierFiles = 8,
        MergedFilesMax = 10_000;

    private const long SmallBytes = TargetBytes / 4,
        LowestTierBytes = 64 * 1024;

    /// <summary>Gets the files of data: all in a latest-row table, and else the small ones.</summary>
    public List<LiveFile> Data { get; } = [];

    /// <summary>Gets the files that delete rows of all partitions by the key column.</summary>
    public List<LiveFile> Deletes { get; } = [];

    /// <summary>Gets whether the lists lack no file.</summary>
    public bool IsComplete { get; private set; } = true;

    public static async Task<FileInventory> TakeAsync(
        LakeTable lake,
        TableMetadata table,
        List<ManifestFile> manifests,
        int? keyId,
        CancellationToken cancellation
    )
    {
        var inventory = new FileInventory();
        // Files up to this sequence number may have deletes that the worker cannot apply.
        long frozen = -1;
        foreach (ManifestFile manifest in manifests.OrderByDescending(static each => each.HasDeletes))
        {
            PartitionSpec? spec = table.Specs.FirstOrDefault(each => each.Id == manifest.SpecId);
            await lake.ScanAsync(manifest, entry => Add(entry, manifest, spec), cancellation);
        }
        return inventory;

        void Add(ManifestEntry entry, ManifestFile manifest, PartitionSpec? spec)
        {
            (long sequence, bool isData) = (entry.Sequence!.Value, entry.Content == FileContent.Data);
            bool isReadable = entry.IsParquet && lake.Folder.FindKey(entry.Path) is not null;
            if (!isData && !(entry.DeletesBy(keyId) && spec is { Field: null } && isReadable))
                frozen = Math.Max(frozen, sequence);
            else if (inventory.Data.Count + inventory.Deletes.Count >= FilesMax)
                inventory.IsComplete = false;
            else if (keyId is not null || entry.SizeBytes < SmallBytes)
            {
                spec = isData && (!isReadable || sequence <= frozen) ? null : spec;
                long timeMs = OwnFile.Find(entry.Path, table)?.TimeMs ?? 0;
                (isData ? inventory.Data : inventory.Deletes).Add(
                    new(entry.Path, entry.SizeBytes, entry.Rows, sequence, spec, entry.Partition, manifest.Path, timeMs)
                );
            }
        }
    }

    /// <summary>
    /// Returns the small files that are worth merging: eight of a similar size in a partition, so that a row is rewritten only a few times, or
    /// all of a partition that has had no new file since a time.
    /// </summary>
    public static IEnumerable<LiveFile> ChooseSmall(IEnumerable<LiveFile> files, long coldMs) =>
        files
            .Where(static file => file is { Spec: not null, SizeBytes: < SmallBytes })
            .GroupBy(static file => (file.Spec!.Id, file.Partition))
            .SelectMany(partition =>
                partition.Count() > 1 && partition.All(file => file.TimeMs <= coldMs)
                    ? partition
                    : partition
                        .GroupBy(static file => TierOf(file.SizeBytes))
                        .Where(static tier => tier.Count() >= TierFiles)
                        .SelectMany(static tier => tier)
            )
            .Take(MergedFilesMax);

    private static long TierOf(long sizeBytes) => sizeBytes < LowestTierBytes ? 0 : 1 + (long.Log2(sizeBytes / LowestTierBytes) / 3);
}
