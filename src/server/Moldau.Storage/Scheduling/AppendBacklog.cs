namespace Moldau.Storage.Scheduling;

/// <summary>
/// Bounds the bytes of a log directory that are appended and not durable yet. Beyond the bound, requests wait in order, and their
/// connections are not read, which slows producers down. Each connection has one request here at most. Thread-safe.
/// </summary>
/// <param name="bytesMax">The bound.</param>
public sealed class AppendBacklog(int bytesMax)
{
    private readonly Lock gate = new();
    private readonly Queue<(TaskCompletionSource Turn, long Bytes)> waiting = new();
    private long unflushed,
        reserved,
        waits;
    private int waitingCount;
    private volatile bool isStuck;

    /// <summary>Gets the bytes that are not durable.</summary>
    public long Bytes => Volatile.Read(ref unflushed);

    /// <summary>Gets the bound.</summary>
    public int BytesMax => bytesMax;

    /// <summary>Gets the number of requests that have had to wait.</summary>
    public long Waits => Volatile.Read(ref waits);

    /// <summary>Gets whether an append has to wait.</summary>
    public bool IsFull => Volatile.Read(ref waitingCount) > 0 || !HasRoom;

    /// <summary>Gets whether appends are refused, because they would wait for a volume that does not answer.</summary>
    internal bool Refuses => isStuck && Bytes >= bytesMax;

    private bool HasRoom => Bytes + Volatile.Read(ref reserved) < bytesMax;

    /// <summary>Waits for room, and reserves it until <see cref="Return"/>. The last request that is admitted may exceed the bound.</summary>
    public Task ReserveAsync(long bytes)
    {
        var turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (gate)
        {
            waiting.Enqueue((turn, bytes));
            // A full fence: either a flush that ends now sees the request, or the request sees the room.
            Interlocked.Increment(ref waitingCount);
            Admit();
            waits += turn.Task.IsCompleted ? 0 : 1;
        }

        return turn.Task;
    }

    /// <summary>Ends a reservation, after its appends.</summary>
    public void Return(long bytes)
    {
        Interlocked.Add(ref reserved, -bytes);
        Admit();
    }

    /// <summary>Counts appended bytes.</summary>
    internal void Add(long bytes) => Interlocked.Add(ref unflushed, bytes);

    /// <summary>Counts bytes that have become durable.</summary>
    internal void Remove(long bytes)
    {
        Interlocked.Add(ref unflushed, -bytes);
        Admit();
    }

    /// <summary>Sets whether no flush is likely to end soon. Requests do not wait meanwhile: see <see cref="Refuses"/>.</summary>
    internal void SetStuck(bool value)
    {
        lock (gate)
            isStuck = value;
        Admit();
    }

    private void Admit()
    {
        if (Volatile.Read(ref waitingCount) == 0)
            return;
        lock (gate)
        {
            while ((isStuck || HasRoom) && waiting.TryDequeue(out (TaskCompletionSource Turn, long Bytes) next))
            {
                Interlocked.Add(ref reserved, next.Bytes);
                Interlocked.Decrement(ref waitingCount);
                next.Turn.SetResult();
            }
        }
    }
}
