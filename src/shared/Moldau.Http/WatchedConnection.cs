using System.Net;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Http;

/// <summary>
/// A connection of an HTTP server that measures how long the server has waited for the client. The waits for the bytes of one request add
/// up, so that a client that trickles them is as idle as a silent one. The time in which the server works does not count. Thread-safe.
/// </summary>
/// <param name="inner">The accepted connection.</param>
/// <param name="time">The clock.</param>
/// <param name="closed">Called when the connection is closed, perhaps several times.</param>
internal sealed class WatchedConnection(IConnection inner, TimeProvider time, Action<WatchedConnection> closed) : IConnection
{
    private readonly Lock gate = new();
    private TimeSpan waited;
    private long? waitingSince;
    private bool isInUse,
        hasReceived;

    /// <inheritdoc/>
    public EndPoint Remote => inner.Remote;

    /// <inheritdoc/>
    public EndPoint Local => inner.Local;

    /// <summary>Gets how long the server has waited for the client's request, or for room to send; zero if it is not waiting now.</summary>
    public TimeSpan IdleTime
    {
        get
        {
            lock (gate)
                return !isInUse && waitingSince is { } since ? waited + time.GetElapsedTime(since) : TimeSpan.Zero;
        }
    }

    /// <summary>Sets whether a long upload or download is in progress, whose waits for the network are not idle time.</summary>
    public void SetInUse(bool value)
    {
        lock (gate)
            isInUse = value;
    }

    /// <inheritdoc/>
    public async ValueTask WaitReadableAsync(CancellationToken cancellation)
    {
        ValueTask readable = inner.WaitReadableAsync(cancellation);
        using (Watch(readable.IsCompleted))
            await readable;
    }

    /// <inheritdoc/>
    public async ValueTask<int> ReceiveAsync(Memory<byte> target, CancellationToken cancellation)
    {
        ValueTask<int> received = inner.ReceiveAsync(target, cancellation);
        int count;
        using (Watch(received.IsCompleted))
            count = await received;
        lock (gate)
        {
            // The pause before a request does not count against it.
            if (!hasReceived)
                (waited, hasReceived) = (TimeSpan.Zero, true);
        }

        return count;
    }

    /// <inheritdoc/>
    public async ValueTask SendAsync(IReadOnlyList<WireSegment> segments, CancellationToken cancellation)
    {
        Reset();
        ValueTask sent = inner.SendAsync(segments, cancellation);
        using (Watch(sent.IsCompleted))
            await sent;
        Reset();
    }

    /// <inheritdoc/>
    public void Abort()
    {
        inner.Abort();
        closed(this);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await inner.DisposeAsync();
        closed(this);
    }

    private Wait? Watch(bool isCompleted)
    {
        if (isCompleted)
            return null;
        lock (gate)
            waitingSince ??= time.GetTimestamp();
        return new Wait(this);
    }

    private void Reset()
    {
        lock (gate)
            (waited, hasReceived) = (TimeSpan.Zero, false);
    }

    private void EndWait()
    {
        lock (gate)
        {
            if (waitingSince is { } since)
                waited += time.GetElapsedTime(since);
            waitingSince = null;
        }
    }

    private readonly struct Wait(WatchedConnection connection) : IDisposable
    {
        public void Dispose() => connection.EndWait();
    }
}
