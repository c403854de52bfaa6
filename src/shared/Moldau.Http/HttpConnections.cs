using System.Net;
using Microsoft.Extensions.Logging;
using Moldau.Runtime;

namespace Moldau.Http;

/// <summary>
/// Accepts the connections of an HTTP server, up to a limit. A further one takes the place of the one that has been idle for longest, so
/// that silent and slow clients cannot lock others out. If none is idle, it waits, and those behind it wait in the queue of the system. One
/// caller accepts; the other members are thread-safe.
/// </summary>
/// <param name="listener">A bound listener, which <see cref="Close"/> disposes.</param>
/// <param name="limit">The maximum number of connections.</param>
/// <param name="scheduler">The clock.</param>
/// <param name="logger">The log.</param>
internal sealed class HttpConnections(IListener listener, int limit, IScheduler scheduler, ILogger logger)
{
    private static readonly TimeSpan IdleCheck = TimeSpan.FromMilliseconds(100);

    private readonly Lock gate = new();
    private readonly List<WatchedConnection> open = [];
    private readonly CancellationTokenSource closing = new();
    private readonly WarningLimiter failures = new(scheduler.Time, HttpLimits.RepeatedWarning),
        crowds = new(scheduler.Time, HttpLimits.RepeatedWarning);
    private volatile TaskCompletionSource? room;

    /// <summary>Gets the bound address.</summary>
    public IPEndPoint Local => listener.Local;

    /// <summary>
    /// Gets whether a client waits for a place. The server then closes connections after their responses, so that all take turns.
    /// </summary>
    public bool IsCrowded => room is not null;

    /// <summary>Returns the next connection when it has a place; null after <see cref="Close"/>.</summary>
    public async Task<WatchedConnection?> AcceptAsync()
    {
        while (!closing.IsCancellationRequested)
        {
            try
            {
                return await listener.AcceptAsync(CancellationToken.None) is { } accepted ? await AdmitAsync(accepted) : null;
            }
            catch (IOException e)
            {
                if (failures.ShouldLog(out int times))
                    logger.AcceptFailed($"http://{Local}", times, e.Message);
                await scheduler.PauseAsync(HttpLimits.AcceptRetry, closing.Token);
            }
        }

        return null;
    }

    /// <summary>Closes the listener, and aborts all connections.</summary>
    public void Close()
    {
        closing.Cancel();
        listener.Dispose();
        WatchedConnection[] left;
        lock (gate)
            left = [.. open];
        foreach (WatchedConnection connection in left)
            connection.Abort();
    }

    private async Task<WatchedConnection?> AdmitAsync(IConnection accepted)
    {
        var connection = new WatchedConnection(accepted, scheduler.Time, Remove);
        if (TryAdd(connection) is { } wait)
        {
            if (crowds.ShouldLog(out int times))
                logger.HttpConnectionsExhausted(Local, limit, times);
            for (Task? freed = wait; freed is not null; freed = TryAdd(connection))
            {
                FindIdle()?.Abort();
                await freed.EndsWithinAsync(IdleCheck, scheduler);
            }
        }

        if (!closing.IsCancellationRequested)
            return connection;
        connection.Abort();
        return null;
    }

    // Returns null if the connection was added, and otherwise a task that completes when another one is closed.
    private Task? TryAdd(WatchedConnection connection)
    {
        lock (gate)
        {
            room = open.Count < limit ? null : new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            if (room is null)
                open.Add(connection);
            return room?.Task;
        }
    }

    private WatchedConnection? FindIdle()
    {
        lock (gate)
        {
            WatchedConnection? longest = open.Count < limit ? null : open.MaxBy(static each => each.IdleTime);
            return longest?.IdleTime >= HttpLimits.DisplacementTime ? longest : null;
        }
    }

    private void Remove(WatchedConnection connection)
    {
        lock (gate)
        {
            if (open.Remove(connection))
                room?.TrySetResult();
        }
    }
}
