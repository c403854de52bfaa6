using Moldau.Runtime;

namespace Moldau.Broker.Requests.Connections;

/// <summary>Represents a request or response that holds memory until the client has sent or read all of it.</summary>
/// <param name="share">The share of the lease.</param>
/// <param name="lease">The memory, which is returned when the transfer is disposed.</param>
/// <param name="size">The bytes that have to pass the connection.</param>
internal sealed class Transfer(MemoryShare share, MemoryLease lease, long size) : IDisposable
{
    private volatile bool isComplete;
    private int isDisposed;
    private long? movedBefore;

    /// <summary>Gets the share of the lease.</summary>
    public MemoryShare Share => share;

    /// <summary>Gets the memory that is held.</summary>
    public long Bytes => Volatile.Read(ref isDisposed) != 0 ? 0 : lease.Bytes;

    /// <summary>Gets the bytes that have to pass the connection; an estimate for a response that is not being sent yet.</summary>
    public long Size { get; private set; } = size;

    /// <summary>Gets whether the transfer keeps blocks in the cache of cold reads.</summary>
    public bool HoldsColdCache { get; init; }

    /// <summary>Records that the send of a response has to wait for the client.</summary>
    public void BeginSend(long bytes) => (movedBefore, Size) = (null, bytes);

    /// <summary>Records that the client has done its part. A request keeps its memory until it has been handled.</summary>
    public void Complete() => isComplete = true;

    /// <summary>Returns whether the transfer needs more than some periods at its rate since the last call. Called once in each period.</summary>
    /// <param name="moved">The bytes that the connection has moved in this direction.</param>
    /// <param name="periods">The number of periods.</param>
    public bool IsStalled(long moved, int periods)
    {
        bool isStalled = !isComplete && (moved - movedBefore) * periods < Size;
        movedBefore = moved;
        return isStalled;
    }

    /// <summary>Returns the memory. Later calls do nothing.</summary>
    public void Dispose()
    {
        isComplete = true;
        if (Interlocked.Exchange(ref isDisposed, 1) == 0)
            lease.Dispose();
    }
}
