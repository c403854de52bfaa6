using Moldau.Broker.Coordination.Groups;
using Moldau.Broker.Requests;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;
using DescribedGroup = Moldau.Protocol.Messages.StreamsGroupDescribeResponse.DescribedGroup;

namespace Moldau.Broker.Handlers;

/// <summary>StreamsGroupDescribe (key 89, v0-1): returns the state, topology, members and tasks of streams groups (KIP-1071).</summary>
/// <remarks>
/// v1 the assignor, and descriptions of topologies (KIP-1331), which only a Java plugin of the broker could store. Errors by group:
/// GROUP_ID_NOT_FOUND, INVALID_GROUP_ID, UNSUPPORTED_VERSION if the cluster does not have the protocol, NOT_COORDINATOR,
/// COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, GROUP_AUTHORIZATION_FAILED, and TOPIC_AUTHORIZATION_FAILED if the client may not see a
/// topic of the group.
/// </remarks>
internal sealed class StreamsGroupDescribeHandler(GroupCoordinator coordinator, ServedProtocols protocols)
    : ApiHandler<StreamsGroupDescribeRequest, StreamsGroupDescribeResponse>(ApiKey.StreamsGroupDescribe, 0, 1)
{
    /// <summary>The <c>TopologyDescriptionStatus</c> of a group whose description is not stored.</summary>
    private const sbyte NotStored = 1;

    protected internal override async ValueTask HandleAsync(Context context)
    {
        ILookup<ErrorCode, string> asked = context.Request.GroupIds.ToLookup(id => Check(context, id));
        context.Response.Groups.AddRange(Refusals(asked, Refused));
        DescribedGroup[] groups = await coordinator.Shards.ExecuteForEachAsync(
            [.. asked[ErrorCode.None]],
            ids => (shard, now, token) => shard.Streams.StreamsGroupDescribe(now, ids, token),
            Refused
        );
        foreach (DescribedGroup group in groups)
            context.Response.Groups.Add(Complete(context, group));
    }

    private static DescribedGroup Complete(Context context, DescribedGroup group)
    {
        if (group.ErrorCode != (short)ErrorCode.None)
            return group;
        if (TopicsOf(group).Any(topic => context.Check(ResourceType.Topic, topic) != ErrorCode.None))
        {
            DescribedGroup refused = Refused(group.GroupId, ErrorCode.TopicAuthorizationFailed);
            refused.ErrorMessage = "The described group uses topics that the client is not authorized to describe.";
            return refused;
        }

        if (context.Request.IncludeAuthorizedOperations)
            group.AuthorizedOperations = AuthorizedOperations.Of(context.Access, ResourceType.Group, group.GroupId);
        if (context.Request.IncludeTopologyDescription)
            group.TopologyDescriptionStatus = NotStored;
        return group;
    }

    private ErrorCode Check(RequestContext context, string groupId) =>
        protocols.StreamsRefusal == ErrorCode.None ? context.CheckGroup(groupId) : ErrorCode.UnsupportedVersion;

    private static IEnumerable<string> TopicsOf(DescribedGroup group) =>
        (group.Topology?.Subtopologies ?? [])
            .SelectMany(static part =>
                part.SourceTopics.Concat(part.RepartitionSinkTopics)
                    .Concat(part.RepartitionSourceTopics.Select(static topic => topic.Name))
                    .Concat(part.StateChangelogTopics.Select(static topic => topic.Name))
            )
            .Distinct(StringComparer.Ordinal);

    private static DescribedGroup Refused(string groupId, ErrorCode error) => new() { GroupId = groupId, ErrorCode = (short)error };
}
