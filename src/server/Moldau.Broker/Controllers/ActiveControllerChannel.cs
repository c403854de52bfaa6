using System.Collections.Concurrent;
using Moldau.Broker.Peers;
using Moldau.Broker.Quorum;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Connections;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Security;

namespace Moldau.Broker.Controllers;

/// <summary>
/// Sends requests to the active controller, which may be this process or another node. Requests of the node itself are sent as they are,
/// requests of clients in an Envelope with their identity. If there is no controller, clients wait for the next one within their time
/// limit, as in Kafka; the node itself gets NOT_CONTROLLER at once and repeats its requests.
/// </summary>
/// <param name="raft">Knows the leader of the metadata quorum, which is the active controller.</param>
/// <param name="nodeId">This node's <c>node.id</c>.</param>
/// <param name="local">The controller of this process; null on a node that is only a broker.</param>
/// <param name="forNodes">The connection for heartbeats and other requests that only nodes send. They do not wait behind the requests of
/// clients, which may take as long as the client allows.</param>
/// <param name="forClients">The connection for the requests of clients.</param>
/// <param name="scheduler">Measures the time.</param>
/// <param name="requestTimeoutMs"><c>request.timeout.ms</c>: the time limit of requests that carry none.</param>
/// <param name="session">Tells whether this node was cut off.</param>
internal sealed class ActiveControllerChannel(
    RaftNode raft,
    int nodeId,
    IControllerChannel? local,
    PeerConnection forNodes,
    PeerConnection forClients,
    IScheduler scheduler,
    int requestTimeoutMs,
    BrokerSession session
) : IControllerChannel
{
    /// <summary>
    /// How long a node that was cut off waits before it passes on a client's request: the end of the connection follows the last request of
    /// a client that has given up.
    /// </summary>
    private static readonly TimeSpan OldRequestPause = TimeSpan.FromMilliseconds(250);

    /// <summary>Pause before a client's request is sent to the controller again, while the quorum elects one.</summary>
    private static readonly TimeSpan ControllerRetry = TimeSpan.FromMilliseconds(50);

    /// <summary>Interval at which a node that waits for a response of the controller checks whether it still is the controller.</summary>
    private static readonly TimeSpan ControllerCheck = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// The NOT_CONTROLLER errors after which a connection is opened again. A new controller returns a few; a controller of Apache Kafka
    /// that has got the address of another node returns them for good.
    /// </summary>
    private const int RefusalsPerConnection = 20;

    private readonly ConcurrentDictionary<PeerConnection, int> refusals = new();
    private readonly CancellationTokenSource closing = new();

    private bool LeadsHere => local is not null && raft.Status.LeaderId == nodeId;

    public Task<ControllerAnswer<TResponse>> SendAsync<TResponse>(
        IRequest<TResponse> request,
        short version,
        Access access,
        Func<bool>? hasCallerLeft = null
    )
        where TResponse : class, IResponse, new()
    {
        bool isOwn = ReferenceEquals(access, Access.Unrestricted);
        ControllerOperation<TResponse> operation = ControllerOperationTable.Find(request);
        int limitMs = isOwn ? 0 : operation.TimeoutMs(request) ?? requestTimeoutMs;
        PeerConnection connection = operation.IsForClients ? forClients : forNodes;
        return RepeatAsync(
            () =>
                LeadsHere
                    ? local!.SendAsync(request, version, access)
                    : TryAsync(connection, request, version, access, isOwn, hasCallerLeft),
            limitMs,
            hasCallerLeft
        );
    }

    /// <summary>
    /// Forwards a request of a client that the leader of the quorum answers. Returns LEADER_NOT_AVAILABLE as soon as this node leads: the
    /// caller answers the request itself.
    /// </summary>
    public Task<ControllerAnswer<TResponse>> ForwardAsync<TResponse>(
        IRequest<TResponse> request,
        short version,
        Access access,
        Func<bool>? hasCallerLeft
    )
        where TResponse : class, IResponse, new() =>
        RepeatAsync(
            () =>
                LeadsHere
                    ? Task.FromResult(new ControllerAnswer<TResponse>(ErrorCode.LeaderNotAvailable, null))
                    : TryAsync(forClients, request, version, access, isOwn: false, hasCallerLeft),
            requestTimeoutMs,
            hasCallerLeft
        );

    /// <summary>Returns when each node has last fetched the metadata log, by the clock of the leader; none unless the leader tells.</summary>
    public async Task<(int Node, long FetchedMs)[]> FindFetchesAsync()
    {
        if (LeadsHere)
            return [.. (await raft.DescribeAsync()).Replicas.Select(static each => (each.Key.Id, each.LastFetchMs))];
        var answer = await TryAsync(forNodes, QuorumAdmin.DescribeRequest(), version: 0, Access.Unrestricted, isOwn: true, null);
        return answer.Response?.Topics is [{ Partitions: [var quorum] }]
            ? [.. quorum.CurrentVoters.Concat(quorum.Observers).Select(static each => (each.ReplicaId, each.LastFetchTimestamp))]
            : [];
    }

    /// <summary>Closes the connections. Requests that wait for a controller get NOT_CONTROLLER.</summary>
    public async Task CloseAsync()
    {
        // Not CancelAsync, which continues on the thread pool instead of the scheduler.
        closing.Cancel();
        await forNodes.CloseAsync();
        await forClients.CloseAsync();
    }

    private async Task<ControllerAnswer<TResponse>> RepeatAsync<TResponse>(
        Func<Task<ControllerAnswer<TResponse>>> attempt,
        int limitMs,
        Func<bool>? hasCallerLeft
    )
        where TResponse : class, IResponse, new()
    {
        // The client may have repeated the request at another node, and have gone on: a topic would be created again that it has deleted
        // since.
        if (
            hasCallerLeft is not null
            && session.MayGetOldRequests
            && (!await scheduler.PauseAsync(OldRequestPause, closing.Token) || hasCallerLeft())
        )
            return NoController<TResponse>();
        long start = scheduler.Time.GetTimestamp();
        while (true)
        {
            ControllerAnswer<TResponse> answer = await attempt();
            bool isOver = scheduler.Time.GetElapsedTime(start) + ControllerRetry >= TimeSpan.FromMilliseconds(limitMs);
            if (
                answer.Error != ErrorCode.NotController
                || isOver
                || !await scheduler.PauseAsync(ControllerRetry, closing.Token)
                || hasCallerLeft?.Invoke() == true
            )
                return answer;
        }
    }

    private async Task<ControllerAnswer<TResponse>> TryAsync<TResponse>(
        PeerConnection connection,
        IRequest<TResponse> request,
        short version,
        Access access,
        bool isOwn,
        Func<bool>? hasCallerLeft
    )
        where TResponse : class, IResponse, new()
    {
        QuorumStatus quorum = raft.Status;
        if (quorum.LeaderEndpoint is not { } endpoint || quorum.LeaderId == nodeId)
            return NoController<TResponse>();
        try
        {
            Task<KafkaConnection> connecting = connection.ToAsync(endpoint.Host, endpoint.Port, quorum.LeaderId);
            // The request is encoded after this wait, and not at all if the wait is given up: its caller is answered then and may use the
            // message again.
            if (!await EndsUnderAsync(quorum, connecting, isOwn, hasCallerLeft))
                return GiveUp<TResponse>(connection, connecting);
            KafkaConnection open = await connecting;
            Task<ControllerAnswer<TResponse>> exchange = isOwn ? SendOwnAsync(open, request) : ForwardAsync(open, request, version, access);
            if (!await EndsUnderAsync(quorum, exchange, isOwn, hasCallerLeft))
                return GiveUp<TResponse>(connection, connecting);
            ControllerAnswer<TResponse> answer = await exchange;
            if (
                answer.Error == ErrorCode.NotController
                && refusals.AddOrUpdate(connection, 1, static (_, count) => count + 1) % RefusalsPerConnection == 0
            )
                connection.Disconnect();
            return answer;
        }
        catch (Exception lost) when (lost is KafkaException or OperationCanceledException)
        {
            return NoController<TResponse>();
        }
    }

    // A controller that is cut off does not answer, but the others elect a new one. Returns false when the request is to be given up. A
    // node that has not heard from the controller for a while may reach it again: the request of a client that still waits is not repeated
    // then, because it may have been executed.
    private async Task<bool> EndsUnderAsync(QuorumStatus quorum, Task work, bool isOwn, Func<bool>? hasCallerLeft)
    {
        while (!await work.EndsWithinAsync(ControllerCheck, scheduler))
        {
            QuorumStatus now = raft.Status;
            bool isSame = now.Epoch == quorum.Epoch && now.LeaderId == quorum.LeaderId;
            bool isUnknown = now.Epoch == quorum.Epoch && now.LeaderId < 0;
            if (isSame || (isUnknown && !isOwn && hasCallerLeft?.Invoke() != true))
                continue;
            return false;
        }

        return true;
    }

    private static ControllerAnswer<TResponse> GiveUp<TResponse>(PeerConnection connection, Task<KafkaConnection> connecting)
        where TResponse : class, IResponse, new()
    {
        connection.GiveUp(connecting);
        return NoController<TResponse>();
    }

    private static async Task<ControllerAnswer<TResponse>> SendOwnAsync<TResponse>(KafkaConnection connection, IRequest<TResponse> request)
        where TResponse : class, IResponse, new()
    {
        TResponse response = await connection.SendAsync(request);
        return response.ErrorCode == (short)ErrorCode.NotController ? NoController<TResponse>() : new(ErrorCode.None, response);
    }

    // The controller refuses an envelope if its version is too old for the request, or this node has no permission to forward.
    private static async Task<ControllerAnswer<TResponse>> ForwardAsync<TResponse>(
        KafkaConnection connection,
        IRequest<TResponse> request,
        short version,
        Access access
    )
        where TResponse : class, IResponse, new()
    {
        EnvelopeResponse envelope = await connection.SendAsync(EnvelopeCodec.Pack(request, version, access));
        var error = (ErrorCode)envelope.ErrorCode;
        return new ControllerAnswer<TResponse>(error, error == ErrorCode.None ? EnvelopeCodec.Unpack(envelope, request, version) : null);
    }

    private static ControllerAnswer<TResponse> NoController<TResponse>()
        where TResponse : class, IResponse, new() => new(ErrorCode.NotController, null);
}
