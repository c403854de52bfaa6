using Moldau.DataFiles.Parquet;
using Moldau.Tables.Lake;
using Moldau.Tables.Parquet;

namespace Moldau.Tables.Upkeep;

/// <summary>The exception for a file that the worker's reader cannot merge.</summary>
internal sealed class UnmergeableException(LiveFile file, string reason) : Exception(reason)
{
    public LiveFile File => file;

    /// <summary>Gets the reason with the file and the remedy.</summary>
    public string Advice =>
        $"The worker cannot use {file.Path}: {Message}. Rewrite the file with Spark's default settings and the table's partitioning";
}

/// <summary>Reads a Parquet file of a table for a merge, a small one with one request. Throws an <see cref="UnmergeableException"/>.</summary>
internal sealed class SourceFile
{
    private const int TailBytes = 256 * 1024;

    private readonly LakeTable lake;
    private readonly string key;
    private byte[] tail = [];

    private SourceFile(LakeTable lake, LiveFile file) => (this.lake, File, key) = (lake, file, lake.Folder.KeyOf(file.Path));

    public LiveFile File { get; }

    public StoredRowGroup[] RowGroups { get; private set; } = [];

    /// <summary>Gets about the memory of the open file.</summary>
    public long MemoryBytes => tail.Length + RowGroups.Sum(static group => 256L * group.Chunks.Length);

    public static async Task<SourceFile> OpenAsync(LakeTable lake, LiveFile file, CancellationToken cancellation)
    {
        var source = lake.Folder.FindKey(file.Path) is null
            ? throw new UnmergeableException(file, "it is outside of the table's folder")
            : new SourceFile(lake, file);
        source.tail = (
            await source.ReadAsync(Math.Max(0, file.SizeBytes - TailBytes), Math.Min(file.SizeBytes, TailBytes), cancellation)
        ).ToArray();
        int length = source.Blame(() => ParquetLayout.FooterBytesOf(source.tail));
        ReadOnlyMemory<byte> footer = await source.ReadAsync(file.SizeBytes - ParquetLayout.TrailerBytes - length, length, cancellation);
        source.RowGroups = await lake.Context.ComputeAsync(() => source.Blame(() => ParquetLayout.Read(footer.Span)));
        return source.RowGroups.Sum(static group => (long)group.Rows) == file.Rows
            ? source
            : throw new UnmergeableException(file, "it has another number of rows than its manifest says");
    }

    /// <summary>Reads a row group, or some of its leaves.</summary>
    public async Task<LoadedRowGroup> LoadAsync(StoredRowGroup group, CancellationToken cancellation) =>
        group.MemoryBytes <= lake.Context.Options.MemoryBytesMax
            ? new LoadedRowGroup(group, await ReadAsync(group.Start, group.SizeBytes, cancellation))
            : throw new UnmergeableException(
                File,
                $"a row group needs {group.MemoryBytes} bytes, which is more than the memory for tables"
            );

    /// <summary>Runs work on the content, and names the file if that is damaged.</summary>
    public T Blame<T>(Func<T> work)
    {
        try
        {
            return work();
        }
        catch (InvalidDataException e)
        {
            throw new UnmergeableException(File, e.Message);
        }
    }

    /// <inheritdoc cref="Blame{T}"/>
    public void Blame(Action work) =>
        Blame(() =>
        {
            work();
            return true;
        });

    private async Task<ReadOnlyMemory<byte>> ReadAsync(long position, long count, CancellationToken cancellation)
    {
        long inTail = position - (File.SizeBytes - tail.Length);
        try
        {
            return inTail >= 0 && count >= 0 && inTail + count <= tail.Length
                ? tail.AsMemory((int)inTail, (int)count)
                : await lake.Folder.ReadAsync(key, position, count, cancellation);
        }
        catch (InvalidDataException e)
        {
            throw new UnmergeableException(File, e.Message);
        }
    }
}
