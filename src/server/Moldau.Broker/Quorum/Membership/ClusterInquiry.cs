using Moldau.Broker.Peers;
using Moldau.Broker.Quorum.Messages;
using Moldau.Client;
using Moldau.Client.Connections;
using Moldau.Client.Security;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Raft;
using Moldau.Runtime;
using Moldau.Storage;

namespace Moldau.Broker.Quorum.Membership;

/// <summary>
/// Asks the other voters to which cluster they belong and which controllers they know, with requests that controllers of Apache Kafka and
/// of earlier releases answer too. Used by one caller at a time.
/// </summary>
/// <param name="local">This node.</param>
/// <param name="others">The other voters.</param>
/// <param name="timeoutMs">How long to wait for a connection and for a response.</param>
/// <param name="security">Returns how this node connects to the voters.</param>
/// <param name="transport">The network.</param>
/// <param name="scheduler">Runs the loops of the connections.</param>
internal sealed class ClusterInquiry(
    ReplicaKey local,
    IReadOnlyList<VoterNode> others,
    int timeoutMs,
    Func<ClientSecurity> security,
    ITransport transport,
    IScheduler scheduler
)
{
    private const sbyte Controllers = 2;
    private const short FirstVersionForControllers = 1,
        FirstVersionWithPreVote = 2;

    private const int SkippedAfterError = 20;

    private readonly Dictionary<int, int> pauses = [];
    private readonly Dictionary<int, PeerConnection> connections = others.ToDictionary(
        static voter => voter.Id,
        _ => new PeerConnection(transport, scheduler, $"cluster-inquiry-{local.Id}", timeoutMs, security)
    );

    /// <summary>Returns the answers of the voters that can be reached and belong to a cluster.</summary>
    public async Task<IReadOnlyList<ClusterAnswer>> AskAsync() =>
        [.. (await TaskResults.InOrderAsync(others.Select(voter => TryAsync(voter, DescribeAsync)))).OfType<ClusterAnswer>()];

    /// <summary>
    /// Returns the cluster that a new node has to join according to the answers: one that exists, or else the one that voters have
    /// proposed.
    /// Every node chooses in the same way, so that all of them arrive at the same id. Returns null without an answer,
    /// and if a voter has failed to say whether its cluster has metadata.
    /// </summary>
    /// <param name="answers">The answers of the other voters.</param>
    /// <param name="own">The id that this node proposes; null for none.</param>
    /// <param name="hasLog">Whether this node has been elected with that id. It then gives way only to committed metadata.</param>
    public async Task<FoundCluster?> ChooseAsync(IReadOnlyList<ClusterAnswer> answers, string? own = null, bool hasLog = false)
    {
        ClusterAnswer[] existing = [.. answers.Where(answer => !answer.IsProposal && (!hasLog || answer.Controllers.Count > 0))];
        if (existing.Length > 0)
        {
            IGrouping<string, ClusterAnswer> cluster = existing
                .GroupBy(static answer => answer.ClusterId)
                .OrderByDescending(static members => members.Any(static answer => answer.LeaderId >= 0))
                .ThenByDescending(static members => members.Count())
                .ThenBy(static members => members.Key, StringComparer.Ordinal)
                .First();
            foreach (ClusterAnswer answer in cluster)
            {
                bool? hasRecords = answer.Controllers.Count > 0 ? true : await HasLogAsync(answer);
                if (hasRecords is not false)
                    return hasRecords is null ? null : new FoundCluster(cluster.Key, ClusterMembership.Joining);
            }

            return new FoundCluster(cluster.Key, ClusterMembership.Proposed);
        }

        if (hasLog)
            return null;
        string? chosen = answers
            .Where(static answer => answer.LeaderId >= 0)
            .Select(static answer => answer.ClusterId)
            .Min(StringComparer.Ordinal)
            ?? answers.Select(static answer => (string?)answer.ClusterId).Append(own).Min(StringComparer.Ordinal);
        return chosen is null ? null : new FoundCluster(chosen, ClusterMembership.Proposed);
    }

    /// <summary>
    /// Returns whether a voter cannot answer, because it is a controller of Apache Kafka without a leader. Its requests name its cluster.
    /// </summary>
    public bool IsMute(int voterId) => pauses.ContainsKey(voterId);

    /// <summary>Closes the connections. Requests in progress fail.</summary>
    public async Task CloseAsync()
    {
        foreach (PeerConnection connection in connections.Values)
            await connection.CloseAsync();
    }

    private async Task<ClusterAnswer?> DescribeAsync(VoterNode voter, KafkaConnection connection)
    {
        if (pauses.TryGetValue(voter.Id, out int left) && left > 0)
        {
            pauses[voter.Id] = left - 1;
            return null;
        }

        short version = connection.VersionOf(ApiKey.DescribeCluster);
        if (version < FirstVersionForControllers)
            return null;
        DescribeClusterResponse response = await connection.SendAsync(
            new DescribeClusterRequest { EndpointType = Controllers },
            version: version
        );
        // A controller of Apache Kafka has no answer before it has a leader, and logs every such request as an error.
        if (response.ErrorCode == (short)ErrorCode.UnsupportedVersion)
            pauses[voter.Id] = SkippedAfterError;
        bool isProposal = response.ErrorCode == (short)ErrorCode.BrokerNotAvailable;
        return (response.ErrorCode != 0 && !isProposal) || response.ClusterId.Length == 0
            ? null
            : new ClusterAnswer(
                voter.Id,
                response.ClusterId,
                response.ControllerId,
                response.Brokers.Select(static controller => controller.BrokerId).ToHashSet()
            )
            {
                IsProposal = isProposal,
            };
    }

    // A voter grants a pre-vote for an empty log only if its own is empty too and it follows no leader. The request changes nothing there.
    private async Task<bool?> HasLogAsync(ClusterAnswer answer)
    {
        VoterNode voter = others.First(other => other.Id == answer.VoterId);
        RaftVoteResponse? vote = await AskForVoteAsync(voter, answer.ClusterId, epoch: 0);
        if (vote is { Error: ErrorCode.FencedLeaderEpoch })
            vote = await AskForVoteAsync(voter, answer.ClusterId, vote.Epoch);
        // After an error the voter has not looked at its log, for example because its epoch has changed once more.
        return vote is { Error: ErrorCode.None } ? !vote.Granted : null;
    }

    private Task<RaftVoteResponse?> AskForVoteAsync(VoterNode voter, string clusterId, int epoch) =>
        TryAsync(voter, async (_, connection) =>
        {
            if (connection.VersionOf(ApiKey.Vote) < FirstVersionWithPreVote)
                return new RaftVoteResponse(ErrorCode.None, ElectionState.NoLeader, epoch, Granted: false);
            var request = new RaftVoteRequest(voter.Key, local, epoch, default, PreVote: true);
            return VoteMessages.Read(await connection.SendAsync(VoteMessages.Write(request, clusterId)), voter.Endpoints[0].Listener);
        });

    private async Task<T?> TryAsync<T>(VoterNode voter, Func<VoterNode, KafkaConnection, Task<T?>> ask)
        where T : class
    {
        try
        {
            VoterEndpoint endpoint = voter.Endpoints[0];
            return await ask(voter, await connections[voter.Id].ToAsync(endpoint.Host, endpoint.Port, voter.Id));
        }
        catch (Exception silent)
            when (silent
                    is KafkaException
                        or UnsupportedApiException
                        or MessageVersionException
                        or WireFormatException
                        or OperationCanceledException
            )
        {
            return null;
        }
    }
}
