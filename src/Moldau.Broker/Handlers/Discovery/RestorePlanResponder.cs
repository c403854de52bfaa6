using Moldau.Broker.Recovery.Refills;
using Moldau.Broker.Requests;
using Moldau.Metadata;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Handlers;

/// <summary>Answers a DescribeCluster request that has a <see cref="PlanTag"/> with the plan for the restore of a topic.</summary>
/// <remarks>Errors: those with which CreateTopics would refuse the restore, apart from its shortfalls.</remarks>
internal sealed class RestorePlanResponder(string clusterId, TopicChooser chooser)
{
    public async ValueTask AnswerAsync(RequestContext<DescribeClusterRequest, DescribeClusterResponse> context, string name, string wanted)
    {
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
