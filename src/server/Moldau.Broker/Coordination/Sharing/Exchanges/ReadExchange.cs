using Moldau.Coordinators.Sharing;
using Moldau.Coordinators.Sharing.State;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Coordination.Sharing.Exchanges;

/// <summary>Translates the reads of leaders.</summary>
internal sealed class ReadExchange() : StateExchange<ReadShareGroupStateRequest, ReadShareGroupStateResponse>(ApiKey.ReadShareGroupState, 0)
{
    public override IEnumerable<ShareStateRequest> Read(ReadShareGroupStateRequest message) =>
        from topic in message.Topics
        from partition in topic.Partitions
        let key = new SharePartitionKey(message.GroupId, topic.TopicId, partition.Partition)
        select (ShareStateRequest)new ReadShareState(key, partition.LeaderEpoch, partition.Origin);

    protected override void AddTopic(ReadShareGroupStateResponse message, IGrouping<Uuid, (int Partition, ShareStateAnswer Answer)> topic)
    {
        ReadShareGroupStateResponse.ReadStateResult result = message.Results.Add();
        result.TopicId = topic.Key;
        foreach ((int index, ShareStateAnswer answer) in topic)
        {
            ReadShareGroupStateResponse.PartitionResult partition = result.Partitions.Add();
            partition.Partition = index;
            partition.ErrorCode = (short)answer.Error;
            partition.ErrorMessage = answer.Message;
            if (answer.State is not { } state)
                continue;
            partition.StateEpoch = state.StateEpoch;
            partition.StartOffset = state.StartOffset;
            foreach (DeliveryBatch batch in state.Batches)
            {
                ReadShareGroupStateResponse.StateBatch written = partition.StateBatches.Add();
                written.FirstOffset = batch.FirstOffset;
                written.LastOffset = batch.LastOffset;
                written.DeliveryState = (sbyte)batch.State;
                written.DeliveryCount = batch.DeliveryCount;
            }
        }
    }

    protected override ReadShareGroupStateRequest RequestOf(string groupId) => new() { GroupId = groupId };

    protected override void AddTopic(ReadShareGroupStateRequest message, IGrouping<Uuid, ShareStateRequest> topic)
    {
        ReadShareGroupStateRequest.ReadStateData entry = message.Topics.Add();
        entry.TopicId = topic.Key;
        foreach (ReadShareState request in topic.Cast<ReadShareState>())
        {
            ReadShareGroupStateRequest.PartitionData partition = entry.Partitions.Add();
            partition.Partition = request.Key.Partition;
            partition.LeaderEpoch = request.LeaderEpoch;
            partition.Origin = request.Origin;
        }
    }

    protected override IEnumerable<(Uuid TopicId, int Partition, ShareStateAnswer Answer)> Read(ReadShareGroupStateResponse message) =>
        from topic in message.Results
        from partition in topic.Partitions
        select (
            topic.TopicId,
            partition.Partition,
            new ShareStateAnswer((ErrorCode)partition.ErrorCode, StateOf(partition), partition.ErrorMessage)
        );

    private static ShareState StateOf(ReadShareGroupStateResponse.PartitionResult partition) =>
        new()
        {
            StateEpoch = partition.StateEpoch,
            StartOffset = partition.StartOffset,
            Batches = [.. partition.StateBatches.Select(Read)],
        };

    private static DeliveryBatch Read(ReadShareGroupStateResponse.StateBatch batch) =>
        new(batch.FirstOffset, batch.LastOffset, (DeliveryState)batch.DeliveryState, batch.DeliveryCount);
}
