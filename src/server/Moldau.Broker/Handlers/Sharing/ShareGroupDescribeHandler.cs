using Moldau.Broker.Coordination.Groups;
using Moldau.Broker.Publishing;
using Moldau.Broker.Requests;
using Moldau.Metadata.Features;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>ShareGroupDescribe (key 77, v1): returns the members and assignments of share groups (KIP-932).</summary>
/// <remarks>
/// Errors by group: UNSUPPORTED_VERSION (share groups are disabled), GROUP_ID_NOT_FOUND, NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS,
/// COORDINATOR_NOT_AVAILABLE, GROUP_AUTHORIZATION_FAILED, TOPIC_AUTHORIZATION_FAILED (a member has a topic that the client may not see).
/// </remarks>
internal sealed class ShareGroupDescribeHandler(GroupCoordinator coordinator, MetadataCache metadata)
    : ApiHandler<ShareGroupDescribeRequest, ShareGroupDescribeResponse>(ApiKey.ShareGroupDescribe, 1, 1)
{
    protected internal override async ValueTask HandleAsync(Context context)
    {
        bool isEnabled = metadata.Image.Features.Level(FeatureCatalog.ShareVersion) > 0;
        ILookup<ErrorCode, string> asked = context.Request.GroupIds.ToLookup(id =>
            isEnabled ? context.Check(ResourceType.Group, id) : ErrorCode.UnsupportedVersion
        );
        context.Response.Groups.AddRange(Refusals(asked, Refused));
        ShareGroupDescribeResponse.DescribedGroup[] groups = await coordinator.Shards.ExecuteForEachAsync(
            [.. asked[ErrorCode.None]],
            static ids => (shard, now, token) => shard.Share.Describe(now, ids, token),
            Refused
        );
        foreach (ShareGroupDescribeResponse.DescribedGroup group in groups)
        {
            if (context.Request.IncludeAuthorizedOperations && group.ErrorCode == (short)ErrorCode.None)
                group.AuthorizedOperations = AuthorizedOperations.Of(context.Access, ResourceType.Group, group.GroupId);
            context.Response.Groups.Add(IsVisible(context, group) ? group : Hidden(group.GroupId));
        }
    }

    private static bool IsVisible(RequestContext context, ShareGroupDescribeResponse.DescribedGroup group) =>
        group
            .Members.SelectMany(static member => member.Assignment.TopicPartitions)
            .Select(static topic => topic.TopicName)
            .Distinct(StringComparer.Ordinal)
            .All(name => context.Check(ResourceType.Topic, name) == ErrorCode.None);

    private static ShareGroupDescribeResponse.DescribedGroup Hidden(string groupId)
    {
        ShareGroupDescribeResponse.DescribedGroup group = Refused(groupId, ErrorCode.TopicAuthorizationFailed);
        group.ErrorMessage = "The members of the group have topics that the client is not authorized to describe.";
        return group;
    }

    private static ShareGroupDescribeResponse.DescribedGroup Refused(string groupId, ErrorCode error) =>
        new() { GroupId = groupId, ErrorCode = (short)error };
}
