using Moldau.Coordinators.Sharing;
using Moldau.Coordinators.Sharing.State;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Coordination.Sharing.Exchanges;

/// <summary>Translates deletions.</summary>
internal sealed class DeleteExchange()
    : StateExchange<DeleteShareGroupStateRequest, DeleteShareGroupStateResponse>(ApiKey.DeleteShareGroupState, 0)
{
    public override IEnumerable<ShareStateRequest> Read(DeleteShareGroupStateRequest message) =>
        from topic in message.Topics
        from partition in topic.Partitions
        let key = new SharePartitionKey(message.GroupId, topic.TopicId, partition.Partition)
        select (ShareStateRequest)new DeleteShareState(key);

    protected override void AddTopic(DeleteShareGroupStateResponse message, IGrouping<Uuid, (int Partition, ShareStateAnswer Answer)> topic)
    {
        DeleteShareGroupStateResponse.DeleteStateResult result = message.Results.Add();
        result.TopicId = topic.Key;
        foreach ((int index, ShareStateAnswer answer) in topic)
        {
            DeleteShareGroupStateResponse.PartitionResult partition = result.Partitions.Add();
            partition.Partition = index;
            partition.ErrorCode = (short)answer.Error;
            partition.ErrorMessage = answer.Message;
        }
    }

    protected override DeleteShareGroupStateRequest RequestOf(string groupId) => new() { GroupId = groupId };

    protected override void AddTopic(DeleteShareGroupStateRequest message, IGrouping<Uuid, ShareStateRequest> topic)
    {
        DeleteShareGroupStateRequest.DeleteStateData entry = message.Topics.Add();
        entry.TopicId = topic.Key;
        foreach (ShareStateRequest request in topic)
            entry.Partitions.Add().Partition = request.Key.Partition;
    }

    protected override IEnumerable<(Uuid TopicId, int Partition, ShareStateAnswer Answer)> Read(DeleteShareGroupStateResponse message) =>
        from topic in message.Results
        from partition in topic.Partitions
        select (topic.TopicId, partition.Partition, new ShareStateAnswer((ErrorCode)partition.ErrorCode, null, partition.ErrorMessage));
}
