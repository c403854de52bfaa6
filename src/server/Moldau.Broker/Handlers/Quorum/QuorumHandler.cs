using Moldau.Broker.Quorum;
using Moldau.Broker.Requests;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Raft;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>
/// Handles an API that the replicas of the metadata log call on each other: passes the request to this node's replica and returns its
/// response.
/// </summary>
/// <remarks>
/// Errors of the request as a whole: CLUSTER_AUTHORIZATION_FAILED, INCONSISTENT_CLUSTER_ID, INVALID_REQUEST (not for the metadata log),
/// BROKER_NOT_AVAILABLE (the replica is stopping or overloaded; the caller retries).
/// </remarks>
/// <param name="raft">The replica.</param>
/// <param name="minVersion">The lowest supported version.</param>
/// <param name="maxVersion">The highest supported version.</param>
/// <param name="clusterIdOf">Returns the cluster id in a request.</param>
/// <param name="read">Returns the content of a request; null if it is not for the metadata log alone.</param>
/// <param name="write">Fills the response. The last arguments are the version and the name of the listener.</param>
internal sealed class QuorumHandler<TRequest, TResponse, TAnswer>(
    RaftNode raft,
    short minVersion,
    short maxVersion,
    Func<TRequest, string?> clusterIdOf,
    Func<TRequest, RaftRequest?> read,
    Action<TAnswer, TResponse, short, string> write
) : ApiHandler<TRequest, TResponse>(new TRequest().Key, minVersion, maxVersion, ListenerKind.Controller)
    where TRequest : class, IRequest<TResponse>, new()
    where TResponse : class, IResponse, new()
    where TAnswer : RaftResponse
{
    protected internal override async ValueTask HandleAsync(Context context)
    {
        // For Fetch, which clients send too. The other requests have been checked.
        ErrorCode refusal = Key == ApiKey.Fetch ? context.Check(ResourceType.Cluster, Access.ClusterName) : ErrorCode.None;
        if (refusal == ErrorCode.None)
            refusal = CheckCluster(context.Request);
        if (refusal != ErrorCode.None || read(context.Request) is not { } request)
        {
            context.Response.ErrorCode = (short)(refusal == ErrorCode.None ? ErrorCode.InvalidRequest : refusal);
            return;
        }

        Task<RaftResponse?> answering = raft.ReceiveAsync(request);
        // A fetch can wait for records, and the same voter may ask for a vote in the meantime.
        context.AllowNextRequest();
        if (await answering is { } answer)
            write((TAnswer)answer, context.Response, context.Version, context.Connection.Listener.Name);
        else
            context.Response.ErrorCode = (short)ErrorCode.BrokerNotAvailable;
    }

    internal override void Refuse(RequestContext context, ErrorCode error)
    {
        // The error of an authorizer that has not read its entries. Brokers fetch too, and may have their permission from one of these.
        if (error == ErrorCode.UnknownServerError && Key is ApiKey.Vote or ApiKey.BeginQuorumEpoch)
            raft.RefusedVoters.Report(context.Access);
        base.Refuse(context, error);
    }

    // Controllers of Apache Kafka do not say to which cluster they belong before they have a leader, except in their requests.
    private ErrorCode CheckCluster(TRequest request)
    {
        if (clusterIdOf(request) is not { } given || raft.ClusterId is not { } expected || given == expected)
            return ErrorCode.None;
        if (!raft.ProposesCluster)
            return ErrorCode.InconsistentClusterId;
        if (read(request) is RaftVoteRequest vote)
            raft.ClusterNamed(vote.Candidate.Id, given);
        return ErrorCode.BrokerNotAvailable;
    }
}
