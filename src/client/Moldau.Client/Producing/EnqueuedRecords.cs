using Moldau.Client.Waiting;

namespace Moldau.Client.Producing;

/// <summary>
/// Collects the records that a flow of control enqueues with any producer outside of transactions, so that its caller can wait for them: a
/// worker must not commit a record before the output of its handler is written. Thread-safe.
/// </summary>
internal sealed class EnqueuedRecords
{
    private static readonly AsyncLocal<EnqueuedRecords?> Flow = new();

    private readonly Lock gate = new();
    private readonly List<(Delivery Buffered, AdmittedCall? Waiting)> enqueued = [];
    private volatile bool isCollecting;

    /// <summary>Gets or sets the collection of the current flow; null if it has none.</summary>
    public static EnqueuedRecords? Current
    {
        get => Flow.Value;
        set => Flow.Value = value;
    }

    /// <summary>Collects records until <see cref="TakeOpen"/>. Tasks that the flow has left running are not its business afterwards.</summary>
    public void Begin() => isCollecting = true;

    /// <summary>Adds a record that is in the buffer, or else its call.</summary>
    public void Add(Delivery buffered, AdmittedCall? waiting)
    {
        if (!isCollecting)
            return;
        lock (gate)
            enqueued.Add((buffered, waiting));
    }

    /// <summary>
    /// Moves the records to a list that are still on their way, or have failed without being awaited, and forgets the others. The caller
    /// is responsible for their failures from now on.
    /// </summary>
    public void TakeOpen(List<ValueTask<Delivery>> open)
    {
        isCollecting = false;
        if (enqueued.Count == 0)
            return;
        lock (gate)
        {
            foreach ((Delivery buffered, AdmittedCall? waiting) in enqueued)
            {
                if (waiting?.TakeOver() ?? buffered.TakeOver())
                    open.Add(waiting is null ? new(buffered) : new(waiting.Appending));
            }

            enqueued.Clear();
        }
    }

    /// <summary>Waits until the records that were collected so far are in the log, and goes on collecting.</summary>
    /// <exception cref="KafkaException">One of them was not delivered.</exception>
    public async Task DeliveredAsync(CancellationToken cancellation)
    {
        List<ValueTask<Delivery>> open = [];
        TakeOpen(open);
        Begin();
        foreach (ValueTask<Delivery> appending in open)
            await WaitAsync(appending, cancellation);
    }

    /// <summary>Waits until a record of <see cref="TakeOpen"/> is in the log.</summary>
    /// <exception cref="KafkaException">It was not delivered.</exception>
    public static async Task WaitAsync(ValueTask<Delivery> appending, CancellationToken cancellation)
    {
        Delivery delivery = appending.IsCompleted ? await appending : await appending.AsTask().OrCancelled(cancellation);
        await delivery.AsTask().OrCancelled(cancellation);
    }
}
