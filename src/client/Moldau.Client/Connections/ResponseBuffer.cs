using Moldau.Protocol;

namespace Moldau.Client.Connections;

/// <summary>
/// Represents pooled memory for one Fetch response at a time. Without it, each response has memory of its own, because its records are not
/// copied. Not thread-safe.
/// </summary>
public sealed class ResponseBuffer
{
    private byte[]? rented;

    /// <summary>Returns the memory to the pool. The records of the last response must not be used any more.</summary>
    public void Release()
    {
        if (Interlocked.Exchange(ref rented, null) is { } done)
            ReclaimablePool.Return(done);
    }

    internal byte[] Rent(int size)
    {
        Invariant.That(rented is null);
        return rented = ReclaimablePool.Rent(size);
    }
}
