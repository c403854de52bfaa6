using Moldau.Broker.Backups.Points;
using Moldau.Broker.Requests;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Protocol.Transport;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>Answers a DescribeCluster request that has a <see cref="PointTag"/>: a step of a restore point (docs/adr/0037).</summary>
/// <remarks>Errors: CLUSTER_AUTHORIZATION_FAILED without ClusterAction on the cluster.</remarks>
internal sealed class RestorePointResponder(string clusterId, PointMember member, IScheduler scheduler)
{
    public async ValueTask AnswerAsync(RequestContext<DescribeClusterRequest, DescribeClusterResponse> context, PointOrder order)
    {
        DescribeClusterResponse response = context.Response;
        response.ClusterId = clusterId;
        if (!context.Access.AllowsOnCluster(AclOperation.ClusterAction))
        {
            response.ErrorCode = (short)ErrorCode.ClusterAuthorizationFailed;
            response.ErrorMessage = "The steps of a restore point need the permission ClusterAction on the cluster.";
            return;
        }

        // Away from the socket thread: cutting and encoding take time in proportion to the partitions.
        await scheduler.Start("step of a restore point", async () => PointTag.Answer(response, await member.ObeyAsync(order)));
    }
}
