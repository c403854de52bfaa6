namespace Moldau.Broker.Controllers;

/// <summary>
/// Keeps an operation from reading a request that has been answered, because the request's message is recycled then. The controller's loop
/// enters the gate before the operation; a request that times out closes the gate before it is answered. Thread-safe.
/// </summary>
internal sealed class OperationGate
{
    private const int Open = 0,
        Entered = 1,
        Closed = 2;

    private readonly TaskCompletionSource left = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int state;

    /// <summary>Enters the gate. Returns false when it is closed: the operation must not run.</summary>
    public bool TryEnter() => Interlocked.CompareExchange(ref state, Entered, Open) == Open;

    /// <summary>Leaves the gate: the operation no longer reads the request.</summary>
    public void Leave() => left.TrySetResult();

    /// <summary>Closes the gate. Returns false if the operation has entered.</summary>
    public bool TryClose() => Interlocked.CompareExchange(ref state, Closed, Open) != Entered;

    /// <summary>Closes the gate. If the operation has entered, completes when it has left.</summary>
    public Task CloseAsync() => TryClose() ? Task.CompletedTask : left.Task;
}
