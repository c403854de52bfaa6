using Moldau.Broker.Coordination.Sharing;
using Moldau.Broker.Publishing;
using Moldau.Broker.Requests;
using Moldau.Broker.Sharing;
using Moldau.Coordinators.Sharing;
using Moldau.Coordinators.Sharing.State;
using Moldau.Metadata.Features;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>DescribeShareGroupOffsets (key 90, v0-1): returns where share groups are in their partitions (KIP-932).</summary>
/// <remarks>
/// v1 the lag: the records to the end that still need a delivery (KIP-1226). Offset -1: the group has not begun. Errors by group:
/// UNSUPPORTED_VERSION (share groups are disabled), NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE,
/// GROUP_AUTHORIZATION_FAILED; by partition: TOPIC_AUTHORIZATION_FAILED, UNKNOWN_TOPIC_OR_PARTITION and those of the share coordinator.
/// </remarks>
internal sealed class DescribeShareGroupOffsetsHandler(
    ShareOffsetEditor offsets,
    LatestOffsets latest,
    ShareWaits waits,
    MetadataCache metadata
) : ApiHandler<DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsResponse>(ApiKey.DescribeShareGroupOffsets, 0, 1)
{
    protected internal override async ValueTask HandleAsync(Context context)
    {
        foreach (DescribeShareGroupOffsetsRequest.DescribeShareGroupOffsetsRequestGroup asked in context.Request.Groups)
        {
            DescribeShareGroupOffsetsResponse.DescribeShareGroupOffsetsResponseGroup group = context.Response.Groups.Add();
            group.GroupId = asked.GroupId;
            ErrorCode error =
                metadata.Image.Features.Level(FeatureCatalog.ShareVersion) == 0
                    ? ErrorCode.UnsupportedVersion
                    : context.Check(ResourceType.Group, asked.GroupId);
            if (error == ErrorCode.None)
                error = await DescribeAsync(context, asked, group);
            group.ErrorCode = (short)error;
        }
    }

    private async Task<ErrorCode> DescribeAsync(
        Context context,
        DescribeShareGroupOffsetsRequest.DescribeShareGroupOffsetsRequestGroup asked,
        DescribeShareGroupOffsetsResponse.DescribeShareGroupOffsetsResponseGroup group
    )
    {
        List<SharePartitionKey>? wanted = asked.Topics is null ? null : [];
        foreach (DescribeShareGroupOffsetsRequest.DescribeShareGroupOffsetsRequestTopic topic in asked.Topics ?? [])
        {
            ErrorCode refusal = context.Check(ResourceType.Topic, topic.TopicName);
            // As in OffsetFetch, a topic that does not exist has no offsets, which is no error.
            if (refusal == ErrorCode.None && metadata.Image.Topics.Find(topic.TopicName) is { } known)
                wanted!.AddRange(topic.Partitions.Select(partition => new SharePartitionKey(asked.GroupId, known.Id, partition)));
            else
                Add(
                    context,
                    group,
                    topic.TopicName,
                    Uuid.Zero,
                    topic.Partitions.Select(partition => (partition, new ShareStateAnswer(refusal), (PartitionEnd?)null))
                );
        }

        (ErrorCode error, var states) = await offsets.DescribeAsync(asked.GroupId, wanted);
        IReadOnlyDictionary<(Uuid TopicId, int Partition), PartitionEnd> ends = await latest.FindAsync(
            asked.GroupId,
            states
                .Where(static state => state.Answer.State?.StartOffset >= 0)
                .Select(static state => (state.Key.TopicId, state.Key.Partition)),
            waits.Of
        );
        foreach (var topic in states.GroupBy(static state => state.Key.TopicId))
        {
            if (metadata.Image.Topics.Find(topic.Key) is not { } known || (wanted is null && Hides(context, known.Name)))
                continue;
            IEnumerable<(int, ShareStateAnswer, PartitionEnd?)> partitions =
                from state in topic
                select (state.Key.Partition, state.Answer, ends.GetValueOrDefault((topic.Key, state.Key.Partition)));
            Add(context, group, known.Name, topic.Key, partitions);
        }

        return error;
    }

    // Without a list, topics that the client may not see are left out.
    private static bool Hides(Context context, string topic)
    {
        if (context.Check(ResourceType.Topic, topic) == ErrorCode.None)
            return false;
        if (context.Request.ReportHiddenTopics)
            context.Response.HasHiddenTopics = true;
        return true;
    }

    private static long LagOf(ShareState? state, long end) =>
        state is { StartOffset: >= 0, CompleteCount: >= 0 } && end >= 0 ? Math.Max(0, end - state.StartOffset - state.CompleteCount) : -1;

    private static void Add(
        Context context,
        DescribeShareGroupOffsetsResponse.DescribeShareGroupOffsetsResponseGroup group,
        string name,
        Uuid id,
        IEnumerable<(int Partition, ShareStateAnswer Answer, PartitionEnd? End)> partitions
    )
    {
        DescribeShareGroupOffsetsResponse.DescribeShareGroupOffsetsResponseTopic topic = group.Topics.Add();
        (topic.TopicName, topic.TopicId) = (name, id);
        foreach ((int partition, ShareStateAnswer answer, PartitionEnd? end) in partitions)
        {
            DescribeShareGroupOffsetsResponse.DescribeShareGroupOffsetsResponsePartition added = topic.Partitions.Add();
            added.PartitionIndex = partition;
            added.StartOffset = answer.State?.StartOffset ?? ShareState.NotBegun;
            added.LeaderEpoch = answer.State?.LeaderEpoch ?? 0;
            added.Lag = LagOf(answer.State, end?.Offset ?? -1);
            added.ErrorCode = (short)answer.Error;
            added.ErrorMessage = answer.Message;
            if (!context.Request.IncludeProgress)
                continue;
            added.FinishedRecords = answer.State?.CompleteCount is >= 0 and var finished ? finished : null;
            added.WaitingRecords = end?.Waiting;
        }
    }
}
