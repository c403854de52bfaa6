using Moldau.Coordinators.Runtime;
using Moldau.Protocol;

namespace Moldau.Coordinators.Groups.Assignment;

/// <summary>
/// Gives each member a range of every topic. Topics with as many partitions and the same subscribers are divided in the same way, so that
/// members can join their records.
/// </summary>
internal sealed class RangeAssignor : IPartitionAssignor
{
    public string Name => "range";

    public IReadOnlyDictionary<string, IReadOnlyDictionary<Uuid, int[]>> Assign(IReadOnlyList<AssignedMember> members, IClusterView cluster)
    {
        // Static members come first: they keep their place, and so their ranges, when they restart with a new member id.
        var draft = new AssignmentDraft(
            members.OrderBy(member => member.InstanceId is null).ThenBy(member => member.InstanceId ?? member.Id, StringComparer.Ordinal),
            cluster
        );
        foreach (DraftTopic topic in draft.Topics)
        {
            // The first members get one partition more if there is a remainder.
            (int share, int remainder) = Math.DivRem(topic.Owners.Length, topic.Subscribers.Count);
            int larger = remainder * (share + 1);
            for (int partition = 0; partition < topic.Owners.Length; partition++)
            {
                int place = partition < larger ? partition / (share + 1) : (partition - remainder) / share;
                draft.Move(topic, partition, topic.Subscribers[place]);
            }
        }

        return draft.ToAssignment();
    }
}
