using Moldau.Coordinators.Groups.Consumer;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Classic;

/// <summary>
/// Handles the JoinGroup of a static member that has restarted (KIP-345): the member gets a new id, and its former id is fenced. A stable
/// group needs no rebalance for this, unless its protocol or the topics of the member change.
/// </summary>
internal sealed class StaticMembership(ClassicGroupRegistry groups, Rebalance rebalance)
{
    /// <summary>
    /// The first version in which a restarted leader is told that it leads, and that it does not have to assign (KIP-814).
    /// </summary>
    private const short SkipsAssignmentSince = 9;

    public void Replace(ClassicGroup group, string formerId, JoinParameters join, CoordinatorResult result)
    {
        string? formerLeader = group.LeaderId;
        ClassicMember former = group.Find(formerId)!;
        ParkedRequests.Refuse(group, former, formerId, ErrorCode.FencedInstanceId, result);
        result.CancelTimer(new SessionTimer(group.GroupId, formerId));

        ClassicMember member = group.Replace(former, join.NewMemberId);
        rebalance.RenewSession(group, member, result);
        group.Update(member, join.Protocols, join.RebalanceTimeoutMs, join.SessionTimeoutMs);
        ParkedRequests.ParkJoin(group, member, join.Token, result);
        Cause cause = Cause.Returned(member.Named with { ClientId = join.Origin.ClientId, ClientHost = join.Origin.ClientHost });
        result.Report(GroupEvents.Joined(group.GroupId, cause));

        switch (group.State)
        {
            case ClassicGroupState.Stable
                when group.SelectProtocol() == group.ProtocolName
                    && !OwesRebalance(group, former)
                    && !HasOtherTopics(group, former, member):
                result.Append(
                    GroupRecords.GroupMetadata(group, group.Members.ToDictionary(each => each.MemberId, each => each.Assignment))
                );
                short version = join.Origin.ApiVersion;
                result.WhenCompleted(
                    (error, next) =>
                    {
                        // A rebalance that has begun meanwhile tells the member its new id, and writes it with the next assignment.
                        if (
                            !groups.IsCurrent(group)
                            || group.State != ClassicGroupState.Stable
                            || group.Find(member.MemberId) is not { AwaitingJoin: not null } current
                        )
                            return;
                        if (error == ErrorCode.None)
                            Replaced(group, current, formerLeader, version, next);
                        else
                            NotReplaced(group, current, former, error, next);
                    }
                );
                break;

            // The leader may be computing an assignment that contains only the former id.
            case ClassicGroupState.Stable
            or ClassicGroupState.CompletingRebalance:
                rebalance.Prepare(group, cause.AsArrival(), result);
                break;

            default:
                rebalance.CompleteJoinIfAllJoined(group, result);
                break;
        }
    }

    /// <summary>
    /// Returns whether a member was to give up partitions and join again, so that others get them. After its restart it knows nothing of that,
    /// and nobody would read them.
    /// </summary>
    private static bool OwesRebalance(ClassicGroup group, ClassicMember former) =>
        group.UsesConsumerProtocol && EmbeddedProtocol.TakesPartitions(former.Assignment, former.Metadata(group.ProtocolName!));

    /// <summary>Returns whether a member subscribes to other topics than before its restart, which Kafka ignores (KAFKA-12759).</summary>
    private static bool HasOtherTopics(ClassicGroup group, ClassicMember former, ClassicMember member)
    {
        HashSet<string> before = [],
            after = [];
        return group.UsesConsumerProtocol
            && ConsumerSubscription.TryReadTopics(former.Metadata(group.ProtocolName!), before)
            && ConsumerSubscription.TryReadTopics(member.Metadata(group.ProtocolName!), after)
            && !before.SetEquals(after);
    }

    /// <summary>Answers the member after its new id has been written.</summary>
    private void Replaced(ClassicGroup group, ClassicMember member, string? formerLeader, short version, CoordinatorResult result)
    {
        JoinGroupResponse response =
            version < SkipsAssignmentSince
                ? JoinGroupReplies.Joined(group, member.MemberId, formerLeader, listMembers: false)
                : JoinGroupReplies.Joined(group, member.MemberId);
        response.SkipAssignment = version >= SkipsAssignmentSince && group.IsLeader(member.MemberId);
        ParkedRequests.AnswerJoin(group, member, () => response, result);

        // The session timer may have fired while the request was parked, without effect.
        rebalance.RenewSession(group, member, result);
    }

    /// <summary>Restores the member with its former id after the new one could not be written.</summary>
    private void NotReplaced(ClassicGroup group, ClassicMember member, ClassicMember former, ErrorCode error, CoordinatorResult result)
    {
        ParkedRequests.Refuse(group, member, JoinGroupReplies.UnknownMemberId, error, result);
        result.CancelTimer(new SessionTimer(group.GroupId, member.MemberId));
        ClassicMember restored = group.Replace(member, former.MemberId);
        group.Update(restored, former.Protocols, former.RebalanceTimeoutMs, former.SessionTimeoutMs);
        rebalance.RenewSession(group, restored, result);
    }
}
