using Moldau.Broker.Coordination.Sharing;
using Moldau.Broker.Publishing;
using Moldau.Broker.Requests;
using Moldau.Coordinators.Sharing;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>AlterShareGroupOffsets (key 91, v0): sets where a share group without members goes on (KIP-932). Creates the group.</summary>
/// <remarks>
/// Errors: UNSUPPORTED_VERSION (share groups are disabled), INVALID_GROUP_ID, NON_EMPTY_GROUP, GROUP_ID_NOT_FOUND (a group of another type),
/// NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, GROUP_AUTHORIZATION_FAILED; by partition:
/// UNKNOWN_TOPIC_OR_PARTITION, TOPIC_AUTHORIZATION_FAILED and those of the share coordinator.
/// </remarks>
internal sealed class AlterShareGroupOffsetsHandler(ShareOffsetEditor offsets, MetadataCache metadata)
    : ApiHandler<AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsResponse>(ApiKey.AlterShareGroupOffsets, 0, 0)
{
    protected internal override async ValueTask HandleAsync(Context context)
    {
        AlterShareGroupOffsetsRequest request = context.Request;
        ErrorCode error = context.CheckShareGroup(metadata, request.GroupId);
        var changes = new List<(SharePartitionKey Key, long StartOffset)>();
        var answers = new List<AlterShareGroupOffsetsResponse.AlterShareGroupOffsetsResponsePartition>();
        if (error == ErrorCode.None)
        {
            Read(context, changes, answers);
            IReadOnlyList<ErrorCode> errors = [];
            if (changes.Count > 0)
                (error, errors) = await offsets.ChangeAsync(request.GroupId, changes);
            for (int i = 0; i < errors.Count; i++)
                answers[i].ErrorCode = (short)errors[i];
        }

        if (error != ErrorCode.None)
            context.Response.Responses.Clear();
        context.Response.ErrorCode = (short)error;
    }

    // Partitions that exist are added to the changes, and their answers to a list in the same order.
    private void Read(
        Context context,
        List<(SharePartitionKey Key, long StartOffset)> changes,
        List<AlterShareGroupOffsetsResponse.AlterShareGroupOffsetsResponsePartition> answers
    )
    {
        foreach (AlterShareGroupOffsetsRequest.AlterShareGroupOffsetsRequestTopic topic in context.Request.Topics)
        {
            AlterShareGroupOffsetsResponse.AlterShareGroupOffsetsResponseTopic answer = context.Response.Responses.Add();
            answer.TopicName = topic.TopicName;
            ErrorCode refusal = context.Check(ResourceType.Topic, topic.TopicName);
            TopicImage? known = refusal == ErrorCode.None ? metadata.Image.Topics.Find(topic.TopicName) : null;
            answer.TopicId = known?.Id ?? Uuid.Zero;
            foreach (AlterShareGroupOffsetsRequest.AlterShareGroupOffsetsRequestPartition partition in topic.Partitions)
            {
                var entry = answer.Partitions.Add();
                entry.PartitionIndex = partition.PartitionIndex;
                if (known?.Partition(partition.PartitionIndex) is null)
                {
                    entry.ErrorCode = (short)(refusal == ErrorCode.None ? ErrorCode.UnknownTopicOrPartition : refusal);
                    continue;
                }

                changes.Add((new SharePartitionKey(context.Request.GroupId, known.Id, partition.PartitionIndex), partition.StartOffset));
                answers.Add(entry);
            }
        }
    }
}
