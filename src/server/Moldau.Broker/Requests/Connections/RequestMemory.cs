namespace Moldau.Broker.Requests.Connections;

/// <summary>
/// Bounds the bytes of the requests that are received or handled at a time (<c>queued.max.request.bytes</c>). As in Kafka a request of any
/// size begins while anything is left, and the others wait in order of arrival, so one request at most exceeds the bound. Thread-safe.
/// </summary>
internal sealed class RequestMemory(long limit)
{
    private readonly Lock gate = new();
    private readonly Queue<(int Bytes, TaskCompletionSource Granted)> waiting = new();
    private long taken;

    /// <summary>Takes the bytes of a request; completes when it may be received.</summary>
    public async ValueTask TakeAsync(int bytes, CancellationToken cancellation)
    {
        var granted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (gate)
        {
            if (taken < limit && waiting.Count == 0)
            {
                taken += bytes;
                return;
            }

            waiting.Enqueue((bytes, granted));
        }

        using (cancellation.UnsafeRegister(static waiter => ((TaskCompletionSource)waiter!).TrySetCanceled(), granted))
            await granted.Task;
    }

    /// <summary>Returns the bytes of a request.</summary>
    public void Return(int bytes)
    {
        lock (gate)
        {
            taken -= bytes;
            while (taken < limit && waiting.TryDequeue(out (int Bytes, TaskCompletionSource Granted) next))
            {
                // False: the connection was closed, which cancelled its wait.
                if (next.Granted.TrySetResult())
                    taken += next.Bytes;
            }
        }
    }
}
