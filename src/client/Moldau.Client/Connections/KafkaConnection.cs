using Moldau.Client.Security;
using Moldau.Client.Telemetry;
using Moldau.Client.Telemetry.Pushing;
using Moldau.Client.Waiting;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Security.Sasl;

namespace Moldau.Client.Connections;

/// <summary>
/// Represents a connection to one broker. Requests are pipelined: they are sent and answered in the order of the calls. A request that
/// times out closes the connection, because responses are matched to requests by their order. Thread-safe.
/// </summary>
/// <remarks>
/// Two loops run on the scheduler: one sends the queued requests, several at a time, and one receives and decodes responses. The record
/// bytes of a request must not change before its task has ended. The record bytes of a response are slices of a buffer that belongs to the
/// response.
/// </remarks>
public sealed class KafkaConnection : IAsyncDisposable
{
    // A broker listens before it has registered, which needs a controller.
    private const string StartingHint =
        ". It accepts connections: a broker that is starting answers when the KRaft quorum has a leader, and its log says what it waits for";
    private readonly IConnection connection;
    private readonly IScheduler scheduler;
    private readonly ClientOptions options;
    private readonly RequestQueue requests = new();
    private readonly Permits slots = new(Limits.InFlightRequests);
    private readonly Signal work;
    private readonly RequestTimeouts timeouts;
    private readonly FrameReceiver receiver;
    private IdleLimit? idle;
    private Exception? failure;
    private long throttledUntil,
        postedAt;
    private Task running = Task.CompletedTask;
    private SaslSession? session;

    private KafkaConnection(IConnection connection, IScheduler scheduler, ClientOptions options)
    {
        this.connection = connection;
        this.scheduler = scheduler;
        this.options = options;
        work = new Signal(scheduler.Time, connection.IsOnLoop);
        receiver = new FrameReceiver(connection, scheduler.Time);
        timeouts = new RequestTimeouts(scheduler.Time, requests, overdue =>
            End(new KafkaTimeoutException($"{connection.Remote}: {overdue}"))
        );
    }

    /// <summary>Gets the API versions that the broker supports.</summary>
    public ApiVersionSet Versions { get; private set; } = null!;

    /// <summary>Gets whether the connection is closed.</summary>
    public bool IsClosed => Volatile.Read(ref failure) is not null;

    /// <summary>Gets or sets the meter for the time until responses arrive; null if it is not measured.</summary>
    internal TimeMeter? Latency { get; set; }

    /// <summary>Gets or sets a limit for waits that is shorter than the timeout of requests; null if there is none.</summary>
    internal BrokerPatience? Patience { get; set; }

    /// <summary>Gets or sets what is called after a request was queued.</summary>
    internal Action? Requested { get; set; }

    /// <summary>Gets what the connection has last received, and what it waits for.</summary>
    internal ConnectionActivity Activity =>
        !IsClosed && requests.Oldest() is var oldest
            ? new ConnectionActivity
            {
                ReceivedAt = receiver.ReceivedAt,
                WaitingSince = oldest is null ? null : Math.Max(oldest.QueuedAt, Volatile.Read(ref throttledUntil)),
                AllowedWait = oldest?.AllowedWait ?? default,
                PostedAt = Volatile.Read(ref postedAt) is not 0 and var posted ? posted : null,
            }
            : new ConnectionActivity { ReceivedAt = receiver.ReceivedAt };

    /// <summary>Gets the number of requests without a response.</summary>
    internal int InFlight => requests.Load().Count;

    /// <summary>Gets whether the broker is slow to respond or throttles the client.</summary>
    internal bool IsSlow =>
        ThrottleRemaining > TimeSpan.Zero
        || (requests.Load().OldestQueuedAt is { } oldest && scheduler.Time.GetElapsedTime(oldest) >= Limits.SlowResponse);

    private TimeSpan ThrottleRemaining =>
        TimeSpan.FromSeconds(
            (Volatile.Read(ref throttledUntil) - scheduler.Time.GetTimestamp()) / (double)scheduler.Time.TimestampFrequency
        );

    /// <summary>Connects to a broker and negotiates the API versions.</summary>
    /// <exception cref="KafkaConnectionException">The server cannot be reached, or is not a Kafka broker.</exception>
    /// <exception cref="KafkaTimeoutException">The broker did not respond within <see cref="ClientOptions.ConnectTimeout"/>.</exception>
    public static async Task<KafkaConnection> OpenAsync(
        ITransport transport,
        IScheduler scheduler,
        string host,
        int port,
        ClientOptions options,
        CancellationToken cancellation = default
    )
    {
        scheduler = DetachedScheduler.Of(scheduler);
        // The time limit is for the broker, not for the code of the application.
        if (options.Security is { UsesSasl: true, Sasl: { Mechanism: SaslMechanisms.OAuthBearer, TokenProvider: not null } sasl })
            await SaslTokens.Of(sasl).GetAsync(scheduler, options.LoggerFactory, cancellation);
        using var timeout = new CancellationTokenSource(options.ConnectTimeout, scheduler.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        CancellationToken ended = either.Token;
        bool isReached = false;
        try
        {
            return await FirstAnswer.OfAsync(
                () => transport.ConnectAsync(host, port, ended).AsTask(),
                connection =>
                {
                    isReached = true;
                    return BeginAsync(connection, scheduler, host, port, options, ended);
                },
                scheduler
            );
        }
        catch (Exception e)
        {
            if (e is OperationCanceledException && timeout.IsCancellationRequested)
                throw new KafkaTimeoutException(
                    $"{host}:{port} did not answer within {options.ConnectTimeout.TotalSeconds:0.#} s (socket.connection.setup.timeout.ms)"
                        + (isReached ? StartingHint : ""),
                    e
                );
            if (options.Security.UsesTls && ClientTls.Of(options.Security.Tls).ExplainAlert(e) is { } refusal)
                throw new KafkaConnectionException($"{host}:{port}: {refusal}", e) { IsPermanent = true };
            if (e is IOException)
                throw new KafkaConnectionException(e.Message, e);
            // The first response is not Kafka's: the server speaks another protocol, and retries cannot help.
            if (e is KafkaConnectionException { InnerException: WireFormatException wrong })
                throw new KafkaConnectionException($"{host}:{port}: {wrong.Reason}", wrong) { IsPermanent = true };
            if (e is KafkaConnectionException { InnerException: EncryptionRequiredException plain })
                throw new KafkaConnectionException($"{host}:{port}: {plain.Message}", plain) { IsPermanent = true };
            if (e is not (KafkaException or OperationCanceledException))
                throw KafkaException.ToCaller(e, $"connecting to {host}:{port}");
            throw;
        }
        finally
        {
            // Ends the attempts at slower addresses, which nothing limits once the tokens are disposed.
            either.Cancel();
        }
    }

    private static async Task<KafkaConnection> BeginAsync(
        IConnection connection,
        IScheduler scheduler,
        string host,
        int port,
        ClientOptions options,
        CancellationToken cancellation
    )
    {
        if (options.Security.UsesTls)
            connection = await ClientTls.Of(options.Security.Tls).SecureAsync(connection, host, port, scheduler, cancellation);
        var opened = new KafkaConnection(connection, scheduler, options);
        try
        {
            opened.running = scheduler.Start("client connection", opened.RunAsync);
            opened.Versions = await Handshake.RunAsync(opened, $"{host}:{port}", options.Security, options.ConnectTimeout, cancellation);
            if (options.Security.UsesSasl)
                await opened.LogInAsync($"{host}:{port}", cancellation);
            return opened;
        }
        catch (Exception e)
        {
            opened.End(e);
            throw;
        }
    }

    /// <summary>Returns the version in which requests of an API are sent to this broker.</summary>
    /// <exception cref="UnsupportedApiException">The client and the broker have no version in common.</exception>
    public short VersionOf(ApiKey api, short highest = short.MaxValue) =>
        Versions.Pick(api, highest)
        ?? throw new UnsupportedApiException(
            api,
            $"the broker at {connection.Remote} does not support {api} in a version that this client knows"
        );

    /// <summary>Returns the version in which requests of an API are sent to this broker, if older ones have another meaning.</summary>
    /// <exception cref="UnsupportedApiException">The client and the broker have no version of this range in common.</exception>
    internal short VersionOf(ApiKey api, short lowest, short highest)
    {
        short version = VersionOf(api, highest);
        return version >= lowest
            ? version
            : throw new UnsupportedApiException(
                api,
                $"the broker at {connection.Remote} supports {api} only up to version {version}; {lowest} is needed"
            );
    }

    /// <summary>Sends a request and returns the response.</summary>
    /// <param name="request">The request, which is encoded before the call returns, except for record bytes.</param>
    /// <param name="timeout">The timeout; null for <see cref="ClientOptions.RequestTimeout"/>.</param>
    /// <param name="version">The version of the request; null for the highest one that both sides support.</param>
    /// <param name="cancellation">Stops waiting. The broker may still execute the request.</param>
    /// <exception cref="KafkaConnectionException">The connection was closed before the response arrived.</exception>
    /// <exception cref="UnsupportedApiException">The broker does not support the API in a version that the client knows.</exception>
    public Task<TResponse> SendAsync<TResponse>(
        IRequest<TResponse> request,
        TimeSpan? timeout = null,
        short? version = null,
        CancellationToken cancellation = default
    )
        where TResponse : IResponse, new() =>
        Patience is null
            ? SendInTurnAsync(request, timeout, version, null, cancellation)
            : SendWithPatienceAsync(request, timeout, version, cancellation);

    /// <summary>Sends a Fetch request and returns the response, whose records are in a buffer that the caller releases.</summary>
    /// <param name="request">The request, which is encoded before the call returns.</param>
    /// <param name="buffer">The buffer, which must have been released since its last use.</param>
    /// <param name="version">The version of the request; null for the highest one that both sides support.</param>
    /// <exception cref="KafkaConnectionException">The connection was closed before the response arrived.</exception>
    /// <exception cref="UnsupportedApiException">The broker does not support the API in a version that the client knows.</exception>
    public Task<FetchResponse> FetchAsync(FetchRequest request, ResponseBuffer buffer, short? version = null) =>
        FetchAsync(request, buffer, timeout: null, version);

    /// <summary>
    /// Sends a request without a response (Produce with acks=0). The task ends when the request has been passed to the network.
    /// </summary>
    /// <exception cref="KafkaConnectionException">The connection was closed before the request was sent.</exception>
    public async Task PostAsync(IRequest request, short? version = null, CancellationToken cancellation = default)
    {
        OneWayRequest? posted = null;
        await slots.AcquireAsync(1, () => posted = Post(request, version), cancellation);
        await posted!.Sent;
    }

    /// <summary>Closes the connection. Requests without a response fail.</summary>
    public async ValueTask DisposeAsync()
    {
        End(new KafkaConnectionException("the connection was closed by the client"));
        await running;
    }

    /// <inheritdoc cref="FetchAsync(FetchRequest, ResponseBuffer, short?)"/>
    internal Task<FetchResponse> FetchAsync(FetchRequest request, ResponseBuffer buffer, TimeSpan? timeout, short? version) =>
        SendInTurnAsync(request, timeout, version, buffer, default);

    /// <summary>Closes the connection after the responses to all requests that were sent before this call. Later requests fail.</summary>
    internal async Task DrainAsync()
    {
        await slots.AcquireAsync(Limits.InFlightRequests, CancellationToken.None);
        End(new KafkaConnectionException($"the connection to {connection.Remote} was closed: the broker has another address"));
        slots.Release(Limits.InFlightRequests);
        await running;
    }

    /// <summary>Closes the connection when it is idle for long. Its owner opens another one for the next request.</summary>
    internal void LimitIdleTime() => idle = new IdleLimit(scheduler.Time, options.ConnectionIdleMax, requests, End);

    /// <summary>
    /// Runs work while no other request is sent or waits for its response. The work sends its requests with <see cref="SendAloneAsync"/>.
    /// </summary>
    internal async Task RunAloneAsync(Func<Task> work)
    {
        await slots.AcquireAsync(Limits.InFlightRequests, CancellationToken.None);
        try
        {
            await work();
        }
        finally
        {
            slots.Release(Limits.InFlightRequests);
        }
    }

    /// <summary>Sends a request within <see cref="RunAloneAsync"/>.</summary>
    internal Task<TResponse> SendAloneAsync<TResponse>(IRequest<TResponse> request)
        where TResponse : IResponse, new() => Queue(request, options.RequestTimeout, null, null, slotCount: 0).Response;

    /// <summary>Closes the connection because of a failure, which its requests report.</summary>
    internal void Fail(Exception reason) => End(reason);

    private Task LogInAsync(string broker, CancellationToken cancellation)
    {
        session = new SaslSession(this, new SaslLogin(this, options, broker, scheduler), scheduler);
        return session.BeginAsync(cancellation);
    }

    // Separate method, so that other clients allocate no closure.
    private Task<TResponse> SendWithPatienceAsync<TResponse>(
        IRequest<TResponse> request,
        TimeSpan? timeout,
        short? version,
        CancellationToken cancellation
    )
        where TResponse : IResponse, new() =>
        Patience!.WaitAsync(() => SendInTurnAsync(request, timeout, version, null, cancellation), () => requests.Load().OldestQueuedAt);

    private Task<TResponse> SendInTurnAsync<TResponse>(
        IRequest<TResponse> request,
        TimeSpan? timeout,
        short? version,
        ResponseBuffer? buffer,
        CancellationToken cancellation
    )
        where TResponse : IResponse, new() =>
        slots.TryAcquire(1)
            ? SendNowAsync(request, timeout, version, buffer, cancellation)
            : SendLaterAsync(request, timeout, version, buffer, cancellation);

    private async Task<TResponse> SendLaterAsync<TResponse>(
        IRequest<TResponse> request,
        TimeSpan? timeout,
        short? version,
        ResponseBuffer? buffer,
        CancellationToken cancellation
    )
        where TResponse : IResponse, new()
    {
        Task<TResponse>? response = null;
        await slots.AcquireAsync(1, () => response = SendNowAsync(request, timeout, version, buffer, cancellation), cancellation);
        return await response!;
    }

    // The caller has acquired a slot, which is released with the response.
    private Task<TResponse> SendNowAsync<TResponse>(
        IRequest<TResponse> request,
        TimeSpan? timeout,
        short? version,
        ResponseBuffer? buffer,
        CancellationToken cancellation
    )
        where TResponse : IResponse, new()
    {
        try
        {
            Task<TResponse> response = Queue(
                request,
                timeout is { } limit ? TimeLimit.Of(limit, nameof(timeout)) : options.RequestTimeout,
                version,
                buffer
            ).Response;
            return cancellation.CanBeCanceled ? response.OrCancelled(cancellation) : response;
        }
        catch
        {
            slots.Release(1);
            throw;
        }
    }

    // As SendNowAsync, for a request without a response.
    private OneWayRequest Post(IRequest request, short? version)
    {
        try
        {
            short picked = version ?? VersionOf(request.Key);
            OneWayRequest posted = requests.Add(
                (id, writer) =>
                {
                    MessageFrame.WriteRequest(writer, request, picked, id, options.ClientId);
                    return new OneWayRequest(request.Key, picked, id)
                    {
                        Deadline = DeadlineIn(options.RequestTimeout),
                        QueuedAt = scheduler.Time.GetTimestamp(),
                    };
                }
            );
            timeouts.Add(posted.Deadline);
            Volatile.Write(ref postedAt, posted.QueuedAt);
            Wake();
            Requested?.Invoke();
            return posted;
        }
        catch
        {
            slots.Release(1);
            throw;
        }
    }

    private PendingRequest<TResponse> Queue<TResponse>(
        IRequest<TResponse> request,
        TimeSpan timeout,
        short? version,
        ResponseBuffer? buffer,
        int slotCount = 1
    )
        where TResponse : IResponse, new()
    {
        short picked = version ?? VersionOf(request.Key);
        PendingRequest<TResponse> pending = requests.Add(
            (id, writer) =>
            {
                MessageFrame.WriteRequest(writer, request, picked, id, options.ClientId);
                return new PendingRequest<TResponse>(request.Key, picked, id)
                {
                    Deadline = DeadlineIn(timeout),
                    QueuedAt = scheduler.Time.GetTimestamp(),
                    AllowedWait = PendingRequest.AllowedWaitOf(request, timeout),
                    Buffer = buffer,
                    Slots = slotCount,
                };
            }
        );
        timeouts.Add(pending.Deadline);
        Wake();
        Requested?.Invoke();
        return pending;
    }

    private long DeadlineIn(TimeSpan timeout) =>
        Math.Max(scheduler.Time.GetTimestamp(), Volatile.Read(ref throttledUntil)) + Ticks(timeout);

    private long Ticks(TimeSpan span) => (long)(span.TotalSeconds * scheduler.Time.TimestampFrequency);

    // While the broker throttles a client, it does not read from the connection either (KIP-219). The pause is bounded, so that every
    // request ends within twice its timeout.
    private void Throttle(TimeSpan throttle)
    {
        if (throttle > options.RequestTimeout)
            throttle = options.RequestTimeout;
        long before = Math.Max(scheduler.Time.GetTimestamp(), throttledUntil);
        long until = scheduler.Time.GetTimestamp() + Ticks(throttle);
        if (until <= before)
            return;
        requests.Postpone(until - before);
        Volatile.Write(ref throttledUntil, until);
    }

    private void Wake() => work.Set();

    // All failures of a connection end here. Pending requests fail only after both loops have stopped, when nothing uses their bytes any
    // more.
    private async Task RunAsync()
    {
        ClientGauges.ConnectionOpened();
        Task sending = ObserveAsync(SendLoopAsync());
        await ObserveAsync(ReceiveLoopAsync());
        Wake();
        await sending;
        ClientGauges.ConnectionClosed();
        await connection.DisposeAsync();
        timeouts.Dispose();
        idle?.Dispose();
        session?.Dispose();
        work.Dispose();
        foreach (PendingRequest request in requests.Close(failure!))
        {
            request.Frame?.Dispose();
            slots.Release(request.Slots);
            request.Fail(Reason());
        }
    }

    private KafkaException Reason() =>
        failure as KafkaException
        ?? new KafkaConnectionException($"the connection to {connection.Remote} ended: {failure!.Message}", failure);

    private async Task ObserveAsync(Task loop)
    {
        try
        {
            await loop;
        }
        catch (IOException e)
        {
            End(e);
        }
        catch (Exception e)
        {
            End(KafkaException.ToCaller(e, "the connection"));
        }
    }

    private void End(Exception reason)
    {
        if (Interlocked.CompareExchange(ref failure, reason, null) is not null)
            return;
        // The callers of unanswered requests have given up. The broker must not execute them later.
        if (InFlight > 0)
            connection.Discard();
        else
            connection.Abort();
        Wake();
    }

    private async Task SendLoopAsync()
    {
        List<PendingRequest> taken = [];
        List<WireSegment> segments = [];
        while (!IsClosed)
        {
            if (ThrottleRemaining is var left && left > TimeSpan.Zero)
            {
                await work.WaitAsync(left + TimeSpan.FromMilliseconds(1));
                continue;
            }

            requests.TakeUnsent(taken);
            if (taken.Count == 0)
            {
                await work.WaitAsync();
                continue;
            }

            foreach (PendingRequest request in taken)
                segments.AddRange(request.Frame!.Segments);
            bool isBroken = false;
            try
            {
                await connection.SendAsync(segments, CancellationToken.None);
            }
            catch (IOException e)
            {
                isBroken = true;
                End(e);
            }

            foreach (PendingRequest request in taken)
                CompleteSend(request, isBroken);
            segments.Clear();
            taken.Clear();
        }
    }

    private void CompleteSend(PendingRequest request, bool isBroken)
    {
        requests.Sent(request);
        if (request.HasResponse)
            return;
        slots.Release(1);
        if (isBroken)
            request.Fail(Reason());
        else
            request.Complete(default, null!);
    }

    // Before a login, brokers answer the request for their API versions and close the connection at the next one.
    private string EndReason(int answers) =>
        answers == 1 && !options.Security.UsesSasl && requests.Load().Count > 0
            ? "the broker closed it at the first request; if its listener requires a login, set security.protocol=SASL_SSL or SASL_PLAINTEXT, and sasl.mechanism"
            : "the broker closed it";

    private async Task ReceiveLoopAsync()
    {
        var strings = new StringCache();
        for (int answers = 0; ; answers++)
        {
            int size = await receiver.ReceiveSizeAsync();
            if (size < 0)
                throw new EndOfStreamException(EndReason(answers));
            if (requests.LastPosted is { } posted && requests.IsPosted(receiver.CorrelationId))
            {
                await UnaskedResponse.ReceiveAsync(receiver, size, posted);
                continue;
            }

            PendingRequest next = requests.NextUnanswered(remove: false)
                ?? throw new WireFormatException("frame", "a response without a request", 0);
            byte[] buffer = next.Buffer?.Rent(size) ?? FrameReceiver.Rent(size, next.KeepsFrame);
            try
            {
                await receiver.ReceiveAsync(buffer.AsMemory(0, size));
                next.Complete(buffer.AsMemory(0, size), strings);
                requests.NextUnanswered(remove: true);
                Latency?.Add(scheduler.Time.GetElapsedTime(next.QueuedAt));
                slots.Release(next.Slots);
                if (next.Throttle > TimeSpan.Zero)
                    Throttle(next.Throttle);
            }
            finally
            {
                FrameReceiver.Return(buffer, next.KeepsFrame);
            }
        }
    }
}
