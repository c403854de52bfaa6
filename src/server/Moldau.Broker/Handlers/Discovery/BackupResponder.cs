using Moldau.Broker.Backups.Points;
using Moldau.Broker.Recovery.Refills;
using Moldau.Metadata;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Broker.Handlers;

/// <summary>Answers the DescribeCluster requests that have a tagged field of the backup.</summary>
internal sealed class BackupResponder(
    string clusterId,
    PointMember member,
    RefillReporter refills,
    TopicChooser chooser,
    IScheduler scheduler
)
{
    /// <summary>Carries out the step of a restore point in a <see cref="PointTag"/> (docs/design/object-storage.md#points).</summary>
    public async Task StepAsync(DescribeClusterHandler.Context context, PointOrder order)
    {
        context.Response.ClusterId = clusterId;
        // Away from the socket thread: cutting and encoding take time in proportion to the partitions.
        await scheduler.Start("step of a restore point", async () => PointTag.Answer(context.Response, await member.ObeyAsync(order)));
    }

    /// <summary>Answers a <see cref="RefillTag"/> with a <see cref="RefillReport"/>.</summary>
    public async Task ReportRefillsAsync(DescribeClusterHandler.Context context, Uuid topicId)
    {
        context.Response.ClusterId = clusterId;
        await scheduler.RunBlockingOn(NodeReportResponder.ReportThreads, () => RefillTag.Answer(context.Response, refills.Report(topicId)));
    }

    /// <summary>Answers a <see cref="PlanTag"/> with the plan for the restore of a topic.</summary>
    /// <remarks>Errors: those with which CreateTopics would refuse the restore, apart from its shortfalls.</remarks>
    public async Task PlanAsync(DescribeClusterHandler.Context context, (string Name, string Wanted) question)
    {
        (string name, string wanted) = question;
        DescribeClusterResponse response = context.Response;
        response.ClusterId = clusterId;
        (TopicChoice? choice, ApiError error) = (null, RestoredTopicId.Authorize(context.Access, name, wanted));
        if (!error.IsFailure)
            (choice, error) = await chooser.ChooseAsync(name, wanted, context.Cancellation);
        (response.ErrorCode, response.ErrorMessage) = ((short)error.Code, error.Message);
        if (choice is not null)
            PlanTag.Answer(response, choice.Plan);
    }
}
