using Moldau.Protocol;

namespace Moldau.Runtime;

/// <summary>
/// A pool of pinned buffers in size classes from 4 KiB to 2 MiB. Last in, first out, because the first touch of a fresh page costs more
/// than copying it, and so that a burst does not cycle through every buffer of the pool. Each socket thread keeps some small buffers of
/// its own. Thread-safe.
/// </summary>
public sealed class BufferPool
{
    // Larger buffers leave a quarter of the idle bytes to these, which every request needs.
    private const int SmallBufferBytes = 64 * 1024;

    // What a loop keeps of each small class: enough for the receives that it submits together.
    private const int LoopBytesPerClass = TransportLimits.EventsPerWait * TransportLimits.BatchedReceiveBytes;

    private readonly PerLoop<SizeClass[]> classes;
    private readonly MemoryShare? share;
    private readonly MemoryHolder renters = new();

    // Null if the limits of the size classes are enough. Renting and returning then count nothing.
    private readonly long? idleBytesMax;
    private long countedIdleBytes;

    /// <summary>Initializes an empty pool.</summary>
    public BufferPool()
        : this(null) { }

    /// <summary>
    /// Initializes the empty pool of a share. Half of the share is for idle buffers, and half for those of <see cref="RentUpTo"/>.
    /// </summary>
    public BufferPool(MemoryShare? share)
    {
        this.share = share;
        int idleBytes = (int)Math.Min(TransportLimits.IdleBytesPerClass, (share?.Limit ?? long.MaxValue) / 4);
        // Other threads cannot use the buffers of a loop, so all loops together get less than the part that is left for small buffers.
        int loopBytes = (int)Math.Min(LoopBytesPerClass, (share?.Limit ?? long.MaxValue) / 64 / Environment.ProcessorCount);
        classes = new(ClassesUpTo(TransportLimits.LargestBufferBytes, bytes => Math.Max(1, idleBytes / bytes)), () =>
            ClassesUpTo(SmallBufferBytes, bytes => loopBytes / bytes)
        );
        long ofLoops = (ClassOf(SmallBufferBytes) + 1L) * loopBytes * Environment.ProcessorCount;
        if (share?.Limit / 2 < ofLoops + ((long)classes.Shared.Length * TransportLimits.IdleBytesPerClass))
            idleBytesMax = share!.Limit / 2;
        share?.Measure = () => IdleBytes;
    }

    /// <summary>Gets the bytes of all buffers that are in the pool and not rented.</summary>
    public long IdleBytes => classes.All.Sum(static sizes => sizes.Sum(static size => size.IdleBytes));

    /// <summary>
    /// Returns a buffer of at least <paramref name="bytes"/> with undefined content. The caller owns it and disposes it exactly once.
    /// </summary>
    public PooledBuffer Rent(int bytes)
    {
        Invariant.That(bytes >= 0);
        if (bytes > TransportLimits.LargestBufferBytes)
            return new PooledBuffer(null, bytes);
        SizeClass size = classes.Shared[ClassOf(bytes)];
        if ((OfLoop(bytes)?.Pop() ?? size.Pop()) is not { } buffer)
            return new PooledBuffer(this, size.BufferBytes);
        CountIdle(-buffer.Capacity);
        buffer.MarkRented();
        return buffer;
    }

    /// <summary>
    /// Returns a buffer as <see cref="Rent"/> does if the share of the pool has room for it, and a smaller one otherwise. For buffers that a
    /// slow peer can keep in use.
    /// </summary>
    /// <param name="bytes">The preferred size.</param>
    /// <param name="leastBytes">The size with which the caller can work.</param>
    public PooledBuffer RentUpTo(int bytes, int leastBytes)
    {
        if (share is null || bytes <= leastBytes)
            return Rent(bytes);
        if (!share.TryTake(CapacityFor(bytes), renters, out MemoryLease lease))
            return Rent(leastBytes);
        try
        {
            PooledBuffer buffer = Rent(bytes);
            buffer.Lease = lease;
            return buffer;
        }
        catch (OutOfMemoryException)
        {
            lease.Dispose();
            throw;
        }
    }

    /// <summary>Returns the capacity of the buffer that <see cref="Rent"/> returns for a size.</summary>
    public static int CapacityFor(int bytes) =>
        bytes > TransportLimits.LargestBufferBytes ? bytes : TransportLimits.SmallestBufferBytes << ClassOf(bytes);

    /// <summary>Drops the buffers that were not used since the last call. The owner of the pool calls it about every 30 seconds.</summary>
    public void Trim()
    {
        foreach (SizeClass size in classes.All.SelectMany(static sizes => sizes))
            CountIdle(-size.Trim());
    }

    internal void Return(PooledBuffer buffer)
    {
        long? most = buffer.Capacity <= SmallBufferBytes ? idleBytesMax : idleBytesMax / 4 * 3;
        if (CountIdle(buffer.Capacity) > most || !TryKeep(buffer))
            CountIdle(-buffer.Capacity);
    }

    private static int ClassOf(int bytes)
    {
        int rounded = Math.Max(bytes, TransportLimits.SmallestBufferBytes);
        return 32 - System.Numerics.BitOperations.LeadingZeroCount((uint)(rounded - 1) / TransportLimits.SmallestBufferBytes);
    }

    private static SizeClass[] ClassesUpTo(int largestBytes, Func<int, int> idleMax)
    {
        var sizes = new SizeClass[ClassOf(largestBytes) + 1];
        for (int i = 0, bytes = TransportLimits.SmallestBufferBytes; i < sizes.Length; i++, bytes *= 2)
            sizes[i] = new SizeClass(bytes, idleMax(bytes));
        return sizes;
    }

    private SizeClass? OfLoop(int bytes) =>
        bytes <= SmallBufferBytes && PollLoop.Current is not null ? classes.Current[ClassOf(bytes)] : null;

    private bool TryKeep(PooledBuffer buffer) =>
        OfLoop(buffer.Capacity)?.TryPush(buffer) == true || classes.Shared[ClassOf(buffer.Capacity)].TryPush(buffer);

    private long CountIdle(long change) => idleBytesMax is null ? 0 : Interlocked.Add(ref countedIdleBytes, change);

    private sealed class SizeClass(int bufferBytes, int idleMax)
    {
        private readonly Lock gate = new();
        private readonly PooledBuffer?[] idle = new PooledBuffer?[idleMax];
        private int count;
        private int leastSinceTrim;

        public int BufferBytes { get; } = bufferBytes;

        public long IdleBytes => (long)Volatile.Read(ref count) * BufferBytes;

        public PooledBuffer? Pop()
        {
            lock (gate)
            {
                if (count == 0)
                    return null;
                PooledBuffer? buffer = idle[--count];
                idle[count] = null;
                leastSinceTrim = Math.Min(leastSinceTrim, count);
                return buffer;
            }
        }

        public bool TryPush(PooledBuffer buffer)
        {
            lock (gate)
            {
                if (count == idle.Length)
                    return false;
                idle[count++] = buffer;
                return true;
            }
        }

        // Returns the bytes that were dropped.
        public long Trim()
        {
            lock (gate)
            {
                // The buffers at the bottom of the stack were not rented since the last call.
                int unused = Math.Min(leastSinceTrim, count);
                if (unused > 0)
                {
                    Array.Copy(idle, unused, idle, 0, count - unused);
                    Array.Clear(idle, count - unused, unused);
                    count -= unused;
                }

                leastSinceTrim = count;
                return (long)unused * BufferBytes;
            }
        }
    }
}
