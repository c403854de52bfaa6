using System.Threading.Tasks.Sources;

namespace Moldau.Client.Producing;

/// <summary>
/// Represents a call whose record was not in the buffer when the call returned, and notes whether the caller awaits it. Thread-safe.
/// </summary>
internal sealed class AdmittedCall : IValueTaskSource<Delivery>
{
    private readonly Lock gate = new();
    private bool isObserved;
    private bool isTakenOver;
    private Delivery? buffered;
    private UnobservedFailures.Tally? tally;

    /// <summary>Gets or sets the task that ends when the record is in the buffer, or has failed.</summary>
    public Task<Delivery> Appending { get; set; } = null!;

    /// <summary>Counts the failure of the call as unobserved, until the call is awaited.</summary>
    public void Fail(KafkaException reason, UnobservedFailures failures)
    {
        lock (gate)
            tally ??= isObserved ? null : failures.Add(1, reason);
    }

    /// <summary>Notes that the record is in the buffer, before <see cref="Appending"/> ends.</summary>
    public void Succeed(Delivery delivery)
    {
        lock (gate)
        {
            buffered = delivery;
            if (!isTakenOver)
                return;
        }

        // A worker stops waiting at the first failed output of a handler, and may never await this one.
        delivery.TakeOver();
    }

    /// <inheritdoc cref="Delivery.TakeOver"/>
    public bool TakeOver()
    {
        bool isCompleted = Appending.IsCompleted;
        Delivery? delivery;
        lock (gate)
            (isTakenOver, delivery) = (true, buffered);
        return delivery?.TakeOver() ?? (Observe() || !isCompleted);
    }

    public ValueTaskSourceStatus GetStatus(short token) =>
        Appending.Status switch
        {
            TaskStatus.RanToCompletion => ValueTaskSourceStatus.Succeeded,
            TaskStatus.Faulted => ValueTaskSourceStatus.Faulted,
            TaskStatus.Canceled => ValueTaskSourceStatus.Canceled,
            _ => ValueTaskSourceStatus.Pending,
        };

    public Delivery GetResult(short token)
    {
        Observe();
        return Appending.GetAwaiter().GetResult();
    }

    // Continues on the caller's context regardless of the flags, as all calls of the client do.
    public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags)
    {
        Observe();
        Appending.GetAwaiter().OnCompleted(() => continuation(state));
    }

    // Returns whether this is the first time.
    private bool Observe()
    {
        lock (gate)
        {
            if (isObserved)
                return false;
            if (tally is not null)
                Interlocked.Decrement(ref tally.Records);
            return isObserved = true;
        }
    }
}
