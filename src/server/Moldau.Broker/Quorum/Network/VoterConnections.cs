using Microsoft.Extensions.Logging;
using Moldau.Broker.Peers;
using Moldau.Client;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Raft;
using Moldau.Runtime;
using Moldau.Storage;

namespace Moldau.Broker.Quorum.Network;

/// <summary>
/// Holds one connection to each other replica, which is opened by the first request and again after a failure. Thread-safe.
/// </summary>
internal sealed class VoterConnections(RaftNodeOptions options, ITransport transport, IScheduler scheduler, ILogger logger)
{
    private readonly Lock gate = new();
    private readonly Dictionary<int, PeerConnection> connections = [];

    // The replicas that were reported, with the refusal or an empty text if they could not be reached.
    private readonly Dictionary<VoterEndpoint, string> reported = [];
    private readonly string clientId = $"raft-client-{options.NodeId}";
    private bool isClosed;

    /// <summary>Gets why a replica that runs cannot be used; null if there is none.</summary>
    public string? Refusal
    {
        get
        {
            lock (gate)
                return reported
                    .Where(static each => each.Value.Length > 0)
                    .Select(static each => $"the voter at {each.Key.Host}:{each.Key.Port} cannot be used: {each.Value}")
                    .Min(StringComparer.Ordinal);
        }
    }

    /// <summary>
    /// Sends a request. Returns null if there is no response: the replica cannot be reached, does not respond in time, or cannot process
    /// the request.
    /// </summary>
    /// <param name="voter">The replica.</param>
    /// <param name="request">The request.</param>
    /// <param name="refused">Called before the end if the replica's host has refused the connection.</param>
    public async Task<RaftResponse?> SendAsync(VoterNode voter, RaftRequest request, Action? refused = null)
    {
        if (Choose(options, voter.Endpoints) is not { } endpoint || To(voter.Id) is not { } connection)
            return null;
        try
        {
            // The leader itself examines the address of a voter that is being added, and tells the operator what is wrong with it.
            int expected = request is RaftVersionsRequest ? PeerConnection.AnyNode : voter.Id;
            RaftResponse? response = await RaftExchange.RunAsync(
                await connection.ToAsync(endpoint.Host, endpoint.Port, expected),
                request,
                options.ClusterId,
                endpoint.Listener
            );
            if (MayBeFromOtherNode(voter, response))
                connection.Disconnect();
            Report(voter.Id, endpoint, failure: null);
            return response;
        }
        catch (Exception old) when (old is UnsupportedApiException or MessageVersionException)
        {
            return RaftExchange.Unsupported(request);
        }
        catch (Exception failure)
            when (failure
                    is KafkaException
                        or RequestRefusedException
                        or RecordFormatException
                        or WireFormatException
                        or OperationCanceledException
            )
        {
            if (ConnectionRefusal.IsCauseOf(failure))
                refused?.Invoke();
            return Failed(voter.Id, endpoint, request, failure);
        }
    }

    /// <summary>Closes all connections, and gives up those that are being opened.</summary>
    public async Task CloseAsync()
    {
        PeerConnection[] all;
        lock (gate)
        {
            isClosed = true;
            all = [.. connections.Values];
        }

        foreach (PeerConnection connection in all)
            await connection.CloseAsync();
    }

    // Kafka's controllers accept a connection that is meant for another node. The next connection resolves the name again.
    private static bool MayBeFromOtherNode(VoterNode voter, RaftResponse? response) =>
        response is { Error: ErrorCode.InvalidVoterKey }
        || (response is { Error: ErrorCode.NotLeaderOrFollower, LeaderId: >= 0 } && response.LeaderId == voter.Id);

    private RaftVoteResponse? Failed(int voter, VoterEndpoint endpoint, RaftRequest request, Exception failure)
    {
        ErrorCode? error = (failure as RequestRefusedException)?.Error;
        bool isOtherCluster = error == ErrorCode.InconsistentClusterId;
        // The voters of a new cluster refuse each other until they agree on its id.
        if (!(isOtherCluster || error == ErrorCode.BrokerNotAvailable) || options.Membership != ClusterMembership.Proposed)
            Report(voter, endpoint, failure);
        return isOtherCluster && request is RaftVoteRequest vote
            ? new RaftVoteResponse(ErrorCode.InconsistentClusterId, ElectionState.NoLeader, vote.Epoch, false)
            : null;
    }

    private PeerConnection? To(int voter)
    {
        lock (gate)
        {
            if (isClosed)
                return null;
            if (!connections.TryGetValue(voter, out PeerConnection? connection))
                connections[voter] = connection = new(transport, scheduler, clientId, options.RequestTimeoutMs, options.Security);
            return connection;
        }
    }

    // Reports each change once: the requests are repeated many times a second.
    private void Report(int voter, VoterEndpoint endpoint, Exception? failure)
    {
        string refusal = failure is null || IsAbsence(failure) ? "" : failure.Message;
        lock (gate)
        {
            if (isClosed || (failure is null ? !reported.Remove(endpoint) : reported.GetValueOrDefault(endpoint) == refusal))
                return;
            if (failure is not null)
                reported[endpoint] = refusal;
        }

        string name = voter < 0 ? "bootstrap server" : $"node {voter}";
        if (failure is null)
            logger.QuorumMemberReachable(name, endpoint.Host, endpoint.Port);
        else if (refusal.Length > 0)
            logger.QuorumMemberRefused(name, endpoint.Host, endpoint.Port, refusal);
        else
            logger.QuorumMemberUnreachable(name, endpoint.Host, endpoint.Port, failure.Message);
    }

    // Otherwise the replica has answered, and another address would not help: a certificate, login or permission is wrong.
    private static bool IsAbsence(Exception failure) => failure is OperationCanceledException or KafkaException { IsRetriable: true };

    // Voters are reached on the first controller listener of this node, as in Kafka. A node without a configured one takes the first of the
    // voter.
    internal static VoterEndpoint? Choose(RaftNodeOptions options, IReadOnlyList<VoterEndpoint> endpoints)
    {
        string? listener = options.ControllerListener ?? (options.Endpoints is [var first, ..] ? first.Listener : null);
        foreach (VoterEndpoint endpoint in endpoints)
            if (listener is null || string.Equals(endpoint.Listener, listener, StringComparison.OrdinalIgnoreCase))
                return endpoint;
        return null;
    }
}
