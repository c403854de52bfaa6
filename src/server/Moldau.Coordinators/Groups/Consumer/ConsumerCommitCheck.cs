using Moldau.Coordinators.Groups.Offsets;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Consumer;

/// <summary>Checks who may commit the offsets of a consumer group.</summary>
internal static class ConsumerCommitCheck
{
    /// <summary>The first version of OffsetCommit with member epochs (KIP-848).</summary>
    public const short MemberEpochSince = 9;

    /// <summary>The first version of TxnOffsetCommit with STALE_MEMBER_EPOCH (KIP-1319).</summary>
    public const short MemberEpochInTransactionsSince = 6;

    public static ErrorCode Check(ConsumerGroup group, OffsetCommitRequest request, short apiVersion)
    {
        if (request.GenerationIdOrMemberEpoch < 0 && group.IsEmpty)
            return ErrorCode.None;
        if (group.Find(request.MemberId) is not { } member)
            return ErrorCode.UnknownMemberId;
        return !member.UsesClassicProtocol && apiVersion < MemberEpochSince ? ErrorCode.UnsupportedVersion : CheckEpoch(member, request);
    }

    public static ErrorCode CheckInTransaction(ConsumerGroup group, OffsetCommitRequest request, short apiVersion)
    {
        if (!OffsetCommitOperation.NamesMember(request) || (request.GenerationIdOrMemberEpoch < 0 && group.IsEmpty))
            return ErrorCode.None;
        if (group.Find(request.MemberId) is not { } member)
            return ErrorCode.UnknownMemberId;
        ErrorCode error = CheckEpoch(member, request);
        return error == ErrorCode.StaleMemberEpoch && apiVersion < MemberEpochInTransactionsSince ? ErrorCode.IllegalGeneration : error;
    }

    /// <summary>Returns the error for a member that is not in the epoch of its request.</summary>
    public static ErrorCode StaleEpoch(ConsumerMember member) =>
        member.UsesClassicProtocol ? ErrorCode.IllegalGeneration : ErrorCode.StaleMemberEpoch;

    /// <summary>
    /// A member may be one heartbeat behind: its commit counts if it has all partitions, and had them in the epoch of the request already
    /// (KIP-1251).
    /// </summary>
    private static ErrorCode CheckEpoch(ConsumerMember member, OffsetCommitRequest request)
    {
        int epoch = request.GenerationIdOrMemberEpoch;
        if (epoch == member.Assignment.Epoch)
            return ErrorCode.None;
        if (epoch > member.Assignment.Epoch)
            return StaleEpoch(member);
        foreach (OffsetCommitRequest.OffsetCommitRequestTopic topic in request.Topics)
        {
            foreach (OffsetCommitRequest.OffsetCommitRequestPartition partition in topic.Partitions)
            {
                int? assigned = member.Assignment.EpochOf(new TopicIdPartition(topic.TopicId, partition.PartitionIndex));
                if (assigned is null || epoch < assigned)
                    return StaleEpoch(member);
            }
        }

        return ErrorCode.None;
    }
}
