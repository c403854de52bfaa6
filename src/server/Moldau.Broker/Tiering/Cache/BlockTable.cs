using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Storage.Indexes;

namespace Moldau.Broker.Tiering.Cache;

/// <summary>
/// Finds the blocks of the cache, counts their space and chooses those to evict. The blocks of a segment do not overlap. Not thread-safe.
/// </summary>
internal sealed class BlockTable(CacheFolder folder, ColdReadOptions options, TimeProvider time)
{
    // A reader that has stopped waiting comes again within this time, and must find its block: otherwise it would never get one.
    private const long DemandMs = 5000;

    private readonly Dictionary<Uuid, List<CachedBlock>> segments = [];
    private readonly LinkedList<CachedBlock> byUse = [];
    private int files;

    /// <summary>Gets the space of all blocks that are loaded or being loaded, also of evicted ones that are still held.</summary>
    public long Bytes { get; private set; }

    /// <summary>Returns the part of the files or of the bytes, whichever is larger, that cannot be evicted.</summary>
    public double HeldPart(long budget)
    {
        (int heldFiles, long heldBytes) = (files, Bytes);
        foreach (CachedBlock block in byUse)
        {
            if (block is { Holds: 0, ReservedBytes: > 0 })
                (heldFiles, heldBytes) = (heldFiles - 1, heldBytes - block.ReservedBytes);
        }

        return Math.Max((double)heldFiles / options.MaxFiles, (double)heldBytes / Math.Max(1, budget));
    }

    /// <summary>Returns the block with a position, or else null and the start of the next block.</summary>
    public CachedBlock? Find(SegmentMap map, int position, out int limit)
    {
        limit = map.Segment.SizeBytes;
        if (!segments.TryGetValue(map.Segment.Id, out List<CachedBlock>? blocks))
            return null;
        int i = Sorted.Floor(blocks, position, static block => block.Start);
        if (i + 1 < blocks.Count)
            limit = blocks[i + 1].Start;
        return i >= 0 && position < blocks[i].End ? blocks[i] : null;
    }

    public void Add(CachedBlock block)
    {
        if (!segments.TryGetValue(block.Segment, out List<CachedBlock>? blocks))
            segments[block.Segment] = blocks = [];
        blocks.Insert(Sorted.Floor(blocks, block.Start, static other => other.Start) + 1, block);
        block.Node = byUse.AddLast(block);
        block.UsedMs = time.MonotonicMs;
    }

    public void Touch(CachedBlock block, BlockInterest interest)
    {
        (block.Interest, block.UsedMs) = (interest, time.MonotonicMs);
        if (block.Node is not { } node)
            return;
        byUse.Remove(node);
        byUse.AddLast(node);
    }

    /// <summary>
    /// Reserves the space for a block, and evicts for it blocks up to an interest. Returns false if they do not make room.
    /// </summary>
    public bool TryReserve(CachedBlock block, long budget, BlockInterest evicts)
    {
        int size = block.End - block.Start;
        EvictScanned();
        // A read gets its block even if the whole cache is smaller.
        if (!MakeRoom(budget - size, options.MaxFiles - 1, evicts) && (files > 0 || evicts == BlockInterest.None))
            return false;
        files++;
        Resize(block);
        return true;
    }

    /// <summary>Counts a block that has its reservation with its current size.</summary>
    public void Resize(CachedBlock block)
    {
        Bytes += block.End - block.Start - block.ReservedBytes;
        block.ReservedBytes = block.End - block.Start;
    }

    /// <summary>Evicts what has not been used for its time, and what is above the budget.</summary>
    public void Sweep(long budget)
    {
        double ttlMs = Math.Max(options.Ttl.TotalMilliseconds, DemandMs);
        // The memory of a scan that has ended is needed for the next one.
        double memoryTtlMs = Math.Min(ttlMs, SequentialReaders.IdleMs);
        foreach (CachedBlock block in byUse.TakeWhile(block => time.MonotonicMs - block.UsedMs > memoryTtlMs).ToArray())
        {
            if (block.Holds == 0 && (block.File is { IsInMemory: true } || time.MonotonicMs - block.UsedMs > ttlMs))
                Evict(block);
        }

        MakeRoom(budget, options.MaxFiles, BlockInterest.Expected);
    }

    /// <summary>Evicts the blocks of a segment, or of all.</summary>
    public void EvictAll(Uuid? segment)
    {
        IEnumerable<CachedBlock> blocks = segment is { } id ? segments.GetValueOrDefault(id) ?? [] : byUse;
        foreach (CachedBlock block in blocks.ToArray())
            Evict(block);
    }

    /// <summary>Removes a block. Its file stays until it is no longer held.</summary>
    public void Evict(CachedBlock block)
    {
        if (block.Node is not { } node)
            return;
        byUse.Remove(node);
        block.Node = null;
        List<CachedBlock> blocks = segments[block.Segment];
        blocks.Remove(block);
        if (blocks.Count == 0)
            segments.Remove(block.Segment);
        FreeIfUnused(block);
    }

    public void Release(CachedBlock block)
    {
        Invariant.That(block.Holds > 0);
        block.Holds--;
        FreeIfUnused(block);
    }

    private void FreeIfUnused(CachedBlock block)
    {
        if (block is not { Holds: 0, Node: null, ReservedBytes: > 0 })
            return;
        Bytes -= block.ReservedBytes;
        files--;
        if (block.File is { } file)
            folder.Discard(file);
    }

    // A file that is deleted soon never reaches the disk. Otherwise a long scan has all its bytes written there, the flushes of producers
    // wait behind them, and what others read again is evicted.
    private void EvictScanned()
    {
        long kept = 0;
        for (LinkedListNode<CachedBlock>? node = byUse.Last; node is not null; )
        {
            CachedBlock block = node.Value;
            node = node.Previous;
            if (
                block is { IsScanned: true, Holds: 0, Interest: BlockInterest.None }
                && (kept += block.ReservedBytes) > options.BehindScanBytes
            )
                Evict(block);
        }
    }

    private bool MakeRoom(long bytesMax, int filesMax, BlockInterest evicts)
    {
        long nowMs = time.MonotonicMs;
        for (BlockInterest level = BlockInterest.None; level <= evicts; level++)
        {
            for (LinkedListNode<CachedBlock>? node = byUse.First; node is not null && (Bytes > bytesMax || files > filesMax); )
            {
                CachedBlock block = node.Value;
                node = node.Next;
                if (block.Holds == 0 && InterestIn(block, nowMs) <= level)
                    Evict(block);
            }
        }

        return Bytes <= bytesMax && files <= filesMax;
    }

    private static BlockInterest InterestIn(CachedBlock block, long nowMs) =>
        (nowMs - block.UsedMs) switch
        {
            > SequentialReaders.IdleMs => BlockInterest.None,
            > DemandMs when block.Interest == BlockInterest.Demanded => BlockInterest.Expected,
            _ => block.Interest,
        };
}
