using Moldau.Coordinators.Sharing;
using Moldau.Coordinators.Sharing.State;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Coordination.Sharing.Exchanges;

/// <summary>Translates requests for summaries. v1 has the number of records that need no delivery (KIP-1226).</summary>
internal sealed class SummaryExchange()
    : StateExchange<ReadShareGroupStateSummaryRequest, ReadShareGroupStateSummaryResponse>(ApiKey.ReadShareGroupStateSummary, 1)
{
    public override IEnumerable<ShareStateRequest> Read(ReadShareGroupStateSummaryRequest message) =>
        from topic in message.Topics
        from partition in topic.Partitions
        let key = new SharePartitionKey(message.GroupId, topic.TopicId, partition.Partition)
        select (ShareStateRequest)new SummarizeShareState(key);

    public override void Answer(
        ReadShareGroupStateSummaryResponse message,
        IEnumerable<(SharePartitionKey Key, ShareStateAnswer Answer)> answers
    )
    {
        foreach (var topic in answers.GroupBy(static answer => answer.Key.TopicId))
        {
            ReadShareGroupStateSummaryResponse.ReadStateSummaryResult result = message.Results.Add();
            result.TopicId = topic.Key;
            foreach ((SharePartitionKey key, ShareStateAnswer answer) in topic)
            {
                ReadShareGroupStateSummaryResponse.PartitionResult partition = result.Partitions.Add();
                partition.Partition = key.Partition;
                partition.ErrorCode = (short)answer.Error;
                partition.ErrorMessage = answer.Message;
                if (answer.State is not { } state)
                    continue;
                partition.StateEpoch = state.StateEpoch;
                partition.LeaderEpoch = state.LeaderEpoch;
                partition.StartOffset = state.StartOffset;
                partition.DeliveryCompleteCount = state.CompleteCount;
                partition.UnknownTags = state.OwnFields();
            }
        }
    }

    protected override ReadShareGroupStateSummaryRequest Write(string groupId, IEnumerable<IGrouping<Uuid, ShareStateRequest>> topics)
    {
        var message = new ReadShareGroupStateSummaryRequest { GroupId = groupId };
        foreach (IGrouping<Uuid, ShareStateRequest> topic in topics)
        {
            ReadShareGroupStateSummaryRequest.ReadStateSummaryData entry = message.Topics.Add();
            entry.TopicId = topic.Key;
            foreach (ShareStateRequest request in topic)
            {
                ReadShareGroupStateSummaryRequest.PartitionData partition = entry.Partitions.Add();
                partition.Partition = request.Key.Partition;
            }
        }

        return message;
    }

    protected override IEnumerable<(Uuid TopicId, int Partition, ShareStateAnswer Answer)> Read(
        ReadShareGroupStateSummaryResponse message
    ) =>
        from topic in message.Results
        from partition in topic.Partitions
        select (
            topic.TopicId,
            partition.Partition,
            new ShareStateAnswer((ErrorCode)partition.ErrorCode, StateOf(partition), partition.ErrorMessage)
        );

    private static ShareState StateOf(ReadShareGroupStateSummaryResponse.PartitionResult partition) =>
        new()
        {
            StateEpoch = partition.StateEpoch,
            LeaderEpoch = partition.LeaderEpoch,
            IsOfFirstEpoch = OwnTags.ShareState.IsOfFirstEpoch.In(partition.UnknownTags) is not null,
            StartOffset = partition.StartOffset,
            CompleteCount = partition.DeliveryCompleteCount,
        };
}
