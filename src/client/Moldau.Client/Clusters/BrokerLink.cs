using Moldau.Client.Connections;
using Moldau.Client.Telemetry.Pushing;
using Moldau.Client.Waiting;
using Moldau.Runtime;

namespace Moldau.Client.Clusters;

/// <summary>
/// Represents the connection to one address for one purpose. It is opened on first use, and reopened after it was closed. Thread-safe.
/// </summary>
internal sealed class BrokerLink(
    BrokerEndpoint endpoint,
    ITransport transport,
    IScheduler scheduler,
    ClientOptions options,
    ClusterIdentity identity,
    LoginHistory logins,
    ConnectionMeter? meter
)
{
    private readonly Lock gate = new();
    private readonly Backoff backoff = new(scheduler, options.ReconnectBackoff, options.ReconnectBackoffMax);
    private CancellationTokenSource? attempt;
    private KafkaException? abandonment;
    private bool isAwaited;
    private Task<KafkaConnection>? connection;
    private TimeSpan pause;
    private bool disposed;
    private bool isRetired;
    private long openingSince;
    private TimeSpan openingPause;
    private long openTicks;
    private long? doubtedAt;

    /// <summary>Gets the broker. The id of a bootstrap address is negative.</summary>
    public BrokerEndpoint Endpoint => endpoint;

    /// <summary>Gets the purpose of the connection.</summary>
    public LinkPurpose Purpose { get; init; }

    /// <summary>Gets how long the last connection has taken to open.</summary>
    public TimeSpan OpenTime => new(Volatile.Read(ref openTicks));

    /// <summary>Gets what is called when the link begins to wait for the broker.</summary>
    public Action? Requested { get; init; }

    /// <summary>
    /// Gets what the link has last received, and what it waits for. An attempt to connect counts only if a caller needs this very broker.
    /// </summary>
    public ConnectionActivity Activity
    {
        get
        {
            Task<KafkaConnection>? last;
            lock (gate)
            {
                last = connection;
                if (last is { IsCompleted: false } && isAwaited)
                {
                    long pauseTicks = (long)(openingPause.TotalSeconds * scheduler.Time.TimestampFrequency);
                    return new ConnectionActivity { WaitingSince = openingSince + pauseTicks, IsOpening = true };
                }
            }

            return last is { IsCompletedSuccessfully: true } ? last.Result.Activity : default;
        }
    }

    /// <summary>Gets whether nothing has arrived since the last call of <see cref="Doubt"/>.</summary>
    public bool IsDoubted
    {
        get
        {
            long? since;
            lock (gate)
                since = doubtedAt;
            return since is not null && !(Activity.ReceivedAt > since);
        }
    }

    /// <summary>Gets a limit for waits that is shorter than the timeouts; null if there is none.</summary>
    public BrokerPatience? Patience { get; init; }

    /// <summary>Gets whether the connection is open.</summary>
    public bool IsOpen => connection is { IsCompletedSuccessfully: true } open && !open.Result.IsClosed;

    /// <summary>Gets the number of requests without a response; null if the connection is not open or the broker is slow.</summary>
    public int? Load =>
        connection is { IsCompletedSuccessfully: true } open && open.Result is { IsClosed: false, IsSlow: false } healthy
            ? healthy.InFlight
            : null;

    /// <summary>Gets whether a connection was opened or attempted.</summary>
    public bool IsUsed => connection is not null;

    /// <summary>Gets whether the last attempt to connect has failed.</summary>
    public bool HasFailed => connection is { IsFaulted: true };

    /// <summary>Returns the open connection or opens a new one, after a backoff if the last attempt failed.</summary>
    /// <exception cref="KafkaException">The connection cannot be opened, or the client is closed.</exception>
    public Task<KafkaConnection> ConnectAsync(CancellationToken cancellation)
    {
        Task<KafkaConnection> opening;
        lock (gate)
        {
            if (disposed)
                throw Closed();
            if (isRetired)
                throw new KafkaConnectionException($"broker {endpoint.Id} is no longer at {endpoint.Host}:{endpoint.Port}");
            bool isUsable = connection is { IsCompleted: false } or { IsCompletedSuccessfully: true, Result.IsClosed: false };
            if (!isUsable)
            {
                TimeSpan wait = openingPause = pause;
                openingSince = scheduler.Time.GetTimestamp();
                (attempt, abandonment, isAwaited) = (new CancellationTokenSource(), null, false);
                CancellationToken ended = attempt.Token;
                connection = scheduler.StartShared("broker connection", () => OpenAsync(wait, ended));
            }

            opening = Patience?.ConnectAsync(connection!, openingSince) ?? connection!;
        }

        return opening.IsCompleted || !cancellation.CanBeCanceled ? opening : opening.OrCancelled(cancellation);
    }

    /// <summary>Returns the connection as <see cref="ConnectAsync"/> does, for a caller to which no other broker is of use.</summary>
    public Task<KafkaConnection> RequireAsync(CancellationToken cancellation)
    {
        Task<KafkaConnection> opening = ConnectAsync(cancellation);
        if (opening.IsCompleted)
            return opening;
        lock (gate)
            isAwaited = true;
        Requested?.Invoke();
        return opening;
    }

    /// <summary>Records that the address may belong to a broker that is silent.</summary>
    public void Doubt()
    {
        lock (gate)
            doubtedAt = scheduler.Time.GetTimestamp();
    }

    /// <summary>Fails the requests of the connection, or the attempt to open it. The next call opens another one.</summary>
    public void Abandon(KafkaException reason)
    {
        Task<KafkaConnection>? last;
        CancellationTokenSource? opening;
        lock (gate)
            (last, opening, abandonment) = (connection, attempt, reason);
        if (last is { IsCompletedSuccessfully: true })
            last.Result.Fail(reason);
        else
            opening?.Cancel();
    }

    /// <summary>Returns the exception for calls on a closed client. It is not retriable, so that background work ends.</summary>
    /// <param name="fault">The internal error that closed the client, if there was one.</param>
    public static KafkaException Closed(KafkaException? fault = null) =>
        new(
            Protocol.ErrorCode.OperationNotAttempted,
            fault is null ? "the client is closed" : $"the client is closed: {fault.Message}",
            fault
        );

    public bool IsAt(BrokerEndpoint broker) => endpoint.Host == broker.Host && endpoint.Port == broker.Port;

    /// <summary>Closes the connection after the responses to its open requests, and opens no further one.</summary>
    public async Task RetireAsync()
    {
        Task<KafkaConnection>? last;
        lock (gate)
        {
            isRetired = true;
            last = connection;
        }

        if (last is null)
            return;
        try
        {
            await (await last).DrainAsync();
        }
        catch (KafkaException)
        {
            // The connection was never open.
        }
    }

    public async ValueTask DisposeAsync()
    {
        Task<KafkaConnection>? last;
        lock (gate)
        {
            disposed = true;
            last = connection;
        }

        if (last is null)
            return;
        attempt!.Cancel();
        try
        {
            await (await last).DisposeAsync();
        }
        catch (KafkaException)
        {
            // The connection was never open.
        }
    }

    // Takes no token from a caller, because several callers may wait for the same connection. ClientOptions.ConnectTimeout limits the
    // attempt.
    private async Task<KafkaConnection> OpenAsync(TimeSpan wait, CancellationToken ended)
    {
        try
        {
            if (wait > TimeSpan.Zero)
                await scheduler.Delay(wait, ended);
            KafkaConnection opened = await LogInAsync(ended);
            await identity.CheckAsync(opened, endpoint, ended);
            opened.LimitIdleTime();
            opened.Patience = Patience;
            opened.Requested = Requested;
            opened.Latency = meter?.Open(endpoint.Id);
            lock (gate)
            {
                backoff.Reset();
                pause = TimeSpan.Zero;
                Volatile.Write(ref openTicks, (scheduler.Time.GetElapsedTime(openingSince) - wait).Ticks);
            }

            return opened;
        }
        catch (OperationCanceledException)
        {
            lock (gate)
                throw disposed || abandonment is null ? Closed() : abandonment;
        }
        catch (KafkaException)
        {
            lock (gate)
                pause = backoff.Next();
            throw;
        }
    }

    private async Task<KafkaConnection> LogInAsync(CancellationToken ended)
    {
        try
        {
            ClientOptions toNode = identity.OptionsFor(endpoint);
            KafkaConnection opened = await KafkaConnection.OpenAsync(transport, scheduler, endpoint.Host, endpoint.Port, toNode, ended);
            logins.Succeeded(endpoint);
            return opened;
        }
        catch (KafkaException e) when (e.Code == Protocol.ErrorCode.RebootstrapRequired)
        {
            identity.Misrouted();
            throw;
        }
        catch (KafkaException e) when (!e.IsRetriable)
        {
            throw logins.Judge(endpoint, e);
        }
    }
}

/// <summary>
/// The purpose of a connection. A broker answers the requests of a connection in order, so that one long request would delay the others.
/// </summary>
internal enum LinkPurpose
{
    /// <summary>Requests with an immediate response.</summary>
    General,

    /// <summary>Produce requests, whose order and number in flight the producer controls.</summary>
    Produce,

    /// <summary>Fetch requests, which wait for records.</summary>
    Fetch,

    /// <summary>JoinGroup and SyncGroup requests, which wait for the other members of the group.</summary>
    Group,

    /// <summary>Requests that wait for the disks of the broker, and that the caller may abandon.</summary>
    Disks,

    /// <summary>Requests for the events and clients of a broker, which must not wait for its disks, and may be abandoned.</summary>
    Reports,

    /// <summary>Requests that only find out whether the broker answers (<see cref="BrokerWatch"/>).</summary>
    Probe,
}
