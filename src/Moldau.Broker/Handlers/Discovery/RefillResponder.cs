using Moldau.Broker.Recovery.Refills;
using Moldau.Broker.Requests;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Protocol.Transport;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>Answers a DescribeCluster request that has a <see cref="RefillTag"/> with a <see cref="RefillReport"/>.</summary>
/// <remarks>Errors: CLUSTER_AUTHORIZATION_FAILED without Describe on the cluster.</remarks>
internal sealed class RefillResponder(string clusterId, RefillReporter refills, IScheduler scheduler)
{
    public async ValueTask AnswerAsync(RequestContext<DescribeClusterRequest, DescribeClusterResponse> context, Uuid topicId)
    {
        DescribeClusterResponse response = context.Response;
        if (!context.Access.AllowsOnCluster(AclOperation.Describe))
        {
            response.ErrorCode = (short)ErrorCode.ClusterAuthorizationFailed;
            response.ErrorMessage = "The state of refills needs the permission Describe on the cluster.";
            return;
        }

        response.ClusterId = clusterId;
        await scheduler.RunBlockingOn(NodeReportResponder.ReportThreads, () => RefillTag.Answer(response, refills.Report(topicId)));
    }
}
