using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Classic;

/// <summary>Parks the JoinGroup and SyncGroup requests of members, and answers them.</summary>
internal static class ParkedRequests
{
    /// <summary>Answers a member's parked JoinGroup, if there is one.</summary>
    public static void AnswerJoin(ClassicGroup group, ClassicMember member, Func<JoinGroupResponse> response, CoordinatorResult result)
    {
        if (member.AwaitingJoin is not { } token)
            return;
        result.Answer(token, response());
        group.SetAwaitingJoin(member, null);
    }

    /// <summary>Answers a member's parked SyncGroup. Returns whether there was one.</summary>
    public static bool AnswerSync(ClassicMember member, SyncGroupResponse response, CoordinatorResult result)
    {
        if (member.AwaitingSync is not { } token)
            return false;
        result.Answer(token, response);
        member.AwaitingSync = null;
        return true;
    }

    /// <summary>Answers both with an error. The JoinGroup's client continues with the given member id.</summary>
    public static void Refuse(ClassicGroup group, ClassicMember member, string memberId, ErrorCode error, CoordinatorResult result)
    {
        AnswerJoin(group, member, () => JoinGroupReplies.Refused(memberId, error), result);
        AnswerSync(member, SyncGroupReplies.Refused(error), result);
    }

    /// <summary>
    /// Parks a JoinGroup. A former one, which the client has probably given up with its connection, is answered with REBALANCE_IN_PROGRESS.
    /// </summary>
    public static void ParkJoin(ClassicGroup group, ClassicMember member, ReplyToken token, CoordinatorResult result)
    {
        AnswerJoin(group, member, () => JoinGroupReplies.Refused(member.MemberId, ErrorCode.RebalanceInProgress), result);
        group.SetAwaitingJoin(member, token);
    }

    /// <summary>Parks a SyncGroup. A former one is answered as in <see cref="ParkJoin"/>.</summary>
    public static void ParkSync(ClassicMember member, ReplyToken token, CoordinatorResult result)
    {
        AnswerSync(member, SyncGroupReplies.Refused(ErrorCode.RebalanceInProgress), result);
        member.AwaitingSync = token;
    }
}
