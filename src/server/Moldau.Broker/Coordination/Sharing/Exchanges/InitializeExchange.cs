using Moldau.Coordinators.Sharing;
using Moldau.Coordinators.Sharing.State;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Coordination.Sharing.Exchanges;

/// <summary>Translates requests that begin a new state.</summary>
internal sealed class InitializeExchange()
    : StateExchange<InitializeShareGroupStateRequest, InitializeShareGroupStateResponse>(ApiKey.InitializeShareGroupState, 0)
{
    public override IEnumerable<ShareStateRequest> Read(InitializeShareGroupStateRequest message) =>
        from topic in message.Topics
        from partition in topic.Partitions
        let key = new SharePartitionKey(message.GroupId, topic.TopicId, partition.Partition)
        select (ShareStateRequest)new InitializeShareState(key, partition.StateEpoch, partition.StartOffset);

    protected override void AddTopic(
        InitializeShareGroupStateResponse message,
        IGrouping<Uuid, (int Partition, ShareStateAnswer Answer)> topic
    )
    {
        InitializeShareGroupStateResponse.InitializeStateResult result = message.Results.Add();
        result.TopicId = topic.Key;
        foreach ((int index, ShareStateAnswer answer) in topic)
        {
            InitializeShareGroupStateResponse.PartitionResult partition = result.Partitions.Add();
            partition.Partition = index;
            partition.ErrorCode = (short)answer.Error;
            partition.ErrorMessage = answer.Message;
        }
    }

    protected override InitializeShareGroupStateRequest RequestOf(string groupId) => new() { GroupId = groupId };

    protected override void AddTopic(InitializeShareGroupStateRequest message, IGrouping<Uuid, ShareStateRequest> topic)
    {
        InitializeShareGroupStateRequest.InitializeStateData entry = message.Topics.Add();
        entry.TopicId = topic.Key;
        foreach (InitializeShareState request in topic.Cast<InitializeShareState>())
        {
            InitializeShareGroupStateRequest.PartitionData partition = entry.Partitions.Add();
            partition.Partition = request.Key.Partition;
            partition.StateEpoch = request.StateEpoch;
            partition.StartOffset = request.StartOffset;
        }
    }

    protected override IEnumerable<(Uuid TopicId, int Partition, ShareStateAnswer Answer)> Read(
        InitializeShareGroupStateResponse message
    ) =>
        from topic in message.Results
        from partition in topic.Partitions
        select (topic.TopicId, partition.Partition, new ShareStateAnswer((ErrorCode)partition.ErrorCode, null, partition.ErrorMessage));
}
