using System.Net;
using Moldau.Broker.Insight;
using Moldau.Broker.Peers;
using Moldau.Broker.Quotas;
using Moldau.Broker.Requests.Authentication;
using Moldau.Broker.Requests.Pipeline;
using Moldau.Broker.Scheduling;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Security;

namespace Moldau.Broker.Requests.Connections;

/// <summary>
/// A client's connection: one loop reads frames, decodes them and begins the requests in order of arrival; responses leave through the
/// <see cref="ResponseQueue"/>.
/// </summary>
/// <remarks>
/// The one place that handles a connection's operating failures: a broken network, a frame too large, bytes that are no request, an API
/// that is not served. Each closes the connection without an answer, as Kafka does; a request that cannot be read does so after the answers
/// to earlier ones. A bug in one request fails that request (<see cref="IResponseOwner.RequestFailed"/>). A broken invariant ends the node.
/// </remarks>
internal sealed class ClientConnection : IResponseOwner
{
    private const string UnknownSoftware = "unknown";

    private static readonly byte[] NoTls = "This listener does not use TLS.\n"u8.ToArray();

    // Wrappers of librdkafka tell their own name in ApiVersions.
    private static readonly string[] LibrdkafkaNames = ["rdkafka", "confluent-kafka-", "streamiz", "karafka", "waterdrop", "ClickHouse"];

    private readonly IConnection connection;
    private readonly ServerParts parts;
    private readonly FrameReader frames;
    private readonly RequestDecoder decoder;
    private readonly ResponseQueue responses;
    private readonly ConnectionThrottle throttle;
    private readonly ConnectionMemory? memory;
    private readonly CancellationTokenSource closed = new();
    private readonly ConnectionSignal nextRequest = new(),
        released = new();
    private volatile bool isHeld;
    private volatile IAuthentication? authentication;
    private volatile NodeVerification? node;
    private Access? access;
    private volatile bool hasValidRequest;
    private volatile bool isDraining;
    private int isClosed;
    private long bytesSeen,
        lastActive;

    public ClientConnection(IConnection connection, ListenerEndpoint listener, ServerParts parts)
    {
        this.connection = connection;
        this.parts = parts;
        Listener = listener;
        Closed = closed.Token;
        memory = parts.Memory is { } shared ? new ConnectionMemory(shared) : null;
        throttle = new ConnectionThrottle(parts.Scheduler);
        Leases = new ConnectionLeases(this, parts);
        RoundTrip = new RoundTrip(parts.Scheduler.Time);
        frames = new FrameReader(connection, parts.Buffers, WaitWhileMutedAsync, Leases);
        decoder = new RequestDecoder(parts.Handlers, listener.Kind, this);
        responses = new ResponseQueue(connection, parts, this, Leases);
        AcceptedAt = lastActive = parts.Scheduler.Time.GetTimestamp();
        if (parts.Outcomes is { } outcomes && listener.Kind != ListenerKind.Controller)
            Accounting = new ConnectionAccounting(this, outcomes.Clients);
    }

    /// <summary>Gets the timestamp at which the connection was accepted.</summary>
    public long AcceptedAt { get; }

    /// <summary>Gets the listener that accepted the connection.</summary>
    public ListenerEndpoint Listener { get; }

    /// <summary>Gets what finds the client of requests; null on the listeners of controllers, which only nodes use.</summary>
    public ConnectionAccounting? Accounting { get; }

    /// <summary>Gets the counts of the client on this connection; null if there are none.</summary>
    public ConnectionUsage? Usage => Accounting?.Usage;

    /// <summary>Gets what the connection holds of the memory budget.</summary>
    public ConnectionLeases Leases { get; }

    /// <summary>Gets the estimate of the round trip time.</summary>
    public RoundTrip RoundTrip { get; }

    /// <inheritdoc cref="FrameReader.ReceivedBytes"/>
    public long ReceivedBytes => frames.ReceivedBytes;

    /// <inheritdoc cref="IConnection.SentBytes"/>
    public long SentBytes => connection.SentBytes;

    /// <summary>Gets the client's address and port.</summary>
    public EndPoint Remote => connection.Remote;

    /// <summary>
    /// Gets the peer's address, without port. A listener for both address families reports an IPv4 peer as an IPv6 address; here it is
    /// IPv4.
    /// </summary>
    public IPAddress? RemoteAddress =>
        (connection.Remote as IPEndPoint)?.Address is { } address
            ? address.IsIPv4MappedToIPv6
                ? address.MapToIPv4()
                : address
            : null;

    /// <summary>Gets the state of the client's authentication, which begins after the TLS handshake.</summary>
    public IAuthentication Authentication => authentication ??= Listener.Authenticator.Begin(connection);

    /// <summary>Gets whether the client is authenticated. Does not begin the authentication, so that any thread may ask.</summary>
    public bool HasLoggedIn => authentication?.Principal is not null;

    /// <summary>Gets what the client may do, with its principal: nothing until it is authenticated.</summary>
    public Access Access => node is { } asNode ? asNode.Apply(UserAccess) : UserAccess;

    /// <summary>
    /// Gets or sets the name of the client's software, which ApiVersions v3 and later tell; "unknown" until then. A long one is cut.
    /// </summary>
    public string SoftwareName
    {
        get;
        set => field = ClientNames.Cut(value);
    } = UnknownSoftware;

    /// <summary>Gets or sets the version of <see cref="SoftwareName"/>.</summary>
    public string SoftwareVersion
    {
        get;
        set => field = ClientNames.Cut(value);
    } = UnknownSoftware;

    public bool HasSoftwareName => SoftwareName != UnknownSoftware;

    /// <summary>Gets whether the client is built on librdkafka.</summary>
    public bool IsLibrdkafka =>
        SoftwareVersion.Contains("rdkafka", StringComparison.OrdinalIgnoreCase)
        || Array.Exists(LibrdkafkaNames, name => SoftwareName.Contains(name, StringComparison.OrdinalIgnoreCase));

    /// <summary>Gets or sets whether a ConsumerGroupHeartbeat has been accepted on this connection.</summary>
    public bool HasConsumerHeartbeat { get; set; }

    /// <summary>Gets a token that is cancelled when the connection is closed.</summary>
    public CancellationToken Closed { get; }

    /// <summary>Gets whether the connection has been closed.</summary>
    public bool IsClosed => Volatile.Read(ref isClosed) != 0;

    /// <summary>
    /// Gets whether the client no longer waits for answers. It is not noticed otherwise while a request is being handled.
    /// </summary>
    public bool HasClientLeft => IsClosed || connection.HasPeerClosed;

    /// <inheritdoc cref="ResponseQueue.IsHandling"/>
    public bool IsHandling => responses.IsHandling;

    /// <inheritdoc cref="IConnection.TurnTime"/>
    public TimeSpan TurnTime => connection.TurnTime;

    /// <inheritdoc cref="IConnection.WaitTime"/>
    public TimeSpan WaitTime => connection.WaitTime;

    /// <inheritdoc cref="ResponseQueue.Waiting"/>
    public int WaitingResponses => responses.Waiting;

    private Access UserAccess =>
        // A client that logs in again may use a token instead of its password, or the reverse.
        access is { } known
        && known.IsByToken == Authentication.IsByToken
            ? known
        : Authentication.Principal is { } principal
            ? access = new Access(principal, RemoteAddress?.ToString() ?? "", parts.Authorizer) { IsByToken = Authentication.IsByToken }
        : Access.None;

    // A request that has its memory is received and handled, because a quota may mute the client for hours. The next one waits.
    private bool MustPause => throttle.IsMuted && !frames.HasLease;

    private int MaxFrameBytes
    {
        get
        {
            int largest = Math.Min(Authentication.FrameBytesMax, parts.Options.SocketRequestMaxBytes);
            return hasValidRequest ? largest : Math.Min(largest, Limits.FirstFrameBytes);
        }
    }

    /// <summary>Reads and begins requests until the connection ends.</summary>
    public async Task RunAsync()
    {
        try
        {
            while (await MayGoOnAsync() && !isDraining && await frames.FillAsync())
            {
                while (await MayGoOnAsync() && !isDraining && frames.TryTake(MaxFrameBytes, out ReadOnlyMemory<byte> frame))
                {
                    await BeginAsync(frame);
                    if (frames.IsEmpty)
                        break;
                    if (TurnTime > TransportLimits.LongestTurn)
                        await YieldAsync();
                }

                // With an empty buffer the last response has taken the others along.
                if (!frames.IsEmpty)
                    responses.Send(mayWait: true);
                if (TurnTime > TransportLimits.LongestTurn)
                    await YieldAsync();
            }
        }
        catch (Exception e) when (e is InvalidFrameException or RefusedRequestException or WireFormatException)
        {
            // As in Kafka, the requests before it are answered.
            Report(e);
            if (e is InvalidFrameException { IsTls: true } && !hasValidRequest)
                await AnswerInPlainTextAsync();
            else
                responses.Send();
        }
        catch (Exception e) when (e is not InvariantViolationException)
        {
            Fail(e);
        }
        finally
        {
            memory?.Return();
            frames.Dispose();
            // The client may have closed its sending side only: it still gets the answers to its requests.
            if (!IsClosed)
                await responses.WaitUntilDrainedAsync();
            Accounting?.End();
            Leases.DropReserved();
            // Not aborted, so that the last answers arrive.
            if (!IsClosed)
                await connection.DisposeAsync();
            Close();
            await connection.DisposeAsync();
        }
    }

    /// <summary>Begins no further request and closes the connection when those that have begun are answered.</summary>
    public async Task DrainAsync()
    {
        isDraining = true;
        await responses.WaitUntilDrainedAsync();
        End();
    }

    /// <summary>
    /// Closes the connection if no byte has moved in either direction for longer than <paramref name="longest"/>. A request that is being
    /// handled keeps it open; an answer that the client does not read does not.
    /// </summary>
    public void CloseIfIdle(TimeSpan longest)
    {
        long active = LookForActivity();
        bool isWaiting = memory is { IsWaiting: true } || Leases.IsWaiting;
        if (!IsHandling && !isWaiting && parts.Scheduler.Time.GetElapsedTime(active) > longest)
            Close();
    }

    /// <summary>
    /// Returns the time of the last call that found more bytes than the one before. Called from time to time, so that requests need not
    /// read the clock.
    /// </summary>
    public long LookForActivity()
    {
        long bytes = ReceivedBytes + SentBytes;
        if (Interlocked.Exchange(ref bytesSeen, bytes) != bytes)
            Volatile.Write(ref lastActive, parts.Scheduler.Time.GetTimestamp());
        return Volatile.Read(ref lastActive);
    }

    /// <summary>Closes the connection at once; responses that were not sent are dropped.</summary>
    public void Close() => End(aborts: true);

    /// <summary>Records that the client introduces itself as a node. Only its first introduction counts.</summary>
    internal void Introduce(NodeIntroduction introduction) => node ??= parts.VerifyNode?.Invoke(introduction, Listener);

    /// <summary>Logs that the client does not fit its listener, not more often than the limit.</summary>
    internal void ReportMismatch(string reason)
    {
        parts.RefusedClients.Report(this, reason);
        parts.Outcomes?.Refused(Listener.Name, Remote, reason);
    }

    /// <summary>Lets the read loop begin the next request; called once per request.</summary>
    internal void AllowNextRequest() => nextRequest.Set();

    /// <summary>
    /// Lets the next request wait until <see cref="ReleaseNextRequest"/> is called, also if it is allowed before. Meanwhile the client is
    /// not read, and takes no memory.
    /// </summary>
    internal void HoldNextRequest()
    {
        released.Reset();
        isHeld = true;
    }

    /// <summary>Ends the wait of the next request.</summary>
    internal void ReleaseNextRequest() => released.Set();

    void IResponseOwner.RequestFailed(RequestContext context, Exception cause)
    {
        bool isAnswered = context.TryFail(ErrorCode.UnknownServerError);
        parts.Logger.RequestFailed(
            context.Handler.Name,
            context.Version,
            Remote,
            isAnswered ? "it is answered UNKNOWN_SERVER_ERROR" : "the connection is closed",
            cause
        );
        if (isAnswered)
            return;
        context.SendsNoAnswer = true;
        Close();
    }

    void IResponseOwner.SendFailed(Exception cause)
    {
        if (cause is InvariantViolationException)
            parts.Fatal(cause);
        else
            Fail(cause);
    }

    void IResponseOwner.EndAfterAnswers()
    {
        if (!IsClosed)
            parts.Logger.ConnectionEnded(Remote, "closed by a request");
        End();
    }

    // Unless the connection is aborted, what was answered before still arrives.
    private void End(bool aborts = false)
    {
        if (Interlocked.Exchange(ref isClosed, 1) != 0)
            return;
        if (aborts)
            connection.Abort();
        else
            _ = connection.DisposeAsync().AsTask();
        closed.Cancel();
        responses.Close();
    }

    // Completes when the next request may begin. Each request allows its successor once, so one signal serves all of them.
    private ValueTask BeginAsync(ReadOnlyMemory<byte> frame)
    {
        RequestContext context = access is null && Authentication.ExpectsRawToken ? decoder.WrapToken(frame) : decoder.Decode(frame);
        hasValidRequest = true;
        RoundTrip.RequestReceived();
        responses.Add(context);
        nextRequest.Reset();
        using ActionQueue.Scope actions = ActionQueue.Open();
        ValueTask work = parts.Pipeline.HandleAsync(context);
        if (!work.IsCompletedSuccessfully)
            return WaitUntilNextIsAllowedAsync(context, work);
        memory?.Return();
        bool isThrottled = Throttle(context);
        responses.Complete(context, more: !frames.IsEmpty && !isThrottled);
        return ValueTask.CompletedTask;
    }

    // Completes when the rest of the next request may be received, and the request may begin: the client is not muted, has read enough of
    // its responses, and the memory is taken. False: the connection was closed.
    private ValueTask<bool> MayGoOnAsync() =>
        !isHeld && (frames.IsEmpty || (memory is null && !MustPause && responses.HasRoom)) ? new ValueTask<bool>(true) : WaitToGoOnAsync();

    // Responses do not wait for that.
    private async ValueTask<bool> WaitToGoOnAsync()
    {
        if (isHeld)
        {
            frames.ReleaseIfEmpty();
            memory?.Return();
            responses.Send();
            await released.WaitAsync();
            // Reset here only, so that each signal is awaited before the next request can begin and reset it.
            isHeld = false;
            if (frames.IsEmpty)
                return true;
        }

        if (!responses.HasRoom)
        {
            memory?.Return();
            await responses.WaitForRoomAsync();
        }

        do
        {
            if (MustPause)
            {
                // Other clients use the memory meanwhile.
                frames.Shrink();
                memory?.Return();
                responses.Send();
                if (!await throttle.WaitAsync(Closed))
                    return false;
            }

            // The frames of a login are small and few, and a stranger must not take what the others need.
            ValueTask taken =
                memory is null || Authentication.Principal is null
                    ? ValueTask.CompletedTask
                    : memory.TakeAsync(frames, MaxFrameBytes, Closed);
            if (!taken.IsCompleted)
                responses.Send();
            await taken;
        } while (MustPause);
        return true;
    }

    // A muted client is not read (KIP-219), so that its next request takes no buffer. One that has left is, which ends the connection.
    private Task WaitWhileMutedAsync() => throttle.IsMuted && !connection.HasPeerClosed ? WaitUntilUnmutedAsync() : Task.CompletedTask;

    private async Task WaitUntilUnmutedAsync()
    {
        await throttle.WaitAsync(Closed);
        Closed.ThrowIfCancellationRequested();
    }

    private bool Throttle(RequestContext context)
    {
        int throttleMs = parts.Pipeline.Throttle(context);
        if (throttleMs > 0)
            throttle.Mute(throttleMs);
        return throttleMs > 0;
    }

    // Lets the thread serve its other connections. Responses do not wait for that.
    private ValueTask YieldAsync()
    {
        responses.Send();
        return connection.YieldAsync();
    }

    private ValueTask WaitUntilNextIsAllowedAsync(RequestContext context, ValueTask work)
    {
        responses.Send();
        if (!context.Handler.HoldsFrame)
        {
            frames.ReleaseIfEmpty();
            memory?.Return();
        }

        ValueTask ended = nextRequest.WaitAsync();
        context.FinishAfter(work);
        return memory is { IsTaken: true } ? ReturnMemoryAfterAsync(ended) : ended;
    }

    private async ValueTask ReturnMemoryAfterAsync(ValueTask ended)
    {
        await ended;
        memory!.Return();
    }

    /// <summary>Completes a request whose handler has ended after a wait.</summary>
    internal async Task FinishAsync(RequestContext context, ValueTask work)
    {
        try
        {
            await work;
        }
        catch (InvariantViolationException e)
        {
            parts.Fatal(e);
            return;
        }
        // Clients retry after a lost connection, but not after UNKNOWN_SERVER_ERROR. Interrupted changes are handled by their owners.
        catch (Exception e) when (e is IOException or OperationCanceledException or OutOfMemoryException)
        {
            context.SendsNoAnswer = true;
            Fail(e);
        }
        catch (Exception e)
        {
            ((IResponseOwner)this).RequestFailed(context, e);
        }

        Throttle(context);
        // Before the completion, after which the context may serve another request.
        context.AllowNextRequest();
        responses.Complete(context);
    }

    private void Fail(Exception cause)
    {
        Report(cause);
        Close();
    }

    // Text in place of the handshake tells every implementation of TLS that this is the wrong port. Otherwise clients see a lost
    // connection, and try again.
    private async Task AnswerInPlainTextAsync()
    {
        using var deadline = new CancellationTokenSource(Limits.RefusedClientTime, parts.Scheduler.Time);
        using CancellationTokenRegistration closing = deadline.Token.UnsafeRegister(_ => Close(), null);
        try
        {
            await connection.SendAsync([new WireSegment(NoTls)], CancellationToken.None);
            // Closing the connection while the rest of the handshake arrives could discard the text.
            byte[] ignored = new byte[Limits.RefusedReadBytes];
            while (await connection.ReceiveAsync(ignored, CancellationToken.None) > 0) { }
        }
        catch (IOException)
        {
            // The client has left, or its time is up.
        }
    }

    private void Report(Exception cause)
    {
        if (cause is InvalidFrameException { IsTls: true })
            ReportMismatch(cause.Message);
        else if (cause is RefusedRequestException { NeedsLogin: true })
            ReportMismatch(
                $"the client has sent a request without a login; set security.protocol={Listener.SecurityProtocol} and sasl.mechanism on the client"
            );
        else if (Listener.Tls is { } tls && TlsHandshakes.ExplainAlert(cause, tls) is { } refusal)
            ReportMismatch(refusal);
        else if (cause is OutOfMemoryException)
            parts.Budget.ReportOutOfMemory("a request, whose connection is closed");
        else if (cause is not (IOException or OperationCanceledException))
            parts.Logger.ConnectionFailed(Remote, cause);
        else if (!IsClosed)
            parts.Logger.ConnectionEnded(Remote, cause.Message);
        if (RefusalEvents.OfFrame(cause, hasValidRequest, Listener.Kind) is { } reason)
            parts.Outcomes?.Refused(Listener.Name, Remote, reason);
    }
}
