using Moldau.Raft;

namespace Moldau.Broker.Quorum.Network;

/// <summary>
/// Holds the requests of other replicas that the raft core has not answered yet, by token. Thread-safe. Bounded by the connections of the
/// node and the fetches that the core lets wait.
/// </summary>
internal sealed class PendingResponses
{
    private readonly Lock gate = new();
    private readonly Dictionary<long, TaskCompletionSource<RaftResponse?>> pending = [];
    private long lastToken;
    private bool isClosed;

    /// <summary>
    /// Registers a request. The task ends with its response, or with null when the replica stops. Returns null if it has stopped.
    /// </summary>
    public (long Token, Task<RaftResponse?> Response)? Add()
    {
        var response = new TaskCompletionSource<RaftResponse?>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (gate)
        {
            if (isClosed)
                return null;
            pending.Add(++lastToken, response);
            return (lastToken, response.Task);
        }
    }

    public void Complete(long token, RaftResponse? response)
    {
        TaskCompletionSource<RaftResponse?>? waiting;
        lock (gate)
            pending.Remove(token, out waiting);
        waiting?.TrySetResult(response);
    }

    /// <summary>Ends all requests without a response, and refuses later ones.</summary>
    public void Close()
    {
        TaskCompletionSource<RaftResponse?>[] left;
        lock (gate)
        {
            isClosed = true;
            left = [.. pending.Values];
            pending.Clear();
        }

        foreach (TaskCompletionSource<RaftResponse?> waiting in left)
            waiting.TrySetResult(null);
    }
}
