namespace Moldau.Broker.Coordination.Runtime;

/// <summary>
/// Bounds how many partitions are read at the same time. When a broker fails, another one may have to load dozens of them at once. Each
/// waits for its turn before every read, so that the buffers of only a few are in memory, and small partitions do not wait for large ones.
/// Thread-safe.
/// </summary>
/// <param name="places">How many partitions can be read at the same time.</param>
internal sealed class LoadTurns(int places)
{
    private readonly Lock gate = new();
    private readonly Queue<TaskCompletionSource<bool>> waiting = new();
    private int free = places;

    /// <summary>
    /// Waits for a turn, which the caller ends with <see cref="Leave"/>. Returns false, without a turn, if the wait is cancelled.
    /// </summary>
    public async Task<bool> TryEnterAsync(CancellationToken cancellation)
    {
        TaskCompletionSource<bool> turn;
        lock (gate)
        {
            if (free > 0)
            {
                free--;
                return true;
            }

            turn = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
            waiting.Enqueue(turn);
        }

        using (cancellation.UnsafeRegister(static state => ((TaskCompletionSource<bool>)state!).TrySetResult(false), turn))
            return await turn.Task;
    }

    /// <summary>Ends a turn, and begins that of the partition that has waited longest.</summary>
    public void Leave()
    {
        lock (gate)
        {
            while (waiting.TryDequeue(out TaskCompletionSource<bool>? next))
            {
                if (next.TrySetResult(true))
                    return;
            }

            free++;
        }
    }
}
