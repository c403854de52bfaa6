using Moldau.Broker.Coordination.Groups;
using Moldau.Broker.Requests;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;
using DescribedGroup = Moldau.Protocol.Messages.ConsumerGroupDescribeResponse.DescribedGroup;

namespace Moldau.Broker.Handlers;

/// <summary>ConsumerGroupDescribe (key 69, v0-1): returns the state, members and assignments of consumer groups (KIP-848).</summary>
/// <remarks>
/// v1 the protocol of each member (KIP-1099). Errors by group: GROUP_ID_NOT_FOUND, INVALID_GROUP_ID, UNSUPPORTED_VERSION if the cluster does
/// not have the protocol, NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, GROUP_AUTHORIZATION_FAILED, and
/// TOPIC_AUTHORIZATION_FAILED if the client may not see a topic of the group.
/// </remarks>
internal sealed class ConsumerGroupDescribeHandler(GroupCoordinator coordinator, ServedProtocols protocols)
    : ApiHandler<ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse>(ApiKey.ConsumerGroupDescribe, 0, 1)
{
    protected internal override async ValueTask HandleAsync(Context context)
    {
        ILookup<ErrorCode, string> asked = context.Request.GroupIds.ToLookup(id => Check(context, id));
        context.Response.Groups.AddRange(Refusals(asked, Refused));
        DescribedGroup[] groups = await coordinator.Shards.ExecuteForEachAsync(
            [.. asked[ErrorCode.None]],
            ids => (shard, now, token) => shard.Consumer.ConsumerGroupDescribe(now, ids, token),
            Refused
        );
        foreach (DescribedGroup group in groups)
        {
            bool isVisible = TopicsOf(group).All(topic => context.Check(ResourceType.Topic, topic) == ErrorCode.None);
            if (isVisible && context.Request.IncludeAuthorizedOperations && group.ErrorCode == (short)ErrorCode.None)
                group.AuthorizedOperations = AuthorizedOperations.Of(context.Access, ResourceType.Group, group.GroupId);
            context.Response.Groups.Add(isVisible ? group : Refused(group.GroupId, ErrorCode.TopicAuthorizationFailed));
        }
    }

    private ErrorCode Check(RequestContext context, string groupId) =>
        protocols.ConsumerRefusal == ErrorCode.None ? context.CheckGroup(groupId) : ErrorCode.UnsupportedVersion;

    private static IEnumerable<string> TopicsOf(DescribedGroup group) =>
        group
            .Members.SelectMany(static member => member.Assignment.TopicPartitions.Concat(member.TargetAssignment.TopicPartitions))
            .Select(static topic => topic.TopicName)
            .Distinct(StringComparer.Ordinal);

    private static DescribedGroup Refused(string groupId, ErrorCode error) => new() { GroupId = groupId, ErrorCode = (short)error };
}
