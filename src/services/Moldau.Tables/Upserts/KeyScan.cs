using System.IO.Hashing;
using Moldau.DataFiles.Columns;
using Moldau.DataFiles.Parquet;
using Moldau.Tables.Decoding;
using Moldau.Tables.Iceberg;
using Moldau.Tables.Lake;
using Moldau.Tables.Parquet;
using Moldau.Tables.Upkeep;
using Moldau.Tables.Writing;

namespace Moldau.Tables.Upserts;

/// <summary>
/// Reads the keys of a table's files, and passes the hash of each row's identity on. It holds one column of one row group, and keeps the
/// compressed columns of further ones as far as the memory of a batch goes. One caller at a time.
/// </summary>
/// <param name="keys">The decoders for rows that have only the bytes of their key; null to compare those bytes.</param>
internal sealed class KeyScan(LakeTable lake, DecoderCache? keys, long seed)
{
    private readonly ChunkReader reader = new();
    private readonly LeafValues values = new(),
        partitions = new();
    private readonly Dictionary<string, KeptFile> kept = [];
    private long keptBytes;

    /// <summary>Releases the files that the table no longer has.</summary>
    public void Retain(IEnumerable<LiveFile> files)
    {
        foreach (string path in kept.Keys.Except(files.Select(static file => file.Path)).ToArray())
        {
            keptBytes -= kept[path].Bytes;
            kept.Remove(path);
        }
    }

    /// <param name="columns">The column of identities, and optionally that of the keys of rows that have none.</param>
    /// <param name="partition">The column of the records' partitions; null if they do not matter.</param>
    /// <param name="read">Gets the position, the hash and the partition, or -1, of each row with a key, on a thread for computing.</param>
    /// <exception cref="UnmergeableException">The file cannot be read.</exception>
    public async Task ReadAsync(
        LiveFile file,
        IReadOnlyList<IcebergField> columns,
        IcebergField? partition,
        Action<long, UInt128, long?> read,
        CancellationToken cancellation
    )
    {
        if (!kept.TryGetValue(file.Path, out KeptFile? open))
        {
            open = new KeptFile(await SourceFile.OpenAsync(lake, file, cancellation));
            if (TrySpend(open, open.Source.MemoryBytes))
                kept[file.Path] = open;
        }
        long first = 0;
        foreach (StoredRowGroup group in open.Source.RowGroups)
        {
            var rows = new Progress(first, group.Rows, read) { HasPartitions = partition is not null };
            partitions.Clear();
            if (partition is not null)
                await TryLoadAsync(open, group, partition, partitions, cancellation);
            for (int i = 0; i < columns.Count && rows.Left > 0; i++)
            {
                if (await TryLoadAsync(open, group, columns[i], values, cancellation))
                    await MatchAsync(rows, i == 0 ? null : keys, cancellation);
            }
            first += group.Rows;
        }
    }

    private bool TrySpend(KeptFile file, long bytes)
    {
        if (keptBytes + bytes > lake.Context.BatchBytesMax)
            return false;
        (keptBytes, file.Bytes) = (keptBytes + bytes, file.Bytes + bytes);
        return true;
    }

    private async Task<bool> TryLoadAsync(
        KeptFile file,
        StoredRowGroup group,
        IcebergField column,
        LeafValues target,
        CancellationToken cancellation
    )
    {
        if (Array.Find(group.Chunks, each => each.Leaf.Id == column.Id) is not { } chunk)
            return false;
        if (!file.Chunks.TryGetValue(chunk.Start, out LoadedRowGroup? loaded))
        {
            loaded = await file.Source.LoadAsync(group with { Chunks = [chunk] }, cancellation);
            if (file.Bytes > 0 && TrySpend(file, chunk.SizeBytes))
                file.Chunks[chunk.Start] = loaded;
        }
        target.Clear();
        TableLeaf leaf = TableLeaf.AllOf(IcebergType.StructOf([column with { IsRequired = false }]))[0];
        await lake.Context.ComputeAsync(() => file.Source.Blame(() => loaded.Append(leaf, reader, target)));
        return true;
    }

    private async Task MatchAsync(Progress rows, DecoderCache? decoders, CancellationToken cancellation)
    {
        (rows.Row, rows.Value) = (0, 0);
        while (await lake.Context.ComputeAsync(() => Match(rows, decoders)) is { } unknown)
            await decoders!.LoadAsync(unknown, cancellation);
    }

    // Returns a key whose schema must be loaded, or null at the end.
    private Payload? Match(Progress rows, DecoderCache? decoders)
    {
        for (; rows.Value < values.Values.Count; rows.Row++)
        {
            if (values.Definitions[rows.Row] == 0)
                continue;
            if (!rows.Seen[rows.Row])
            {
                long range = values.Values[rows.Value];
                ReadOnlySpan<byte> identity = values.BytesOf(range);
                if (
                    decoders is not null
                    && new Payload(values.Heap.AsMemory((int)(range >> 32), (int)range)) is var key
                    && !decoders.TryIdentify(key, out identity)
                )
                    return key;
                (rows.Seen[rows.Row], rows.Left) = (true, rows.Left - 1);
                long? partition =
                    !rows.HasPartitions ? null
                    : partitions.Values.Count == rows.Seen.Length ? partitions.Values[rows.Row]
                    : -1;
                rows.Read(rows.First + rows.Row, XxHash128.HashToUInt128(identity, seed), partition);
            }
            rows.Value++;
        }
        return null;
    }

    private sealed class KeptFile(SourceFile source)
    {
        public SourceFile Source => source;
        public Dictionary<long, LoadedRowGroup> Chunks { get; } = [];
        public long Bytes { get; set; }
    }

    private sealed class Progress(long first, int rows, Action<long, UInt128, long?> read)
    {
        public long First => first;
        public Action<long, UInt128, long?> Read => read;
        public bool[] Seen { get; } = new bool[rows];
        public bool HasPartitions { get; init; }
        public int Left { get; set; } = rows;
        public int Row { get; set; }
        public int Value { get; set; }
    }
}
