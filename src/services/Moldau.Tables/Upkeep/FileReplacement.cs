using Moldau.DataFiles.Columns;
using Moldau.Tables.Iceberg;
using Moldau.Tables.Lake;

namespace Moldau.Tables.Upkeep;

/// <summary>Builds a snapshot that replaces files of data by new ones without their deleted rows, and merges delete files and manifests.</summary>
internal sealed class FileReplacement(LakeTable lake, FileInventory files)
{
    private const int DeleteFilesMin = 8,
        SmallManifestFiles = 200,
        SmallManifestsMin = 8;

    public SnapshotDraft Draft { get; } = new(lake);

    /// <summary>Gets the files that the snapshot removes.</summary>
    public HashSet<LiveFile> Removed { get; } = [];

    public static IEnumerable<List<LiveFile>> ByPartition(IEnumerable<LiveFile> files) =>
        files
            .GroupBy(static file => (file.Spec, file.Partition))
            .Select(static same => same.OrderBy(static file => file.Sequence).ToList());

    /// <summary>Replaces files of one partition.</summary>
    /// <exception cref="UnmergeableException">A file cannot be read.</exception>
    public async Task RewriteAsync(IcebergType schema, IReadOnlyList<LiveFile> partition, CancellationToken cancellation)
    {
        await using var rewriter = new FileRewriter(lake, Draft, schema, partition[0].Partition);
        // Equality deletes that others commit meanwhile have a higher sequence number, and so apply to the new files.
        foreach (ManifestEntry entry in await rewriter.RewriteAsync(partition, cancellation))
            Draft.Add(partition[0].Spec!, entry with { Sequence = files.Table.Current!.Sequence });
        await Draft.SpillAsync(cancellation);
        Removed.UnionWith(partition);
    }

    /// <summary>Merges the delete files of each partition that has many, or some for a file that is gone. Then it writes the manifests.</summary>
    public async Task FinishAsync(CancellationToken cancellation)
    {
        ILookup<(PartitionSpec?, PartitionValue), LiveFile> affected = files
            .Data.Where(file => lake.Deleted.Of(file) is not null)
            .ToLookup(static file => (file.Spec, file.Partition));
        foreach (List<LiveFile> deletes in ByPartition(files.Deletes))
        {
            LiveFile[] data = [.. affected[(deletes[0].Spec, deletes[0].Partition)]];
            if (deletes.Count < DeleteFilesMin && data.Length > 0 && !data.Any(Removed.Contains))
                continue;
            await PositionDeletes.WriteAsync(
                lake,
                Draft,
                data.Except(Removed).Select(file => KeyValuePair.Create(file, lake.Deleted.Of(file)!)),
                cancellation
            );
            Removed.UnionWith(deletes);
        }
        await RewriteManifestsAsync(cancellation);
    }

    /// <summary>Writes the manifests that have a removed file again, and the small ones if there are many.</summary>
    public async Task RewriteManifestsAsync(CancellationToken cancellation)
    {
        (HashSet<string> paths, HashSet<string> touched) = (
            [.. Removed.Select(static f => f.Path)],
            [.. Removed.Select(static f => f.Manifest)]
        );
        foreach (IGrouping<(int SpecId, bool), ManifestFile> kind in files.Manifests.GroupBy(static each => (each.SpecId, each.HasDeletes)))
        {
            if (files.Table.Specs.FirstOrDefault(each => each.Id == kind.Key.SpecId) is not { } spec)
                continue;
            bool mergesSmall = kind.Count(IsSmall) >= SmallManifestsMin;
            foreach (ManifestFile manifest in kind.Where(each => touched.Contains(each.Path) || (mergesSmall && IsSmall(each))))
            {
                await lake.ScanAsync(
                    manifest,
                    entry =>
                        Draft.Add(spec, entry with { Status = paths.Contains(entry.Path) ? EntryStatus.Removed : EntryStatus.Existing }),
                    cancellation
                );
                await Draft.SpillAsync(cancellation);
                Draft.Replaced.Add(manifest.Path);
            }
        }
        // Other deletes could name a replaced file. This needs no history, which a catalog such as Nessie does not show.
        Draft.Expect(files.Manifests, static manifest => manifest.HasDeletes);

        static bool IsSmall(ManifestFile manifest) =>
            manifest.LiveFiles is > 0 and < SmallManifestFiles && manifest.SizeBytes < ManifestWriter.BytesMax / 32;
    }
}
