namespace Moldau.Raft;

/// <summary>
/// Allows one request at a time for each node, and a pause after a failure. Late responses to other requests are ignored.
/// </summary>
internal sealed class RequestTracker(int requestTimeoutMs, int retryBackoffMs)
{
    private readonly SortedDictionary<int, Connection> connections = [];
    private int lastCorrelationId;

    /// <summary>Returns whether a request may be sent to this node.</summary>
    public bool CanSend(int nodeId, long nowMs) => ReadyAt(nodeId) <= nowMs;

    /// <summary>Returns when the next request may be sent to this node.</summary>
    public long ReadyAt(int nodeId) => connections.GetValueOrDefault(nodeId)?.ReadyAtMs ?? long.MinValue;

    /// <summary>Returns until when a response of any node is awaited; null if none is.</summary>
    public long? AwaitsUntil(long nowMs)
    {
        long? until = null;
        foreach (Connection connection in connections.Values)
            if (connection.CorrelationId != 0 && connection.ReadyAtMs > nowMs)
                until = Math.Min(until ?? long.MaxValue, connection.ReadyAtMs);
        return until;
    }

    /// <summary>Ignores the responses to all requests so far. Their nodes stay busy until the timeout.</summary>
    public void Abandon()
    {
        foreach ((int node, Connection connection) in connections.ToArray())
            connections[node] = connection with { CorrelationId = 0 };
    }

    /// <summary>Registers a request and returns its correlation id.</summary>
    public int Sent(int nodeId, long nowMs)
    {
        lastCorrelationId = lastCorrelationId == int.MaxValue ? 1 : lastCorrelationId + 1;
        connections[nodeId] = new Connection(lastCorrelationId, nowMs + requestTimeoutMs);
        return lastCorrelationId;
    }

    /// <summary>Returns whether a response with this correlation id is expected.</summary>
    public bool IsExpected(int nodeId, int correlationId) => connections.GetValueOrDefault(nodeId)?.CorrelationId == correlationId;

    /// <summary>Completes a request.</summary>
    public void Done(int nodeId, int correlationId, bool succeeded, long nowMs)
    {
        if (!IsExpected(nodeId, correlationId))
            return;
        if (succeeded)
            connections.Remove(nodeId);
        else
            connections[nodeId] = new Connection(0, nowMs + retryBackoffMs);
    }

    /// <summary>Removes all requests, since a new role sends different ones.</summary>
    public void Reset() => connections.Clear();

    private sealed record Connection(int CorrelationId, long ReadyAtMs);
}
