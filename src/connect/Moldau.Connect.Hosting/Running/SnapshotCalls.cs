using System.Collections.Concurrent;
using Moldau.Connect.Configuration;
using Moldau.Connect.Sources;

namespace Moldau.Connect.Hosting.Running;

/// <summary>Takes requests for snapshots from the REST API to a source task, and answers each once an offset records it.</summary>
/// <remarks><see cref="SendAsync"/> is thread-safe. The other methods are for the task's loop.</remarks>
internal sealed class SnapshotCalls
{
    private readonly ConcurrentQueue<Call> arrived = [];
    private readonly List<Call> accepted = [];
    private int polled;

    /// <summary>Gets whether the last poll has returned the offset of a request, which is then to be committed at once.</summary>
    public bool AwaitCommit => polled > 0;

    /// <exception cref="ConnectException">The task refuses the request, or ends before it has stored it.</exception>
    public async Task SendAsync(SnapshotRequest request, CancellationToken cancellation)
    {
        Call call = new(request, new(TaskCreationOptions.RunContinuationsAsynchronously));
        await using CancellationTokenRegistration withdrawal = cancellation.Register(() => call.Answer.TrySetCanceled(cancellation));
        arrived.Enqueue(call);
        await call.Answer.Task;
    }

    /// <summary>Hands the requests that have arrived to a task.</summary>
    public async Task DeliverAsync(SourceTask task, CancellationToken cancellation)
    {
        while (arrived.TryDequeue(out Call? call))
        {
            if (call.Answer.Task.IsCompleted)
                continue;
            accepted.Add(call);
            try
            {
                await task.RequestSnapshotAsync(call.Request, cancellation);
            }
            catch (ConfigException refusal)
            {
                accepted.Remove(call);
                call.Answer.TrySetException(refusal);
            }
        }
    }

    /// <summary>Records that a poll begins, whose offset has all requests so far.</summary>
    public void BeginPoll() => polled = accepted.Count;

    /// <summary>Answers the requests whose offset has been committed.</summary>
    public void Confirm()
    {
        foreach (Call call in accepted.Take(polled))
            call.Answer.TrySetResult();
        accepted.RemoveRange(0, polled);
        polled = 0;
    }

    /// <summary>Answers the requests of a task that ends.</summary>
    public void Abandon()
    {
        while (arrived.TryDequeue(out Call? call))
            accepted.Add(call);
        foreach (Call call in accepted)
            call.Answer.TrySetException(new ConnectException("The task has ended before it could store the request. Send it again."));
        accepted.Clear();
        polled = 0;
    }

    private sealed record Call(SnapshotRequest Request, TaskCompletionSource Answer);
}
