using Moldau.Coordinators.Runtime;
using Moldau.Protocol;

namespace Moldau.Coordinators.Groups.Classic;

/// <summary>
/// Handles JoinGroup. The request is parked with its member (<see cref="ClassicMember.AwaitingJoin"/>) until
/// <see cref="Rebalance.CompleteJoin"/> begins the next generation and answers all parked requests; errors, and members whose generation
/// does not change, are answered at once.
/// </summary>
internal sealed class JoinGroupOperation(
    GroupConfig config,
    ClassicGroupRegistry groups,
    GroupCreation creation,
    Rebalance rebalance,
    StaticMembership staticMembership
)
{
    public void Join(JoinParameters join, CoordinatorResult result)
    {
        if (join.IsUnknownMember && !RequestChecks.FitsOnWire(join.NewMemberId))
        {
            Refuse(join, JoinGroupReplies.UnknownMemberId, ErrorCode.UnknownServerError, result);
        }
        else if (groups.Find(join.GroupId) is { } group)
        {
            Join(group, join, result);
        }
        else if (creation.Check(join) is var error and not ErrorCode.None)
        {
            Refuse(join, error == ErrorCode.UnknownMemberId ? join.MemberId : JoinGroupReplies.UnknownMemberId, error, result);
        }
        else
        {
            Join(creation.Create(join.GroupId, result), join, result);
        }
    }

    private void Join(ClassicGroup group, JoinParameters join, CoordinatorResult result)
    {
        if (!HasRoomFor(group, join))
        {
            Refuse(join, JoinGroupReplies.UnknownMemberId, ErrorCode.GroupMaxSizeReached, result);
            RemoveRefused(group, join.MemberId, result);
        }
        else if (!group.Supports(join.ProtocolType, join.Protocols))
        {
            Refuse(join, join.MemberId, ErrorCode.InconsistentGroupProtocol, result);
        }
        else if (join.IsUnknownMember)
        {
            JoinUnknown(group, join, result);
        }
        else
        {
            JoinKnown(group, join, result);
        }
    }

    private void JoinUnknown(ClassicGroup group, JoinParameters join, CoordinatorResult result)
    {
        if (join.GroupInstanceId is { } instance)
        {
            if (group.StaticMemberId(instance) is { } former)
                staticMembership.Replace(group, former, join, result);
            else
                Add(group, join.NewMemberId, join, result);
        }
        else if (join.RequiresKnownMemberId)
        {
            string memberId = join.NewMemberId;
            group.AddPending(memberId);
            result.SetTimer(new SessionTimer(group.GroupId, memberId), join.SessionTimeoutMs);
            Refuse(join, memberId, ErrorCode.MemberIdRequired, result);
        }
        else
        {
            Add(group, join.NewMemberId, join, result);
        }
    }

    private void JoinKnown(ClassicGroup group, JoinParameters join, CoordinatorResult result)
    {
        if (group.IsPending(join.MemberId))
        {
            // Only dynamic members are given a pending id, so that a static member with one is a client error.
            if (join.GroupInstanceId is null)
                Add(group, join.MemberId, join, result);
            else
                Refuse(join, join.MemberId, ErrorCode.UnknownServerError, result);
            return;
        }

        ErrorCode error = group.Validate(join.MemberId, join.GroupInstanceId);
        if (error != ErrorCode.None)
        {
            Refuse(join, join.MemberId, error, result);
            return;
        }

        ClassicMember member = group.Find(join.MemberId)!;
        if (NeedsRebalance(group, member, join))
        {
            Cause cause = CauseOfRejoin(member, join);
            group.Update(member, join.Protocols, join.RebalanceTimeoutMs, join.SessionTimeoutMs);
            ParkedRequests.ParkJoin(group, member, join.Token, result);
            rebalance.PrepareOrCompleteJoin(group, cause, result);
        }
        else
        {
            // The answer to the former JoinGroup was probably lost. The leader needs the members only until it has sent the assignment.
            bool listMembers = group.State == ClassicGroupState.CompletingRebalance && group.IsLeader(member.MemberId);
            result.Answer(join.Token, JoinGroupReplies.Joined(group, member.MemberId, group.LeaderId, listMembers));
        }
    }

    /// <summary>
    /// Returns whether a member that joins again starts a rebalance: if its protocols have changed, or if it leads a stable group. A leader
    /// joins again when something outside the group has changed, such as the number of partitions.
    /// </summary>
    private static bool NeedsRebalance(ClassicGroup group, ClassicMember member, JoinParameters join) =>
        group.State switch
        {
            ClassicGroupState.CompletingRebalance => !member.HasProtocols(join.Protocols),
            ClassicGroupState.Stable => group.IsLeader(member.MemberId) || !member.HasProtocols(join.Protocols),
            _ => true,
        };

    // The metadata of a consumer also has the partitions that it owns, which change in a cooperative rebalance.
    private static Cause CauseOfRejoin(ClassicMember member, JoinParameters join) =>
        new(
            join.Reason is { } reason ? $"it has joined again: {reason}"
                : member.HasProtocols(join.Protocols) ? "it leads the group, and has joined again"
                : "it has joined again with another subscription or other partitions",
            member.Named
        );

    private void Add(ClassicGroup group, string memberId, JoinParameters join, CoordinatorResult result)
    {
        var member = new ClassicMember(memberId, join.GroupInstanceId, join.Origin.ClientId, join.Origin.ClientHost, join.ProtocolType)
        {
            RebalanceTimeoutMs = join.RebalanceTimeoutMs,
            SessionTimeoutMs = join.SessionTimeoutMs,
            Protocols = join.Protocols,
            IsNew = true,
        };
        if (group is { State: ClassicGroupState.PreparingRebalance, PreviousState: ClassicGroupState.Empty })
            group.NewMemberAdded = true;
        group.Add(member);
        ParkedRequests.ParkJoin(group, member, join.Token, result);
        result.SetTimer(new SessionTimer(group.GroupId, memberId), config.NewMemberJoinTimeoutMs);
        var cause = new Cause(null, member.Named);
        result.Report(GroupEvents.Joined(group.GroupId, cause));
        rebalance.PrepareOrCompleteJoin(group, cause.AsArrival(), result);
    }

    /// <summary>
    /// Removes a member that has been refused because the group is full: a pending one, or one of a group whose maximum was lowered.
    /// </summary>
    private void RemoveRefused(ClassicGroup group, string memberId, CoordinatorResult result)
    {
        if (group.Find(memberId) is { } member)
        {
            rebalance.Evict(group, member, new Cause("the group is full", member.Named, "group.max.size", config.MaxSize), result);
            rebalance.CompleteJoinIfAllJoined(group, result);
        }
        else if (group.IsPending(memberId))
        {
            group.Remove(memberId);
            result.CancelTimer(new SessionTimer(group.GroupId, memberId));
        }
    }

    /// <summary>
    /// Returns whether the group has room for a member. During a rebalance only the members that have joined count: if group.max.size was
    /// lowered, the group shrinks to the first ones to join.
    /// </summary>
    private bool HasRoomFor(ClassicGroup group, JoinParameters join)
    {
        if (join.IsUnknownMember && group.PendingMemberCount >= Limits.PendingMembersPerGroup)
            return false;
        return group.State switch
        {
            ClassicGroupState.Empty => true,
            ClassicGroupState.PreparingRebalance => group.Find(join.MemberId)?.AwaitingJoin is not null
                || group.AwaitingJoinCount < config.MaxSize,
            _ => group.Has(join.MemberId) || group.Members.Count < config.MaxSize,
        };
    }

    private static void Refuse(JoinParameters join, string memberId, ErrorCode error, CoordinatorResult result) =>
        result.Answer(join.Token, JoinGroupReplies.Refused(memberId, error));
}
