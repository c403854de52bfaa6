using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Protocol;

namespace Moldau.Client.Hosting.Workers;

/// <summary>Represents a handler of a worker, with the records that it has in work. Guarded by the lock of the <see cref="WorkDispatcher"/>.</summary>
internal sealed class WorkSlot
{
    private CancellationTokenSource cancelling = new();
    private bool isCancelled;
    private long limitStartedAt = -1;

    /// <summary>Gets the records in work. The handler's own loop reads them without the lock, because it alone starts the next ones.</summary>
    public List<WorkItem<ConsumedRecord>> Items { get; } = [];

    /// <summary>
    /// Gets or sets whether the handler has succeeded, so that all records are done. Used by the handler's own loop only.
    /// </summary>
    public bool HasSucceeded { get; set; }

    /// <summary>Gets what collects the records that the handler enqueues.</summary>
    public EnqueuedRecords Enqueued { get; } = new();

    /// <summary>Gets those of them that were not in the log when the handler has ended. Used by the handler's own loop only.</summary>
    public List<ValueTask<Delivery>> Outputs { get; } = [];

    /// <summary>Gets or sets when the records have started, as a timestamp of the worker's clock.</summary>
    public long StartedAt { get; set; }

    /// <summary>Gets or sets when the time limit has begun, in the same way; -1 unless a handler with one is running. Thread-safe.</summary>
    public long LimitStartedAt
    {
        get => Volatile.Read(ref limitStartedAt);
        set => Volatile.Write(ref limitStartedAt, value);
    }

    /// <summary>Gets whether the handler of these records was cancelled.</summary>
    public bool IsCancelled => isCancelled;

    /// <summary>Gets the token for the handler of these records.</summary>
    public CancellationToken Cancellation { get; private set; }

    /// <summary>Removes the records, before the next ones start.</summary>
    public void Clear()
    {
        Items.Clear();
        Outputs.Clear();
        HasSucceeded = false;
        if (isCancelled)
            cancelling = new CancellationTokenSource();
        isCancelled = false;
        Cancellation = cancelling.Token;
    }

    /// <summary>Returns the source that cancels these records, and no later ones. The caller cancels it without the lock.</summary>
    public CancellationTokenSource TakeSource()
    {
        isCancelled = true;
        return cancelling;
    }
}

/// <summary>Represents the work of a slot, from deserializing its records until they are done or returned.</summary>
/// <param name="Partition">The partition of its first record.</param>
/// <param name="Offset">The offset of its first record.</param>
/// <param name="StartedAt">When it has started, as a timestamp of the worker's clock.</param>
/// <param name="LimitStartedAt">The <see cref="WorkSlot.LimitStartedAt"/>.</param>
internal readonly record struct HandlerCall(TopicPartition Partition, long Offset, long StartedAt, long LimitStartedAt);
