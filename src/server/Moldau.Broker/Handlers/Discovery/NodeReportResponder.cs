using Moldau.Broker.Controllers;
using Moldau.Broker.Requests;
using Moldau.Insight;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>
/// Answers a DescribeCluster request that has an <see cref="InsightTag"/> with the report of this node (docs/design/services.md#reports).
/// </summary>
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

    /// <summary>Gets what finds the stray folders. It reads from disks, which the threads of reports must not wait for.</summary>
    public required Func<Task<IReadOnlyList<StrayLogs>>> FindStrays { get; init; }

    /// <summary>Gets what finds the critical problems. It waits for the coordinators.</summary>
    public required Func<Task<IReadOnlyList<KnownProblem>>> FindProblems { get; init; }

    /// <summary>Gets what creates the report of usage for a reader; null on a node that is no broker.</summary>
    public Func<Access, NodeReport>? SurveyUsage { get; init; }

    /// <summary>Carries out the <see cref="IntegrityOrder"/> in a request, and then reports.</summary>
    /// <remarks>Errors: INVALID_REQUEST if the order is malformed or unknown; BROKER_NOT_AVAILABLE if the node stops.</remarks>
    public async Task ObeyAsync(RequestContext<DescribeClusterRequest, DescribeClusterResponse> context, InsightParts parts)
    {
        (ErrorCode error, string? message) = await CarryOutAsync(context);
        (context.Response.ErrorCode, context.Response.ErrorMessage) = ((short)error, message);
        if (error == ErrorCode.None)
            await ReportAsync(context, parts);
    }

    /// <summary>Answers with the parts of the report that the caller may see.</summary>
    public async Task ReportAsync(RequestContext<DescribeClusterRequest, DescribeClusterResponse> context, InsightParts parts)
    {
        DescribeClusterResponse response = context.Response;
        response.ClusterId = clusterId;
        Access reader = context.Access;
        IReadOnlyList<UnreachedBroker>? unreached =
            parts.HasFlag(InsightParts.Peers) && Peers is not null ? await Peers.FindUnreachedAsync() : null;
        IReadOnlyList<StrayLogs> strays = parts.HasFlag(InsightParts.Outlook) ? await FindStrays() : [];
        IReadOnlyList<KnownProblem>? problems = parts.HasFlag(InsightParts.Problems) ? await FindProblems() : null;
        await scheduler.RunBlockingOn(ReportThreads, () =>
        {
            SurveyReport? surveyed = parts.HasFlag(InsightParts.Survey) ? survey(reader) : null;
            NodeReport whole = report(parts) with { Unreached = unreached, Survey = surveyed, Problems = problems };
            whole.Outlook?.Strays = strays;
            InsightTag.Answer(response, new ReportAccess(reader).Filter(whole));
        });
    }

    /// <summary>Answers with the usage of the topics that the caller may describe.</summary>
    public Task ReportUsageAsync(RequestContext<DescribeClusterRequest, DescribeClusterResponse> context)
    {
        DescribeClusterResponse response = context.Response;
        response.ClusterId = clusterId;
        Access reader = context.Access;
        return scheduler.RunBlockingOn(ReportThreads, () => InsightTag.Answer(response, SurveyUsage!(reader)));
    }

    private async Task<(ErrorCode, string?)> CarryOutAsync(RequestContext<DescribeClusterRequest, DescribeClusterResponse> context)
    {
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
