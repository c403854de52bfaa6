using Moldau.Coordinators.Runtime;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Streams;

/// <summary>Represents the streams groups of a shard.</summary>
internal sealed class StreamsGroupRegistry(GroupDirectory directory, UndoLog undo)
    : GroupRegistry<StreamsGroup, StreamsActivity>(directory, undo)
{
    protected override StreamsGroup Create(string groupId, UndoLog undo) => new(groupId, undo);

    protected override string? GroupOf(IMessage key) =>
        key switch
        {
            StreamsGroupMetadataKey k => k.GroupId,
            StreamsGroupTopologyKey k => k.GroupId,
            StreamsGroupMemberMetadataKey k => k.GroupId,
            StreamsGroupTargetAssignmentMetadataKey k => k.GroupId,
            StreamsGroupTargetAssignmentMemberKey k => k.GroupId,
            StreamsGroupCurrentMemberAssignmentKey k => k.GroupId,
            _ => null,
        };

    protected override bool IsGroup(IMessage key) => key is StreamsGroupMetadataKey;

    protected override bool IsBusy(StreamsActivity activity) => activity.Computation is not null;
}
