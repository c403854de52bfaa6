using Moldau.Broker.Coordination.Sharing;
using Moldau.Broker.Publishing;
using Moldau.Broker.Requests;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>DeleteShareGroupOffsets (key 92, v0): deletes the offsets of topics in a share group without members (KIP-932).</summary>
/// <remarks>
/// Errors: UNSUPPORTED_VERSION (share groups are disabled), INVALID_GROUP_ID, NON_EMPTY_GROUP, GROUP_ID_NOT_FOUND, NOT_COORDINATOR,
/// COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, GROUP_AUTHORIZATION_FAILED; by topic: UNKNOWN_TOPIC_OR_PARTITION (also without
/// offsets), TOPIC_AUTHORIZATION_FAILED and those of the share coordinator.
/// </remarks>
internal sealed class DeleteShareGroupOffsetsHandler(ShareOffsetEditor offsets, MetadataCache metadata)
    : ApiHandler<DeleteShareGroupOffsetsRequest, DeleteShareGroupOffsetsResponse>(ApiKey.DeleteShareGroupOffsets, 0, 0)
{
    protected internal override async ValueTask HandleAsync(Context context)
    {
        DeleteShareGroupOffsetsRequest request = context.Request;
        ErrorCode error = context.CheckShareGroup(metadata, request.GroupId);
        if (error != ErrorCode.None)
        {
            context.Response.ErrorCode = (short)error;
            return;
        }

        ILookup<ErrorCode, string> topics = request
            .Topics.Select(static topic => topic.TopicName)
            .ToLookup(name => context.Check(ResourceType.Topic, name));
        Uuid[] ids = [.. topics[ErrorCode.None].Select(IdOf).Where(static id => id != Uuid.Zero)];
        (error, IReadOnlyDictionary<Uuid, ErrorCode> deleted) = await offsets.DeleteAsync(request.GroupId, ids);
        context.Response.ErrorCode = (short)error;
        if (error != ErrorCode.None)
            return;
        foreach (IGrouping<ErrorCode, string> group in topics)
        {
            foreach (string name in group)
            {
                Uuid id = group.Key == ErrorCode.None ? IdOf(name) : Uuid.Zero;
                ErrorCode outcome =
                    group.Key != ErrorCode.None ? group.Key : deleted.GetValueOrDefault(id, ErrorCode.UnknownTopicOrPartition);
                var entry = context.Response.Responses.Add();
                (entry.TopicName, entry.TopicId, entry.ErrorCode) = (name, id, (short)outcome);
            }
        }
    }

    private Uuid IdOf(string name) => metadata.Image.Topics.Find(name)?.Id ?? Uuid.Zero;
}
