using Moldau.Broker.Backups.Points;
using Moldau.Broker.Recovery.Refills;
using Moldau.Broker.Requests;
using Moldau.Insight;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;
using static Moldau.Security.AclOperation;
using Context = Moldau.Broker.Handlers.DescribeClusterHandler.Context;

namespace Moldau.Broker.Handlers;

/// <summary>Lists Moldau's own requests, which travel in tagged fields of DescribeCluster because Apache Kafka ignores those.</summary>
/// <remarks>
/// The first row whose codec finds its question answers. A request that no row takes is an ordinary DescribeCluster, as it is for Apache
/// Kafka. Errors: CLUSTER_AUTHORIZATION_FAILED, and those of the responders.
/// </remarks>
internal sealed class PrivateRpcTable
{
    private readonly List<Rpc> rows = [];

    /// <param name="reports">Answers with the report of this node.</param>
    /// <param name="backup">Answers for the backup; null on a node without one.</param>
    /// <param name="services">The built-in services.</param>
    public PrivateRpcTable(NodeReportResponder reports, BackupResponder? backup, ServiceDesk services)
    {
        Add("Starting a scrub and accepting a gap", [Describe, Alter], QuestionBesideOrder, reports.ObeyAsync);
        if (reports.SurveyUsage is not null)
            rows.Add(new Rpc("The usage of topics", [], request => InsightTag.AsksForUsage(request) ? reports.ReportUsageAsync : null));
        Add("Events, clients and traffic", [Describe], InsightTag.QuestionOf, reports.ReportAsync);
        if (backup is not null)
        {
            Add("The steps of a restore point", [ClusterAction], PointTag.OrderOf, backup.StepAsync);
            Add("The states of refills", [Describe], static request => request.Refill, backup.ReportRefillsAsync);
            Add("The plans of restores", [], PlanTag.QuestionOf, backup.PlanAsync);
        }

        Add("Built-in services", [], services.CallOf, ServiceDesk.AnswerAsync);
    }

    /// <summary>Begins to answer a request. Returns null if it is an ordinary DescribeCluster.</summary>
    public Task? TryAnswer(Context context)
    {
        foreach (Rpc rpc in rows)
        {
            if (rpc.Decode(context.Request) is not { } answer)
                continue;
            if (Array.FindAll(rpc.Permissions, each => !context.Access.AllowsOnCluster(each)) is not [.., var needed])
                return answer(context);
            context.Response.ErrorCode = (short)ErrorCode.ClusterAuthorizationFailed;
            context.Response.ErrorMessage = $"{rpc.Name} need the permission {needed} on the cluster.";
            return Task.CompletedTask;
        }

        return null;
    }

    private static InsightParts? QuestionBesideOrder(DescribeClusterRequest request) =>
        InsightTag.HasOrder(request) ? InsightTag.QuestionOf(request) : null;

    private void Add<T>(string name, AclOperation[] permissions, Func<DescribeClusterRequest, T?> codec, Func<Context, T, Task> responder)
        where T : struct =>
        rows.Add(new Rpc(name, permissions, request => codec(request) is { } question ? context => responder(context, question) : null));

    /// <param name="Name">What a refusal calls the requests.</param>
    /// <param name="Permissions">What the caller needs on the cluster; none if the responder checks what its question needs.</param>
    /// <param name="Decode">Returns the responder with the question of a request; null if the request has none.</param>
    private sealed record Rpc(string Name, AclOperation[] Permissions, Func<DescribeClusterRequest, Func<Context, Task>?> Decode);
}
