using Moldau.Coordinators.Runtime;
using Moldau.Protocol;

namespace Moldau.Coordinators.Groups.Assignment;

/// <summary>
/// Distributes partitions among the members of a share group (KIP-932). If there are more members than partitions, several members share a
/// partition, so that each has one. Balance comes first, then as few moves as possible.
/// </summary>
internal sealed class SimpleAssignor : IPartitionAssignor
{
    public string Name => "simple";

    public IReadOnlyDictionary<string, IReadOnlyDictionary<Uuid, int[]>> Assign(IReadOnlyList<AssignedMember> members, IClusterView cluster)
    {
        // The draft only sorts members and topics here: its partitions have one owner.
        AssignedMember[] ordered = [.. members.OrderBy(member => member.Id, StringComparer.Ordinal)];
        var draft = new AssignmentDraft(ordered, cluster);
        var shares = new SharedAssignment(ordered);
        if (draft.IsHomogeneous)
            shares.Distribute(draft.Topics);
        else
        {
            // As in Kafka, each topic is balanced for itself if subscriptions differ.
            foreach (DraftTopic topic in draft.Topics)
                shares.Distribute([topic]);
        }

        return shares.ToAssignment();
    }
}
