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

    protected override void AddTopic(
        ReadShareGroupStateSummaryResponse message,
        IGrouping<Uuid, (int Partition, ShareStateAnswer Answer)> topic
    )
    {
        ReadShareGroupStateSummaryResponse.ReadStateSummaryResult result = message.Results.Add();
        result.TopicId = topic.Key;
        foreach ((int index, ShareStateAnswer answer) in topic)
        {
            ReadShareGroupStateSummaryResponse.PartitionResult partition = result.Partitions.Add();
            partition.Partition = index;
            partition.ErrorCode = (short)answer.Error;
            partition.ErrorMessage = answer.Message;
            if (answer.State is not { } state)
                continue;
            partition.StateEpoch = state.StateEpoch;
            partition.LeaderEpoch = state.LeaderEpoch;
            partition.StartOffset = state.StartOffset;
            partition.DeliveryCompleteCount = state.CompleteCount;
            (partition.IsOfFirstEpoch, partition.Origin) = (state.IsOfFirstEpoch, state.StoredOrigin);
        }
    }

    protected override ReadShareGroupStateSummaryRequest RequestOf(string groupId) => new() { GroupId = groupId };

    protected override void AddTopic(ReadShareGroupStateSummaryRequest message, IGrouping<Uuid, ShareStateRequest> topic)
    {
        ReadShareGroupStateSummaryRequest.ReadStateSummaryData entry = message.Topics.Add();
        entry.TopicId = topic.Key;
        foreach (ShareStateRequest request in topic)
            entry.Partitions.Add().Partition = request.Key.Partition;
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
            IsOfFirstEpoch = partition.IsOfFirstEpoch,
            Origin = partition.Origin,
            StartOffset = partition.StartOffset,
            CompleteCount = partition.DeliveryCompleteCount,
        };
}
