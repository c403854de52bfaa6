using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Moldau.Broker.Tiering.Objects;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Runtime.Files;
using Moldau.Storage.Files;
using Moldau.Storage.Indexes;
using Moldau.Storage.Integrity;
using Moldau.Tiering;

namespace Moldau.Broker.Tiering.Cache;

/// <summary>Represents the result of a cold read.</summary>
/// <param name="Records">Whole batches in a file of the cache, which the caller releases once; or no bytes and no region.</param>
/// <param name="NextOffset">The offset after the batches. Without batches: the offset after the segment if it has no more of them, and
/// the offset of the read if the limits of the read allow none.</param>
internal readonly record struct ColdBatches(RecordBytes Records, long NextOffset);

/// <summary>
/// Reads remote segments through a cache on the disk. No method blocks. A cancellation ends only the caller's wait, so that its next call
/// finds the download. Every other failure is a <see cref="TierException"/>, and concerns only that call. Thread-safe.
/// </summary>
internal sealed class ColdReads : IAsyncDisposable
{
    private static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(1);

    private readonly Downloader downloader;
    private readonly IndexCache indexes;
    private readonly BlockCache blocks;
    private readonly SequentialReaders readers;
    private readonly BackgroundLoop sweeper;
    private readonly ConcurrentDictionary<Uuid, DamagedRange[]> damaged = new();
    private long hits;
    private long misses;

    /// <summary>Initializes an empty cache. The keys of the plugin in the options of <paramref name="objects"/> take precedence.</summary>
    public ColdReads(SegmentObjects objects, ColdReadOptions options, IFileSystem files, IScheduler scheduler, ILogger logger)
    {
        Invariant.That(options is { MaxPendingReads: > 0, MaxFiles: > 0 });
        options = options.With(objects.Options);
        (Func<long> indexBytes, MemoryShare indexMemory) = (options.IndexMaxBytes, options.Memory.TierIndexes);
        options = options with { IndexMaxBytes = () => Math.Min(indexBytes(), indexMemory.Limit) };
        indexMemory.Measure = () => IndexBytes;
        var folder = new CacheFolder(options, files, scheduler, logger);
        downloader = new Downloader(options, scheduler, logger);
        indexes = new IndexCache(objects, downloader, options, scheduler.Time);
        blocks = new BlockCache(new BlockLoader(objects, downloader, folder, options), downloader, folder, options, scheduler.Time, logger);
        readers = new SequentialReaders(options, scheduler.Time);
        Search = new ColdSearch(indexes, blocks, downloader, options);
        downloader.Start(() => folder.RunAsync(folder.DeleteLeftovers));
        sweeper = BackgroundLoop.Every(scheduler, "cold cache", static () => SweepInterval, _ => SweepAsync());
    }

    public CacheFolder Folder => blocks.Folder;

    public ColdSearch Search { get; }

    /// <summary>Gets how often a read has found its block in the cache.</summary>
    public long Hits => Interlocked.Read(ref hits);

    /// <summary>Gets how often a read had to wait for its block.</summary>
    public long Misses => Interlocked.Read(ref misses);

    /// <summary>Gets the space that the cache takes on the disk, with the downloads that are under way.</summary>
    public long CachedBytes => blocks.Bytes;

    /// <summary>Gets an estimate of the memory of manifests and indexes.</summary>
    public long IndexBytes => indexes.Bytes;

    /// <summary>Gets the number of requests to the store that are under way.</summary>
    public int RunningDownloads => downloader.Running;

    /// <summary>Gets the number of reads that wait for a download.</summary>
    public int PendingReads => downloader.PendingReads;

    /// <inheritdoc cref="BlockCache.ReadsAllowed"/>
    public int ReadsAllowed(int most) => blocks.ReadsAllowed(most);

    /// <summary>Reads batches from the one with an offset, or the next after a gap. Completes at once if they are in the cache.</summary>
    /// <param name="segment">The segment.</param>
    /// <param name="offset">The first offset.</param>
    /// <param name="endOffset">No batch that begins at or after this offset is returned.</param>
    /// <param name="maxBytes">The largest size of the result. It may be smaller although the segment has more.</param>
    /// <param name="atLeastOneBatch">Whether the first batch is returned even if it is larger.</param>
    /// <param name="next">The segment that follows, for read-ahead.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public async ValueTask<ColdBatches> ReadAsync(
        RemoteSegment segment,
        long offset,
        long endOffset,
        int maxBytes,
        bool atLeastOneBatch,
        RemoteSegment? next,
        CancellationToken cancellation
    )
    {
        if (offset > segment.EndOffset || offset >= endOffset || (maxBytes <= 0 && !atLeastOneBatch))
            return new ColdBatches(RecordBytes.Empty, offset);
        TrackedReader reader = readers.Begin(segment.Partition, offset);
        SegmentMap map = await indexes.MapAsync(segment, cancellation);
        if (damaged.TryGetValue(segment.Id, out DamagedRange[]? known))
            map.Positions.Avoid(known);
        ReadPlan plan = readers.Plan(reader, maxBytes, blocks.Budget);
        var wanted = new WantedBatches(offset, endOffset, maxBytes, atLeastOneBatch);
        ColdBatches? found = null;
        for (int position = map.Positions.Find(offset), size = plan.BlockBytesFor(map); found is null && position < segment.SizeBytes; )
        {
            CachedBlock block = blocks.Hold(map, position, size);
            try
            {
                block.IsScanned = plan.IsScan;
                ReadAhead(reader, map, position, plan, next);
                found = await ReadBlockAsync(block, wanted, cancellation);
                (position, size) = (Math.Max(position, block.End), blocks.Grow(size));
            }
            catch (TierException failure) when (failure.InnerException is DamagedObjectException { Range: var range } && range.To <= offset)
            {
                position = Math.Max(position + 1, range.EndPosition);
            }
            finally
            {
                if (found?.Records.Region is null)
                    block.Release();
            }
        }

        ColdBatches result = found ?? new ColdBatches(RecordBytes.Empty, segment.EndOffset + 1);
        long expected = result.NextOffset > segment.EndOffset ? Math.Max(result.NextOffset, next?.StartOffset ?? 0) : result.NextOffset;
        readers.Served(reader, expected, result.Records.Length);
        return result;
    }

    /// <summary>Returns the aborted transactions whose markers are in a segment, in the order of the markers.</summary>
    public ValueTask<IReadOnlyList<AbortedTransaction>> AbortedAsync(RemoteSegment segment, CancellationToken cancellation) =>
        segment.IsTransactionIndexEmpty ? new(Array.Empty<AbortedTransaction>()) : indexes.AbortedAsync(segment, cancellation);

    /// <summary>Returns the offset below which all transactions have ended by the end of a segment; -1 if that is not known.</summary>
    public ValueTask<long> StableEndAsync(RemoteSegment segment, CancellationToken cancellation) =>
        indexes.StableEndAsync(segment, cancellation);

    /// <summary>Records the damaged ranges of a segment until <see cref="Forget"/>, so that reads of the batches next to them succeed.</summary>
    public void Avoid(RemoteSegment segment, DamagedRange[] ranges) => damaged[segment.Id] = ranges;

    /// <summary>Evicts all of a segment. Regions that are held stay readable.</summary>
    public void Forget(RemoteSegment segment)
    {
        damaged.TryRemove(segment.Id, out _);
        indexes.Forget(segment);
        blocks.Forget(segment.Id);
    }

    /// <summary>Fails the reads that wait, and deletes the files. Those of held regions are deleted when they are released.</summary>
    public async ValueTask DisposeAsync()
    {
        blocks.Close();
        await Task.WhenAll(sweeper.StopAsync(), downloader.StopAsync());
        await blocks.Folder.DeleteDiscardedAsync();
    }

    // Returns null if the offset lies after the block.
    private async ValueTask<ColdBatches?> ReadBlockAsync(CachedBlock block, WantedBatches wanted, CancellationToken cancellation)
    {
        Interlocked.Increment(ref block.Loaded.HasSucceeded ? ref hits : ref misses);
        await downloader.WaitAsync(block.Loaded, cancellation);
        BlockLayout layout = block.File!.Layout;
        if (wanted.Offset >= layout.NextOffset)
        {
            blocks.Served(block, toEnd: true);
            return null;
        }

        try
        {
            BatchRange range = SelectCached(block, wanted) ?? await SelectFromDiskAsync(block, wanted);
            blocks.Served(block, toEnd: range.Position + range.Length == layout.Length);
            RecordBytes records = range.Length == 0 ? RecordBytes.Empty : new(new FileRegion(block, range.Position, range.Length));
            return new ColdBatches(records, range.NextOffset);
        }
        catch (IOException failure)
        {
            throw blocks.Drop(block, failure);
        }
    }

    private static BatchRange? SelectCached(CachedBlock block, in WantedBatches wanted)
    {
        try
        {
            return block.File!.Layout.Select(block.File, wanted, mayWait: false);
        }
        catch (ColdReadException)
        {
            return null;
        }
    }

    private Task<BatchRange> SelectFromDiskAsync(CachedBlock block, WantedBatches wanted) =>
        Folder.ComputeAsync(() => block.File!.Layout.Select(block.File, wanted, mayWait: true));

    private void ReadAhead(TrackedReader reader, SegmentMap map, int position, ReadPlan plan, RemoteSegment? next)
    {
        if (!plan.ReadsAhead || blocks.ReadAhead(map, position, plan) is not { ReadsAhead: true } rest || next is null)
            return;
        long offset = map.Segment.EndOffset + 1;
        if (indexes.FindMap(next) is { } following)
            blocks.ReadAhead(following, following.Positions.Find(offset), rest);
        else if (reader.Prepared != next.Id)
        {
            reader.Prepared = next.Id;
            Prepare(next, offset, rest);
        }
    }

    // A failure has been logged, and the reader meets it again when it arrives there.
    private void Prepare(RemoteSegment next, long offset, ReadPlan plan) =>
        downloader.Start(async () =>
        {
            SegmentMap map = await indexes.MapAsync(next, CancellationToken.None);
            blocks.ReadAhead(map, map.Positions.Find(offset), plan);
        });

    private Task SweepAsync()
    {
        readers.Sweep();
        indexes.Sweep();
        blocks.Sweep();
        return blocks.Folder.DeleteDiscardedAsync();
    }
}
