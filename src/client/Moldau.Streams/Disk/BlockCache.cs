using System.Collections.Concurrent;

namespace Moldau.Streams.Disk;

/// <summary>
/// Keeps the blocks of all stores of an instance that were used lately (the clock algorithm). Thread-safe; a hit takes no lock. Blocks of
/// deleted tables leave as all unused ones do.
/// </summary>
internal sealed class BlockCache(long bytesMax)
{
    private const int Overhead = 160;

    private readonly ConcurrentDictionary<(long Table, long Position), Block> blocks = new();
    private readonly Queue<(long Table, long Position)> order = new();
    private readonly Lock gate = new();
    private long bytes;

    public long Bytes => Volatile.Read(ref bytes);

    public Block? Find(long table, long position)
    {
        if (blocks.TryGetValue((table, position), out Block? block))
            block.IsUsed = true;
        return block;
    }

    public void Add(long table, long position, Block block)
    {
        lock (gate)
        {
            if (!blocks.TryAdd((table, position), block))
                return;
            order.Enqueue((table, position));
            bytes += block.Length + Overhead;
            for (int chances = order.Count; bytes > bytesMax; chances--)
                Advance(mayKeep: chances > 0);
        }
    }

    private void Advance(bool mayKeep)
    {
        (long Table, long Position) oldest = order.Dequeue();
        Block block = blocks[oldest];
        if (mayKeep && block.IsUsed)
        {
            block.IsUsed = false;
            order.Enqueue(oldest);
            return;
        }

        blocks.TryRemove(oldest, out _);
        bytes -= block.Length + Overhead;
    }
}
