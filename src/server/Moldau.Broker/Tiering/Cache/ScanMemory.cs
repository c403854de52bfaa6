using Moldau.Runtime;
using Moldau.Storage.Files;
using PooledBuffer = Moldau.Protocol.Compression.PooledBuffer;

namespace Moldau.Broker.Tiering.Cache;

/// <summary>
/// Keeps the blocks of scans in the buffers of their downloads. They are read once, and as files they would dirty as many bytes on the disk
/// of the logs, behind which the flushes of producers wait. Thread-safe.
/// </summary>
internal sealed class ScanMemory(ColdReadOptions options)
{
    // What one scan reads ahead and keeps behind, with room to spare.
    private const long BytesMax = 128 << 20;

    private readonly MemoryShare share = options.Memory.ColdReads;
    private long bytes;

    /// <summary>Takes over the buffer of a block. Returns null if there is no room, so that the block needs a file.</summary>
    public BlockFile? TryKeep(BlockLayout layout, PooledBuffer buffer)
    {
        int size = buffer.Capacity;
        // Two downloads always have room, so that none waits for a client that does not read its response.
        long room = Math.Min(share.Limit / 2, share.Limit - 2L * options.BlockBytes);
        if (Interlocked.Add(ref bytes, size) > Math.Min(BytesMax, room))
        {
            Interlocked.Add(ref bytes, -size);
            return null;
        }

        // The lease of the download covers the buffer until now, and ends next.
        MemoryLease lease = share.Take(size);
        return new BlockFile(new MemoryFile(buffer.Memory[..layout.Length]), Verified: null, layout, () =>
        {
            buffer.Dispose();
            lease.Dispose();
            Interlocked.Add(ref bytes, -size);
        });
    }
}
