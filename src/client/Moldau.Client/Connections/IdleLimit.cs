using Moldau.Client.Waiting;

namespace Moldau.Client.Connections;

/// <summary>
/// Closes a connection that was idle for <see cref="ClientOptions.ConnectionIdleMax"/>, before the broker or a load balancer does so
/// without the client's knowledge.
/// </summary>
internal sealed class IdleLimit : IDisposable
{
    private readonly TimeProvider time;
    private readonly TimeSpan longest;
    private readonly RequestQueue requests;
    private readonly Action<KafkaException> close;
    private readonly ITimer timer;

    /// <param name="time">The clock.</param>
    /// <param name="longest">How long the connection may be idle.</param>
    /// <param name="requests">The requests of the connection.</param>
    /// <param name="close">Closes the connection, whose queue refuses further requests by then.</param>
    public IdleLimit(TimeProvider time, TimeSpan longest, RequestQueue requests, Action<KafkaException> close)
    {
        this.time = time;
        this.longest = longest;
        this.requests = requests;
        this.close = close;
        timer = time.CreateTimer(static self => ((IdleLimit)self!).Check(), this, longest, Timeout.InfiniteTimeSpan);
    }

    public void Dispose() => timer.Dispose();

    private void Check()
    {
        var reason = new KafkaConnectionException($"the connection was idle for {longest.TotalSeconds:0.#} s (connections.max.idle.ms)");
        long since = time.GetTimestamp() - (long)(longest.TotalSeconds * time.TimestampFrequency);
        if (requests.TryCloseIdle(since, reason, out long queuedAt))
        {
            close(reason);
            return;
        }

        TimeSpan left = longest - time.GetElapsedTime(queuedAt);
        // A request without a response for so long is rare: it is a JoinGroup that waits for other members.
        timer.Change(left > TimeSpan.Zero ? left + TimeSpan.FromMilliseconds(1) : longest, Timeout.InfiniteTimeSpan);
    }
}
