using Moldau.Coordinators.Runtime;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Consumer;

/// <summary>Represents the consumer groups of a shard.</summary>
internal sealed class ConsumerGroupRegistry(GroupDirectory directory, UndoLog undo)
    : GroupRegistry<ConsumerGroup, GroupActivity>(directory, undo)
{
    protected override ConsumerGroup Create(string groupId, UndoLog undo) => new(groupId, undo);

    protected override string? GroupOf(IMessage key) =>
        key switch
        {
            ConsumerGroupMetadataKey k => k.GroupId,
            ConsumerGroupPartitionMetadataKey k => k.GroupId,
            ConsumerGroupMemberMetadataKey k => k.GroupId,
            ConsumerGroupTargetAssignmentMetadataKey k => k.GroupId,
            ConsumerGroupTargetAssignmentMemberKey k => k.GroupId,
            ConsumerGroupCurrentMemberAssignmentKey k => k.GroupId,
            ConsumerGroupRegularExpressionKey k => k.GroupId,
            _ => null,
        };

    protected override bool IsGroup(IMessage key) => key is ConsumerGroupMetadataKey;

    protected override bool IsBusy(GroupActivity activity) => activity.Computation is not null;
}
