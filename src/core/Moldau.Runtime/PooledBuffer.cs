using Moldau.Protocol;

namespace Moldau.Runtime;

/// <summary>
/// A buffer of a <see cref="BufferPool"/>. It has one owner, who disposes it exactly once. Disposing it twice violates an invariant.
/// </summary>
public sealed class PooledBuffer : IDisposable
{
    private readonly BufferPool? pool;
    private int rented = 1;

    internal PooledBuffer(BufferPool? pool, int bytes)
    {
        this.pool = pool;
        // A buffer that is too large for the pool is not pinned, so that a full heap can be compacted.
        Array = GC.AllocateUninitializedArray<byte>(bytes, pinned: pool is not null);
    }

    /// <summary>Gets the array of the buffer.</summary>
    public byte[] Array { get; }

    /// <summary>Gets the size in bytes, which may exceed the requested size.</summary>
    public int Capacity => Array.Length;

    /// <summary>Gets the buffer as memory.</summary>
    public Memory<byte> Memory => Array;

    /// <summary>Gets the buffer as a span.</summary>
    public Span<byte> Span => Array;

    /// <summary>Gets or sets the lease that ends when the buffer is returned.</summary>
    internal MemoryLease Lease { get; set; }

    /// <summary>Returns the buffer to its pool. Nothing may refer to its bytes afterwards.</summary>
    public void Dispose()
    {
        Invariant.That(Interlocked.Exchange(ref rented, 0) == 1);
        Lease.Dispose();
        Lease = default;
        pool?.Return(this);
    }

    internal void MarkRented() => Volatile.Write(ref rented, 1);
}
