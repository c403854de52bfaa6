namespace Moldau.Coordinators.Groups.Classic;

/// <summary>Specifies the state of a classic group. DescribeGroups and ListGroups return these names.</summary>
internal enum ClassicGroupState
{
    /// <summary>The group has no members, but may have offsets.</summary>
    Empty,

    /// <summary>Members have to join; their JoinGroup requests are parked.</summary>
    PreparingRebalance,

    /// <summary>A generation has begun, and the leader has to send the assignment.</summary>
    CompletingRebalance,

    /// <summary>The assignment is committed, and members can get theirs.</summary>
    Stable,

    /// <summary>The group does not exist. No <see cref="ClassicGroup"/> enters this state.</summary>
    Dead,
}

internal static class ClassicGroupTransitions
{
    public static bool IsValid(ClassicGroupState from, ClassicGroupState to) =>
        to switch
        {
            ClassicGroupState.PreparingRebalance => from
                is ClassicGroupState.Empty
                    or ClassicGroupState.CompletingRebalance
                    or ClassicGroupState.Stable,
            ClassicGroupState.CompletingRebalance or ClassicGroupState.Empty => from is ClassicGroupState.PreparingRebalance,
            ClassicGroupState.Stable => from is ClassicGroupState.CompletingRebalance,
            _ => false,
        };
}
