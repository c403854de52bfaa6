using Moldau.Broker.Coordination.Groups;
using Moldau.Broker.Requests;
using Moldau.Coordinators.Groups;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Handlers;

/// <summary>OffsetDelete (key 47, v0): deletes offsets of a group (KIP-496).</summary>
/// <remarks>
/// Errors: per group INVALID_GROUP_ID, GROUP_ID_NOT_FOUND, NON_EMPTY_GROUP, NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS,
/// COORDINATOR_NOT_AVAILABLE; per partition UNKNOWN_TOPIC_OR_PARTITION, GROUP_SUBSCRIBED_TO_TOPIC; GROUP_AUTHORIZATION_FAILED,
/// TOPIC_AUTHORIZATION_FAILED.
/// </remarks>
internal sealed class OffsetDeleteHandler(GroupCoordinator coordinator, GroupTopics topics)
    : ApiHandler<OffsetDeleteRequest, OffsetDeleteResponse>(ApiKey.OffsetDelete, 0, 0)
{
    protected internal override async ValueTask HandleAsync(Context context)
    {
        var unknown = new MessageArray<OffsetDeleteResponse.OffsetDeleteResponseTopic>();
        OffsetDeleteRequest existing = SelectExisting(context, unknown);
        ErrorCode refusal = context.CheckGroup(existing.GroupId);
        RequestOrigin origin = RequestOriginFactory.Of(context);
        OffsetDeleteResponse answer =
            refusal != ErrorCode.None
                ? Refused(refusal)
                : await coordinator.Shards.ExecuteAsync(
                    existing.GroupId,
                    (shard, now, token) => shard.Offsets.OffsetDelete(now, existing, origin, token),
                    Refused
                );

        context.Response.ErrorCode = answer.ErrorCode;
        if (answer.ErrorCode != (short)ErrorCode.None)
            return;
        context.Response.Topics.AddRange(unknown);
        var byName = unknown.ToLookup(static topic => topic.Name, StringComparer.Ordinal);
        foreach (OffsetDeleteResponse.OffsetDeleteResponseTopic topic in answer.Topics)
        {
            OffsetDeleteResponse.OffsetDeleteResponseTopic? known = byName[topic.Name].FirstOrDefault();
            if (known is null)
                context.Response.Topics.Add(topic);
            else
                known.Partitions.AddRange(topic.Partitions);
        }
    }

    private OffsetDeleteRequest SelectExisting(Context context, MessageArray<OffsetDeleteResponse.OffsetDeleteResponseTopic> unknown)
    {
        var existing = new OffsetDeleteRequest { GroupId = context.Request.GroupId };
        foreach (OffsetDeleteRequest.OffsetDeleteRequestTopic asked in context.Request.Topics)
        {
            ErrorCode error = topics.Find(context.Access, Key, byId: false, asked.Name, Uuid.Zero, out TopicImage? topic);
            ErrorCode refusal = error == ErrorCode.None ? ErrorCode.UnknownTopicOrPartition : error;
            var taken = new OffsetDeleteRequest.OffsetDeleteRequestTopic { Name = asked.Name };
            OffsetDeleteResponse.OffsetDeleteResponseTopic? missing = null;
            foreach (OffsetDeleteRequest.OffsetDeleteRequestPartition partition in asked.Partitions)
            {
                if (topic?.Partition(partition.PartitionIndex) is not null)
                    taken.Partitions.Add(partition);
                else
                    (missing ??= new() { Name = asked.Name }).Partitions.Add(
                        new() { PartitionIndex = partition.PartitionIndex, ErrorCode = (short)refusal }
                    );
            }

            if (taken.Partitions.Count > 0)
                existing.Topics.Add(taken);
            if (missing is not null)
                unknown.Add(missing);
        }

        return existing;
    }

    private static OffsetDeleteResponse Refused(ErrorCode error) => new() { ErrorCode = (short)error };
}
