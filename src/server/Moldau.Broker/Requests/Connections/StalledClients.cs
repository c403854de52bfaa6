using Moldau.Runtime;

namespace Moldau.Broker.Requests.Connections;

/// <summary>
/// Closes the connections of clients that hold what others lack, and do not finish sending their request or reading their response. It runs
/// only during a shortage: until then a client may pause for <c>connections.max.idle.ms</c>. Thread-safe.
/// </summary>
internal sealed class StalledClients(ServerParts parts, ConnectionTable connections)
    : BackgroundLoop(parts.Scheduler, "stalled clients", parts.Budget)
{
    // Together 30 seconds, after which Kafka's clients give up a request by default.
    private const int PeriodsMax = 15;
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(2);

    // Longer than the two looks that find a stalled transfer.
    private const long ShortageMs = 5000;

    private const string ColdCache = "room in the cache of cold reads";

    private readonly Lock gate = new();
    private readonly MemoryShare[] shares =
    [
        parts.Budget.Produce,
        parts.Budget.Requests,
        parts.Budget.Responses,
        parts.Budget.SocketBuffers,
    ];

    // When each share, or the cache, was last short.
    private readonly Dictionary<object, long> shortAtMs = [];
    private bool isWatching;

    private long NowMs => parts.Scheduler.Time.MonotonicMs;

    /// <summary>Called when a share of the budget is short.</summary>
    public void MemoryIsShort(MemoryShare share)
    {
        if (shares.Contains(share))
            Note(share);
    }

    /// <summary>Called while cold reads wait for room in their cache.</summary>
    public void CacheIsFull() => Note(ColdCache);

    private void Note(object resource)
    {
        lock (gate)
            shortAtMs[resource] = NowMs;
        Wake();
    }

    protected override Task<NextTurn> TurnAsync(CancellationToken stopped)
    {
        // The first look only takes the positions: the rates of an earlier shortage are outdated.
        object[] scarce = isWatching ? Scarce() : [];
        isWatching = !isWatching || scarce.Length > 0;
        if (!isWatching)
            return Task.FromResult(NextTurn.WhenWoken);
        foreach (ClientConnection connection in connections.All())
        {
            Check(connection, connection.Leases.Request, connection.ReceivedBytes, scarce, "send the rest of a request");
            Check(connection, connection.Leases.Response, connection.SentBytes, scarce, "read a response");
            if (!connection.IsHandling)
                Check(connection, connection.Leases.Reserved, connection.SentBytes, scarce, "read what precedes a response");
        }

        return Task.FromResult(NextTurn.After(Period));
    }

    private object[] Scarce()
    {
        lock (gate)
        {
            foreach (MemoryShare share in shares.Where(static each => each.Waiting > 0))
                shortAtMs[share] = NowMs;
            return [.. shortAtMs.Where(each => NowMs - each.Value <= ShortageMs).Select(static each => each.Key)];
        }
    }

    private void Check(ClientConnection connection, Transfer? transfer, long moved, object[] scarce, string task)
    {
        if (transfer is null || !transfer.IsStalled(moved, PeriodsMax))
            return;
        string? lacking =
            scarce.Contains(transfer.Share) ? $"the memory for {transfer.Share.Name}"
            : transfer.HoldsColdCache && scarce.Contains(ColdCache) ? ColdCache
            : connection.Listener.Tls is not null && scarce.Contains(parts.Budget.SocketBuffers) ? "socket buffers"
            : null;
        if (lacking is not null)
            parts.Evictions.Close(connection, $"it is too slow to {task} of {transfer.Size} bytes, while others lack {lacking}");
    }
}
