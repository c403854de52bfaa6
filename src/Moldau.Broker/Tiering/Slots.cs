namespace Moldau.Broker.Tiering;

/// <summary>Lets a number of operations run at once, in the order in which they came. The number may change. Thread-safe.</summary>
internal sealed class Slots(Func<int> limit)
{
    private readonly Lock gate = new();
    private readonly LinkedList<TaskCompletionSource> waiting = [];
    private int used;

    /// <summary>Gets the number of operations that run.</summary>
    public int Used => Volatile.Read(ref used);

    /// <summary>Runs an operation when a slot is free.</summary>
    public async Task RunAsync(Func<Task> operation, CancellationToken cancellation)
    {
        await TakeAsync(cancellation);
        try
        {
            cancellation.ThrowIfCancellationRequested();
            await operation();
        }
        finally
        {
            lock (gate)
            {
                used--;
                Admit();
            }
        }
    }

    private async Task TakeAsync(CancellationToken cancellation)
    {
        LinkedListNode<TaskCompletionSource> place;
        lock (gate)
        {
            place = waiting.AddLast(new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
            Admit();
        }

        using CancellationTokenRegistration _ = cancellation.Register(() => Leave(place));
        await place.Value.Task;
    }

    private void Leave(LinkedListNode<TaskCompletionSource> place)
    {
        lock (gate)
        {
            if (place.List is null)
                return;
            waiting.Remove(place);
            place.Value.SetCanceled();
        }
    }

    private void Admit()
    {
        for (; used < limit() && waiting.First is { } first; used++)
        {
            waiting.RemoveFirst();
            first.Value.SetResult();
        }
    }
}
