namespace Moldau.Broker.Tiering;

/// <summary>
/// Lets a number of operations run at once, by their rank and then in the order in which they came. The number may change. Thread-safe.
/// </summary>
internal sealed class Slots(Func<int> limit)
{
    private readonly Lock gate = new();
    private readonly SortedDictionary<(long Rank, long Arrival), TaskCompletionSource> waiting = [];
    private long arrivals;
    private int used;

    /// <summary>Gets the number of operations that run.</summary>
    public int Used => Volatile.Read(ref used);

    /// <summary>Runs an operation when a slot is free. Its rank is 0.</summary>
    public Task RunAsync(Func<Task> operation, CancellationToken cancellation) => RunAsync(rank: 0, operation, cancellation);

    /// <summary>Runs an operation when a slot is free, and none of a lower rank waits.</summary>
    public async Task RunAsync(long rank, Func<Task> operation, CancellationToken cancellation)
    {
        await TakeAsync(rank, cancellation);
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

    private async Task TakeAsync(long rank, CancellationToken cancellation)
    {
        var admitted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        (long, long) place;
        lock (gate)
        {
            waiting.Add(place = (rank, arrivals++), admitted);
            Admit();
        }

        using CancellationTokenRegistration _ = cancellation.Register(() => Leave(place));
        await admitted.Task;
    }

    private void Leave((long, long) place)
    {
        lock (gate)
        {
            if (waiting.Remove(place, out TaskCompletionSource? admitted))
                admitted.SetCanceled();
        }
    }

    private void Admit()
    {
        for (; used < limit() && waiting.Count > 0; used++)
        {
            ((long, long) place, TaskCompletionSource admitted) = waiting.First();
            waiting.Remove(place);
            admitted.SetResult();
        }
    }
}
