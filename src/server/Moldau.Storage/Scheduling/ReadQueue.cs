namespace Moldau.Storage.Scheduling;

/// <summary>
/// Runs the reads of one class in order, as many at a time as its share allows. Each request and each upload has one read here at most.
/// Thread-safe.
/// </summary>
internal sealed class ReadQueue(LogDirectory directory, IoClass work)
{
    // One read that takes long, such as that of an index which is rebuilt, must not stop all others.
    private const int ReadersMin = 2;

    // Their own threads, so that no flush waits for one.
    private readonly string threads = $"reads from {directory.Path}";
    private readonly Lock gate = new();
    private readonly Queue<TaskCompletionSource> waiting = new();
    private int running;

    /// <summary>Runs a read when it is its turn.</summary>
    public async Task RunAsync(Action read)
    {
        var turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (gate)
            waiting.Enqueue(turn);
        Admit(ended: 0);
        await turn.Task;
        try
        {
            await directory.Scheduler.RunBlockingOn(threads, read);
        }
        finally
        {
            Admit(ended: 1);
        }
    }

    private void Admit(int ended)
    {
        int readers = Math.Max(ReadersMin, directory.Io.ShareOf(work).Bytes / Limits.OperationBytes);
        lock (gate)
        {
            for (running -= ended; running < readers && waiting.TryDequeue(out TaskCompletionSource? next); running++)
                next.SetResult();
        }
    }
}
