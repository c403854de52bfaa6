using Moldau.Broker.Controllers;
using Moldau.Broker.Requests;
using Moldau.Insight;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Protocol.Transport;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>Answers a DescribeCluster request that has an <see cref="InsightTag"/> with the report of this node (docs/adr/0020).</summary>
/// <remarks>
/// An <see cref="IntegrityOrder"/> in the request is carried out first. Errors: CLUSTER_AUTHORIZATION_FAILED without Describe on the
/// cluster, or without Alter for an order; INVALID_REQUEST if the order is malformed or unknown; BROKER_NOT_AVAILABLE if the node stops.
/// </remarks>
/// <param name="clusterId">The cluster id.</param>
/// <param name="report">Creates the report of this node.</param>
/// <param name="survey">Creates the part of it that depends on the topics that the reader may describe.</param>
/// <param name="orders">Carries out orders.</param>
/// <param name="scheduler">Creates reports away from the socket threads.</param>
internal sealed class NodeReportResponder(
    string clusterId,
    Func<InsightParts, NodeReport> report,
    Func<Access, SurveyReport> survey,
    IIntegrityOrders orders,
    IScheduler scheduler
)
{
    /// <summary>The threads that create reports (<see cref="IScheduler.RunBlockingOn"/>), so that logins do not wait for them.</summary>
    public const string ReportThreads = "reports";

    /// <summary>Gets what asks the other brokers; null on a node that is no broker.</summary>
    public PeerWatch? Peers { get; init; }

    public async ValueTask AnswerAsync(RequestContext<DescribeClusterRequest, DescribeClusterResponse> context, InsightParts parts)
    {
        DescribeClusterResponse response = context.Response;
        (ErrorCode error, string? message) =
            !context.Access.AllowsOnCluster(AclOperation.Describe)
                ? (ErrorCode.ClusterAuthorizationFailed, "Events, clients and traffic need the permission Describe on the cluster.")
            : InsightTag.HasOrder(context.Request) ? await ObeyAsync(context)
            : (ErrorCode.None, null);
        if (error != ErrorCode.None)
        {
            (response.ErrorCode, response.ErrorMessage) = ((short)error, message);
            return;
        }

        response.ClusterId = clusterId;
        Access reader = context.Access;
        IReadOnlyList<UnreachedBroker>? unreached =
            parts.HasFlag(InsightParts.Peers) && Peers is not null ? await Peers.FindUnreachedAsync() : null;
        await scheduler.RunBlockingOn(ReportThreads, () =>
        {
            SurveyReport? surveyed = parts.HasFlag(InsightParts.Survey) ? survey(reader) : null;
            InsightTag.Answer(response, new ReportAccess(reader).Filter(report(parts) with { Unreached = unreached, Survey = surveyed }));
        });
    }

    private async Task<(ErrorCode, string?)> ObeyAsync(RequestContext<DescribeClusterRequest, DescribeClusterResponse> context)
    {
        if (!context.Access.AllowsOnCluster(AclOperation.Alter))
            return (ErrorCode.ClusterAuthorizationFailed, "Starting a scrub and accepting a gap need the permission Alter on the cluster.");
        try
        {
            IntegrityOrder? order = InsightTag.OrderOf(context.Request);
            if (order is { Scrub: { BytesPerSecond: null or >= 0 } scrub, Gap: null })
                orders.StartScrub(scrub, context.Access, context.ClientId);
            else if (order is { Gap: { Topic.Length: > 0, Partition: >= 0, From: >= 0 } gap, Scrub: null } && gap.From < gap.To)
                await orders.AcceptAsync(gap, context.Access, context.ClientId);
            else
                return (ErrorCode.InvalidRequest, "The order is malformed, or unknown to this release.");
            return (ErrorCode.None, null);
        }
        catch (OperationCanceledException)
        {
            return (ErrorCode.BrokerNotAvailable, "The node is stopping.");
        }
    }
}
