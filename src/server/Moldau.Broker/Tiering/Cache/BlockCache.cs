using Microsoft.Extensions.Logging;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Runtime.Files;

namespace Moldau.Broker.Tiering.Cache;

/// <summary>
/// Keeps blocks of segments on the disk, and decides which are downloaded when. Blocks that reads wait for come first, and may evict what
/// others are expected to read. Read-ahead takes only space that nobody wants. No method blocks. Thread-safe.
/// </summary>
internal sealed class BlockCache(
    BlockLoader loader,
    Downloader downloader,
    CacheFolder folder,
    ColdReadOptions options,
    TimeProvider time,
    ILogger logger
)
{
    // How long the cache stays small after a write has found the disk full.
    private const long FullMs = 30_000;

    // How long a block keeps its place in the queue of a full cache without a read that asks for it.
    private const long AbandonedMs = 2000;

    private readonly Lock gate = new();
    private readonly BlockTable table = new(folder, options, time);
    private readonly List<CachedBlock> queue = [];
    private readonly WarningLimiter warnings = new(time, TimeSpan.FromMinutes(1));
    private long fullUntilMs = long.MinValue;
    private int loading;
    private bool isClosed;

    public CacheFolder Folder => folder;

    /// <summary>Gets the space that the cache may take now.</summary>
    public long Budget => options.HasSpace() && time.MonotonicMs >= Volatile.Read(ref fullUntilMs) ? options.MaxBytes : options.ScarceBytes;

    /// <summary>Gets the space of all blocks that are loaded or being loaded.</summary>
    public long Bytes
    {
        get
        {
            lock (gate)
                return table.Bytes;
        }
    }

    /// <summary>
    /// Returns the block with the batch at a position, to be released. If there is none, one of about a size is downloaded.
    /// </summary>
    /// <exception cref="TierException">Too many downloads wait, or the cache is closed.</exception>
    public CachedBlock Hold(SegmentMap map, int position, int size)
    {
        lock (gate)
        {
            if (isClosed)
                throw Closed();
            if (table.Find(map, position, out int limit) is not { } block)
            {
                if (queue.Count >= options.MaxPendingReads && queue.Count(IsDemanded) >= options.MaxPendingReads)
                    throw downloader.Overloaded();
                Enqueue(block = Plan(map, position, size, limit));
            }

            block.Holds++;
            table.Touch(block, BlockInterest.Demanded);
            StartDownloads();
            return block;
        }
    }

    /// <summary>
    /// Returns how many partitions a fetch may read at once. Its response holds their blocks until the client has read it, so each fetch
    /// gets less the more is held, and at most a quarter of the free files.
    /// </summary>
    /// <param name="most">The number while nothing is held.</param>
    public int ReadsAllowed(int most)
    {
        lock (gate)
            return Math.Max(1, (int)Math.Ceiling(Math.Min(most, options.MaxFiles / 4) * (1 - table.HeldPart(Budget))));
    }

    /// <summary>Returns the size of the next block for a search that has not ended in one of a size.</summary>
    public int Grow(int size) => (int)Math.Max(size, Math.Min(2L * size, Math.Min(options.BlockBytes, Budget / 8)));

    /// <summary>Records that a read has got its block, and whether it has reached the end.</summary>
    public void Served(CachedBlock block, bool toEnd)
    {
        lock (gate)
            table.Touch(block, toEnd ? BlockInterest.None : BlockInterest.Expected);
    }

    /// <summary>Downloads the blocks after the batch at a position. Returns the part of the plan that reaches beyond the segment.</summary>
    public ReadPlan ReadAhead(SegmentMap map, int position, ReadPlan plan)
    {
        lock (gate)
        {
            while (!isClosed && plan.ReadsAhead && position < map.Segment.SizeBytes)
            {
                CachedBlock? block = Expect(map, position, plan);
                if (block is null || block.IsEndGuessed || block.File?.Layout.Damage is not null)
                {
                    plan = default;
                    break;
                }

                plan = plan with { AheadBytes = plan.AheadBytes - (block.End - position), AheadBlocks = plan.AheadBlocks - 1 };
                position = block.End;
            }

            StartDownloads();
            return plan;
        }
    }

    public void Release(CachedBlock block)
    {
        lock (gate)
        {
            table.Release(block);
            StartDownloads();
            // No sweep follows.
            if (isClosed)
                _ = folder.DeleteDiscardedAsync();
        }
    }

    /// <summary>
    /// Evicts a block whose file cannot be read, so that the next read downloads it again. Returns the failure of this read.
    /// </summary>
    public TierException Drop(CachedBlock block, IOException failure)
    {
        folder.Report(failure);
        lock (gate)
            table.Evict(block);
        return new TierException($"Cannot read from the cache of cold reads in {folder.Path}: {failure.Message}", failure);
    }

    public void Forget(Uuid segment)
    {
        lock (gate)
            table.EvictAll(segment);
    }

    /// <summary>Evicts what is old or above the budget.</summary>
    public void Sweep()
    {
        lock (gate)
        {
            if (downloader.IsCacheFull)
                DropAbandoned();
            table.Sweep(Budget);
            StartDownloads();
            if (loading == 0 && queue.Count > 0 && warnings.ShouldLog(out _))
                logger.ColdCacheFull(queue.Count, folder.Path, table.Bytes);
            if (!downloader.IsCacheFull)
                return;
        }

        options.IsFull();
    }

    /// <summary>Fails the downloads that have not begun, and evicts all blocks.</summary>
    public void Close()
    {
        lock (gate)
        {
            isClosed = true;
            table.EvictAll(null);
            foreach (CachedBlock block in queue)
            {
                table.Release(block);
                block.Loaded.End(Closed());
            }

            queue.Clear();
        }
    }

    private static TierException Closed() => new("Cold reads have ended, since the node is stopping");

    private static bool IsDemanded(CachedBlock block) => block.Interest == BlockInterest.Demanded;

    // A block ends where a batch is known to begin, so that the next one can be downloaded at the same time.
    private CachedBlock Plan(SegmentMap map, int start, int size, int limit)
    {
        limit = Math.Min(limit, map.Positions.DamageAfter(start));
        if (limit - start <= size)
            return new CachedBlock(this, map, start, limit, isEndGuessed: false);
        (int before, int after) = map.Positions.Around(start + size);
        after = Math.Min(after, limit);
        if (before - start >= size / 2)
            return new CachedBlock(this, map, start, before, isEndGuessed: false);
        return after - start <= Math.Max(2L * size, options.LookUpBytes)
            ? new CachedBlock(this, map, start, after, isEndGuessed: false)
            : new CachedBlock(this, map, start, start + size, isEndGuessed: true);
    }

    private CachedBlock? Expect(SegmentMap map, int position, ReadPlan plan)
    {
        if (table.Find(map, position, out int limit) is { } known)
        {
            if (!IsDemanded(known))
                table.Touch(known, BlockInterest.Expected);
            return known;
        }

        CachedBlock block = Plan(map, position, plan.BlockBytesFor(map), limit);
        if (queue.Exists(static waiting => waiting.ReservedBytes == 0) || !table.TryReserve(block, Budget, BlockInterest.None))
            return null;
        (block.Interest, block.IsScanned) = (BlockInterest.Expected, plan.IsScan);
        Enqueue(block);
        return block;
    }

    private void Enqueue(CachedBlock block)
    {
        table.Add(block);
        queue.Add(block);
    }

    // Otherwise the blocks of paused consumers would take the room that becomes free before those of readers that wait.
    private void DropAbandoned()
    {
        foreach (CachedBlock block in queue.FindAll(static each => each is { Holds: 1, ReservedBytes: 0 }))
        {
            if (time.MonotonicMs - block.UsedMs <= AbandonedMs)
                continue;
            queue.Remove(block);
            table.Evict(block);
            table.Release(block);
        }
    }

    private void StartDownloads()
    {
        while (queue.Count > 0 && loading < options.MaxDownloads() && NextDownload() is { } block)
        {
            queue.Remove(block);
            loading++;
            Start(block);
        }

        downloader.IsCacheFull = loading < options.MaxDownloads() && queue.Find(IsDemanded) is { ReservedBytes: 0 };
    }

    private CachedBlock? NextDownload()
    {
        if (queue.Find(IsDemanded) is { } first && (first.ReservedBytes > 0 || table.TryReserve(first, Budget, BlockInterest.Expected)))
            return first;
        // Read-ahead leaves a quarter of the turns to reads that wait.
        return loading < options.MaxDownloads() - (options.MaxDownloads() / 4) ? queue.Find(static block => block.ReservedBytes > 0) : null;
    }

    private void Start(CachedBlock block)
    {
        (SegmentMap map, int size) = (block.Map!, block.End - block.Start);
        BlockFile? file = null;
        downloader.Start(async () => file = await loader.LoadAsync(block, map, size), failure => Ended(block, file, failure));
    }

    private void Ended(CachedBlock block, BlockFile? file, TierException? failure)
    {
        lock (gate)
        {
            loading--;
            (block.Map, block.File) = (null, file);
            if (file is null)
                table.Evict(block);
            else
            {
                (block.End, block.IsEndGuessed) = (block.Start + file.Layout.Length, false);
                table.Resize(block);
                table.Touch(block, block.Interest);
            }

            if (failure?.InnerException is DiskException { Failure: DiskFailure.Full })
                Volatile.Write(ref fullUntilMs, time.MonotonicMs + FullMs);
            block.Loaded.End(failure);
            table.Release(block);
            StartDownloads();
        }
    }
}
