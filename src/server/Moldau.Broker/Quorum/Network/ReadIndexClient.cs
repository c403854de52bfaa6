using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Protocol;
using Moldau.Raft;
using Moldau.Runtime;

namespace Moldau.Broker.Quorum.Network;

/// <summary>Asks the leader of the KRaft quorum for the read index. Thread-safe.</summary>
internal sealed class ReadIndexClient(RaftNode raft, RaftNodeOptions options, ITransport transport, IScheduler scheduler)
{
    // Not those of the replica, on which a response would wait behind that of a fetch. The replica reports unreachable voters.
    private readonly VoterConnections voters = new(options, transport, scheduler, NullLogger.Instance);

    /// <summary>Returns an offset below which is everything that was committed before this call; null if no leader has answered.</summary>
    public async Task<long?> AskAsync()
    {
        QuorumStatus status = raft.Status;
        var request = RaftFetchRequest.ForReadIndex(status.Epoch);
        RaftResponse? response = null;
        if (status.LeaderId == options.NodeId)
            response = await raft.ReceiveAsync(request);
        else if (status.LeaderEndpoint is { } endpoint)
            response = await voters.SendAsync(new VoterNode(new ReplicaKey(status.LeaderId, Uuid.Zero), [endpoint], 0, 0), request);
        return response is RaftFetchResponse { Error: ErrorCode.None, HighWatermark: >= 0 and var offset } ? offset : null;
    }

    /// <summary>Closes the connections.</summary>
    public Task CloseAsync() => voters.CloseAsync();
}
