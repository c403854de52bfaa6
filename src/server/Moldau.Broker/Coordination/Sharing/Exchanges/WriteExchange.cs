using Moldau.Coordinators.Sharing;
using Moldau.Coordinators.Sharing.State;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Coordination.Sharing.Exchanges;

/// <summary>Translates the writes of leaders. v1 has the number of records that need no delivery (KIP-1226).</summary>
internal sealed class WriteExchange()
    : StateExchange<WriteShareGroupStateRequest, WriteShareGroupStateResponse>(ApiKey.WriteShareGroupState, 1)
{
    public override IEnumerable<ShareStateRequest> Read(WriteShareGroupStateRequest message) =>
        from topic in message.Topics
        from partition in topic.Partitions
        let key = new SharePartitionKey(message.GroupId, topic.TopicId, partition.Partition)
        select (ShareStateRequest)
            new WriteShareState(
                key,
                partition.StateEpoch,
                partition.LeaderEpoch,
                partition.StartOffset,
                partition.DeliveryCompleteCount,
                partition.StateBatches.Select(Read).ToList()
            );

    protected override void AddTopic(WriteShareGroupStateResponse message, IGrouping<Uuid, (int Partition, ShareStateAnswer Answer)> topic)
    {
        WriteShareGroupStateResponse.WriteStateResult result = message.Results.Add();
        result.TopicId = topic.Key;
        foreach ((int index, ShareStateAnswer answer) in topic)
        {
            WriteShareGroupStateResponse.PartitionResult partition = result.Partitions.Add();
            partition.Partition = index;
            partition.ErrorCode = (short)answer.Error;
            partition.ErrorMessage = answer.Message;
        }
    }

    protected override WriteShareGroupStateRequest RequestOf(string groupId) => new() { GroupId = groupId };

    protected override void AddTopic(WriteShareGroupStateRequest message, IGrouping<Uuid, ShareStateRequest> topic)
    {
        WriteShareGroupStateRequest.WriteStateData entry = message.Topics.Add();
        entry.TopicId = topic.Key;
        foreach (WriteShareState request in topic.Cast<WriteShareState>())
        {
            WriteShareGroupStateRequest.PartitionData partition = entry.Partitions.Add();
            partition.Partition = request.Key.Partition;
            partition.StateEpoch = request.StateEpoch;
            partition.LeaderEpoch = request.LeaderEpoch;
            partition.StartOffset = request.StartOffset;
            partition.DeliveryCompleteCount = request.CompleteCount;
            foreach (DeliveryBatch batch in request.Batches)
            {
                WriteShareGroupStateRequest.StateBatch written = partition.StateBatches.Add();
                written.FirstOffset = batch.FirstOffset;
                written.LastOffset = batch.LastOffset;
                written.DeliveryState = (sbyte)batch.State;
                written.DeliveryCount = batch.DeliveryCount;
            }
        }
    }

    protected override IEnumerable<(Uuid TopicId, int Partition, ShareStateAnswer Answer)> Read(WriteShareGroupStateResponse message) =>
        from topic in message.Results
        from partition in topic.Partitions
        select (topic.TopicId, partition.Partition, new ShareStateAnswer((ErrorCode)partition.ErrorCode, null, partition.ErrorMessage));

    private static DeliveryBatch Read(WriteShareGroupStateRequest.StateBatch batch) =>
        new(batch.FirstOffset, batch.LastOffset, (DeliveryState)batch.DeliveryState, batch.DeliveryCount);
}
