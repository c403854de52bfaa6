using Moldau.Coordinators.Runtime;
using Moldau.Protocol;

namespace Moldau.Coordinators.Groups.Assignment;

/// <summary>
/// Gives each member the same number of partitions, as far as subscriptions allow, and moves as few as possible. Where the choice between equal
/// members depends on hash tables in Kafka, it depends on the member ids here.
/// </summary>
internal sealed class UniformAssignor : IPartitionAssignor
{
    public string Name => "uniform";

    public IReadOnlyDictionary<string, IReadOnlyDictionary<Uuid, int[]>> Assign(IReadOnlyList<AssignedMember> members, IClusterView cluster)
    {
        var draft = new AssignmentDraft(members.OrderBy(member => member.Id, StringComparer.Ordinal), cluster);
        draft.KeepCurrent();
        if (draft.IsHomogeneous)
            EqualSubscriptions.Distribute(draft);
        else
            MixedSubscriptions.Distribute(draft);
        return draft.ToAssignment();
    }
}
