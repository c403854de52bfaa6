using Moldau.Broker.Controllers;
using Moldau.Broker.Coordination.Groups;
using Moldau.Broker.Partitions;
using Moldau.Broker.Requests;
using Moldau.Metadata;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;
using GroupRequest = Moldau.Protocol.Messages.OffsetFetchRequest.OffsetFetchRequestGroup;
using GroupResponse = Moldau.Protocol.Messages.OffsetFetchResponse.OffsetFetchResponseGroup;

namespace Moldau.Broker.Handlers;

/// <summary>
/// OffsetFetch (key 9, v1-10): returns the committed offsets of groups. An offset that does not exist is -1, without an error.
/// </summary>
/// <remarks>
/// v2 all topics (null) and an error of the group; v5 leader epochs; v7 stable offsets only (KIP-447); v8 several groups (KIP-709); v9
/// member epochs; v10 topics by id.
/// Errors: per partition UNSTABLE_OFFSET_COMMIT, UNKNOWN_TOPIC_ID and TOPIC_AUTHORIZATION_FAILED; per group GROUP_AUTHORIZATION_FAILED,
/// NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS, UNKNOWN_MEMBER_ID, STALE_MEMBER_EPOCH.
/// In v1 each partition has the error of the group.
/// </remarks>
internal sealed class OffsetFetchHandler(
    GroupCoordinator coordinator,
    GroupTopics topics,
    PartitionFinder partitions,
    LeadershipCheck leadership
) : ApiHandler<OffsetFetchRequest, OffsetFetchResponse>(ApiKey.OffsetFetch, 1, 10)
{
    private const short SeveralGroupsSince = 8,
        GroupErrorSince = 2;

    protected internal override async ValueTask HandleAsync(Context context)
    {
        if (context.Version < SeveralGroupsSince)
        {
            GroupRequest single = Single(context.Request);
            WriteSingle(context, single, await FetchAsync(context, single));
            return;
        }

        Task<GroupResponse>[] asked = [.. context.Request.Groups.Select(group => FetchAsync(context, group))];
        foreach (Task<GroupResponse> answer in asked)
            context.Response.Groups.Add(await answer);
    }

    private async Task<GroupResponse> FetchAsync(Context context, GroupRequest asked)
    {
        ErrorCode refusal = context.Check(ResourceType.Group, asked.GroupId);
        if (refusal != ErrorCode.None)
            return new GroupResponse { GroupId = asked.GroupId, ErrorCode = (short)refusal };
        bool requireStable = context.Request.RequireStable;
        // Transactions may have moved the offsets on at the next coordinator, and the client would copy the same records again.
        if (requireStable && !await IsCoordinatorAsync(asked.GroupId, context.Cancellation))
            return new GroupResponse { GroupId = asked.GroupId, ErrorCode = (short)ErrorCode.NotCoordinator };
        var unavailable = new List<OffsetFetchResponse.OffsetFetchResponseTopics>();
        GroupRequest request =
            context.Version < GroupTopics.ByIdSince && !context.Access.IsRestricted ? asked : SelectAvailable(context, asked, unavailable);
        GroupResponse response = await coordinator.Shards.ExecuteAsync(
            request.GroupId,
            (shard, now, token) => shard.Offsets.OffsetFetch(now, request, requireStable, topics.IdOf, token),
            error => new GroupResponse { GroupId = asked.GroupId, ErrorCode = (short)error }
        );
        if (response.ErrorCode != (short)ErrorCode.None)
            return response;
        if (request.Topics is null)
            response = SelectVisible(context, response);
        response.Topics.AddRange(unavailable);
        return response;
    }

    private Task<bool> IsCoordinatorAsync(string groupId, CancellationToken cancellation)
    {
        var offsets = new TopicPartition(TopicNames.ConsumerOffsets, coordinator.Shards.PartitionOf(groupId));
        return leadership.LeadsAsync(offsets, partitions.LeaderOf(offsets.Topic, offsets.Partition), cancellation);
    }

    /// <summary>
    /// Returns the request with topic names, and without the topics whose offsets are not available to the client: they are added to
    /// <paramref name="unavailable"/> with their error.
    /// </summary>
    private GroupRequest SelectAvailable(
        RequestContext context,
        GroupRequest asked,
        List<OffsetFetchResponse.OffsetFetchResponseTopics> unavailable
    )
    {
        var request = new GroupRequest
        {
            GroupId = asked.GroupId,
            MemberId = asked.MemberId,
            MemberEpoch = asked.MemberEpoch,
            Topics = null,
        };
        if (asked.Topics is null)
            return request;
        request.Topics = [];
        bool byId = context.Version >= GroupTopics.ByIdSince;
        foreach (OffsetFetchRequest.OffsetFetchRequestTopics topic in asked.Topics)
        {
            ErrorCode error = topics.Find(context.Access, Key, byId, topic.Name, topic.TopicId, out TopicImage? found);
            // As in Kafka, a name without a topic can have offsets.
            if (error is not (ErrorCode.None or ErrorCode.UnknownTopicOrPartition))
            {
                unavailable.Add(WithoutOffsets(topic, error));
                continue;
            }

            topic.Name = found?.Name ?? topic.Name;
            request.Topics.Add(topic);
        }

        return request;
    }

    /// <summary>
    /// Returns the response to a request for all topics: without those that the client may not see and, if topics are identified by id,
    /// those that do not exist any more.
    /// </summary>
    private GroupResponse SelectVisible(Context context, GroupResponse response)
    {
        var visible = new GroupResponse { GroupId = response.GroupId };
        foreach (OffsetFetchResponse.OffsetFetchResponseTopics topic in response.Topics)
        {
            if (context.Check(ResourceType.Topic, topic.Name) != ErrorCode.None)
            {
                if (context.Request.ReportHiddenTopics)
                    context.Response.HasHiddenTopics = true;
                continue;
            }

            if (context.Version >= GroupTopics.ByIdSince)
                topic.TopicId = topics.IdOf(topic.Name);
            if (context.Version < GroupTopics.ByIdSince || topic.TopicId != Uuid.Zero)
                visible.Topics.Add(topic);
        }

        return visible;
    }

    private static OffsetFetchResponse.OffsetFetchResponseTopics WithoutOffsets(
        OffsetFetchRequest.OffsetFetchRequestTopics asked,
        ErrorCode error
    )
    {
        var topic = new OffsetFetchResponse.OffsetFetchResponseTopics { Name = asked.Name, TopicId = asked.TopicId };
        foreach (int index in asked.PartitionIndexes)
        {
            OffsetFetchResponse.OffsetFetchResponsePartitions partition = topic.Partitions.Add();
            (partition.PartitionIndex, partition.ErrorCode) = (index, (short)error);
            (partition.CommittedOffset, partition.CommittedLeaderEpoch, partition.Metadata) = (-1, -1, "");
        }

        return topic;
    }

    private static GroupRequest Single(OffsetFetchRequest request)
    {
        var single = new GroupRequest { GroupId = request.GroupId, Topics = null };
        if (request.Topics is null)
            return single;
        single.Topics = [];
        foreach (OffsetFetchRequest.OffsetFetchRequestTopic topic in request.Topics)
            single.Topics.Add(new() { Name = topic.Name, PartitionIndexes = topic.PartitionIndexes });
        return single;
    }

    private static void WriteSingle(Context context, GroupRequest request, GroupResponse answer)
    {
        context.Response.ErrorCode = answer.ErrorCode;
        if (context.Version < GroupErrorSince && answer.ErrorCode != (short)ErrorCode.None)
        {
            foreach (OffsetFetchRequest.OffsetFetchRequestTopics topic in request.Topics ?? [])
                answer.Topics.Add(WithoutOffsets(topic, (ErrorCode)answer.ErrorCode));
        }

        foreach (OffsetFetchResponse.OffsetFetchResponseTopics topic in answer.Topics)
        {
            OffsetFetchResponse.OffsetFetchResponseTopic written = context.Response.Topics.Add();
            written.Name = topic.Name;
            foreach (OffsetFetchResponse.OffsetFetchResponsePartitions partition in topic.Partitions)
            {
                OffsetFetchResponse.OffsetFetchResponsePartition copy = written.Partitions.Add();
                copy.PartitionIndex = partition.PartitionIndex;
                copy.CommittedOffset = partition.CommittedOffset;
                copy.CommittedLeaderEpoch = partition.CommittedLeaderEpoch;
                copy.Metadata = partition.Metadata;
                copy.ErrorCode = partition.ErrorCode;
            }
        }
    }
}
