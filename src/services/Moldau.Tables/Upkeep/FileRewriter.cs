using Moldau.DataFiles.Columns;
using Moldau.DataFiles.Parquet;
using Moldau.ObjectStores;
using Moldau.Tables.Iceberg;
using Moldau.Tables.Lake;
using Moldau.Tables.Parquet;

namespace Moldau.Tables.Upkeep;

/// <summary>
/// Copies the rows of one partition's files into few large ones with the current schema. It works leaf by leaf without assembling rows, and
/// holds the compressed sources of one new row group at a time.
/// </summary>
internal sealed class FileRewriter(LakeTable lake, SnapshotDraft draft, IcebergType schema, PartitionValue partition) : IAsyncDisposable
{
    private readonly ParquetWriter parquet = new(schema, MetricsProperties.ModesOf(lake.Metadata, schema));
    private readonly ChunkReader reader = new();
    private readonly List<(SourceFile Source, LoadedRowGroup Group)> loaded = [];
    private readonly List<ManifestEntry> written = [];
    private long loadedBytes;
    private (string Key, IObjectUpload Upload)? open;

    /// <summary>Returns the entries of the new files, which lack the deleted rows.</summary>
    /// <exception cref="UnmergeableException">A file cannot be read.</exception>
    public async Task<List<ManifestEntry>> RewriteAsync(IEnumerable<LiveFile> files, CancellationToken cancellation)
    {
        foreach (LiveFile file in files)
        {
            (RowSet? deleted, long first) = (lake.Deleted.Of(file), 0);
            if (deleted?.Count == file.Rows)
                continue;
            SourceFile source = await SourceFile.OpenAsync(lake, file, cancellation);
            foreach (StoredRowGroup stored in source.RowGroups)
            {
                // A leaf costs some memory for its description, however few values it has.
                long bytes = stored.MemoryBytes + (256L * stored.Chunks.Length);
                if (loadedBytes + bytes > lake.Context.Options.MemoryBytesMax / 4)
                    await WriteRowGroupAsync(cancellation);
                LoadedRowGroup group = await source.LoadAsync(stored, cancellation);
                group.Deleted = deleted?.Slice(first, stored.Rows);
                first += stored.Rows;
                if (group.Rows == 0)
                    continue;
                loaded.Add((source, group));
                loadedBytes += bytes;
            }
        }
        await WriteRowGroupAsync(cancellation);
        await CloseAsync(cancellation);
        return written;
    }

    public ValueTask DisposeAsync() => open?.Upload.DisposeAsync() ?? default;

    private async Task WriteRowGroupAsync(CancellationToken cancellation)
    {
        if (loaded.Count == 0)
            return;
        await lake.Context.ComputeAsync(() => parquet.AddRowGroup(loaded.Sum(static each => (long)each.Group.Rows), Fill));
        loaded.Clear();
        loadedBytes = 0;
        if (open is null && draft.NewDataKey() is var key)
            open = (key, await lake.Folder.BeginUploadAsync(key));
        await open!.Value.Upload.WriteAsync(parquet.Take(), cancellation);
        if (parquet.Position >= FileInventory.TargetBytes)
            await CloseAsync(cancellation);
    }

    private void Fill(TableLeaf leaf, LeafValues values)
    {
        values.Clear();
        foreach ((SourceFile source, LoadedRowGroup group) in loaded)
            source.Blame(() => group.Append(leaf, reader, values));
    }

    private async Task CloseAsync(CancellationToken cancellation)
    {
        if (open is not var (key, upload))
            return;
        written.Add(await lake.Context.ComputeAsync(() => ManifestEntry.Of(lake.Folder.PathOf(key), parquet.Finish(), partition)));
        await upload.WriteAsync(parquet.Take(), cancellation);
        await upload.CompleteAsync(cancellation);
        await upload.DisposeAsync();
        open = null;
    }
}
