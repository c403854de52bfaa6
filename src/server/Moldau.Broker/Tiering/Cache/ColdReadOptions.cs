using Moldau.Broker.Tiering.Objects;
using Moldau.Metadata.Configuration;
using Moldau.Runtime;

namespace Moldau.Broker.Tiering.Cache;

/// <summary>Contains the settings of <see cref="ColdReads"/>.</summary>
internal sealed record ColdReadOptions
{
    /// <summary>Gets the folder of the cache. Only files that end in <c>.cold.tmp</c> are deleted there.</summary>
    public required string Folder { get; init; }

    /// <summary>Gets the folder that takes new files while the disk of <see cref="Folder"/> has failed; null while it works.</summary>
    public Func<string?> OtherFolder { get; init; } = static () => null;

    /// <summary>
    /// Gets the size of the cache. It is exceeded only for a block that is larger, or a batch that is larger than its block.
    /// </summary>
    public long MaxBytes { get; init; } = 1L << 30;

    /// <summary>Gets after how many bytes a sequential reader counts as a scan, whose blocks are not kept for others.</summary>
    public long ScanBytes { get; init; } = 256 << 20;

    /// <summary>Gets how much the cache keeps of what scans have read, for readers that are close behind them.</summary>
    public long BehindScanBytes { get; init; } = 32 << 20;

    /// <summary>Gets the number of files in the cache. Each is open.</summary>
    public int MaxFiles { get; init; } = 1024;

    /// <summary>Gets how long unused records stay in the cache.</summary>
    public TimeSpan Ttl { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>Gets the memory for manifests and indexes.</summary>
    public Func<long> IndexMaxBytes { get; init; } = static () => 64 << 20;

    /// <summary>Gets how long unused manifests and indexes stay in memory.</summary>
    public TimeSpan IndexTtl { get; init; } = TimeSpan.FromMinutes(15);

    /// <summary>Gets the number of requests to the store at a time. Each has a buffer for one block.</summary>
    public Func<int> MaxDownloads { get; init; } = static () => 8;

    /// <summary>Gets the number of reads that may wait for the store, and of downloads that may wait for their turn.</summary>
    public int MaxPendingReads { get; init; } = 1024;

    /// <summary>
    /// Gets the size of a download for a sequential reader. It ends at a batch, so it may have as little as half of this.
    /// </summary>
    public int BlockBytes { get; init; } = 8 << 20;

    /// <summary>Gets how far downloads run ahead of a sequential reader.</summary>
    public long ReadAheadBytes { get; init; } = 32 << 20;

    /// <summary>Gets the quota of fetches, which is awaited before each download of records or an index, with its size.</summary>
    public Func<int, CancellationToken, Task> Throttle { get; init; } = static (_, _) => Task.CompletedTask;

    /// <summary>Gets whether the disk has space beyond its reserve. Called for each read, also under a lock: it must not block.</summary>
    public Func<bool> HasSpace { get; init; } = static () => true;

    /// <summary>Gets the memory budget, which bounds downloads, indexes and the batches that searches decompress.</summary>
    public MemoryBudget Memory { get; init; } = new();

    /// <summary>Gets what is called about once a second while reads wait for room in the cache.</summary>
    public Action IsFull { get; init; } = static () => { };

    /// <summary>Gets the size of the smallest download of records.</summary>
    public int SmallestBlockBytes => Math.Max(BlockBytes / 128, 128);

    /// <summary>Gets the size of the largest download for a single look-up.</summary>
    public int LookUpBytes => Math.Max(BlockBytes / 8, SmallestBlockBytes);

    /// <summary>Gets the size of the cache while the disk has no space.</summary>
    public long ScarceBytes => Math.Min(MaxBytes, 2L * BlockBytes);

    /// <summary>
    /// Returns the options with the values that Kafka's keys set. Their defaults are for a queue of threads and for indexes on the disk,
    /// and do not count.
    /// </summary>
    public ColdReadOptions With(Func<ConfigValues> settings)
    {
        ConfigKey<long> indexBytes = RemoteStorageKeys.RemoteLogIndexFileCacheTotalSizeBytes;
        ConfigKey<int> pending = RemoteStorageKeys.RemoteLogReaderMaxPendingTasks;
        long ttlMs = settings().Get(RemoteStorageKeys.RemoteLogIndexFileCacheTtlMs);
        return this with
        {
            MaxDownloads = () => settings().Get(RemoteStorageKeys.RemoteLogReaderThreads),
            MaxPendingReads = settings().Has(pending) ? settings().Get(pending) : MaxPendingReads,
            IndexMaxBytes = () => settings() is var now && now.Has(indexBytes) ? now.Get(indexBytes) : IndexMaxBytes(),
            IndexTtl = PluginKeys.TimeOf(ttlMs),
        };
    }

    /// <summary>Returns the options with the values that the keys of the plugin set.</summary>
    public ColdReadOptions With(SegmentObjectOptions plugin) =>
        this with
        {
            Folder = plugin.CacheFolder ?? Folder,
            OtherFolder = plugin.CacheFolder is null ? OtherFolder : static () => null,
            MaxBytes = plugin.CacheBytes ?? MaxBytes,
            Ttl = plugin.CacheTtl ?? Ttl,
            ReadAheadBytes = plugin.ReadAheadBytes ?? ReadAheadBytes,
            IndexMaxBytes = plugin.IndexCacheBytes is { } indexBytes ? () => indexBytes : IndexMaxBytes,
            IndexTtl = plugin.IndexCacheTtl ?? IndexTtl,
        };
}
