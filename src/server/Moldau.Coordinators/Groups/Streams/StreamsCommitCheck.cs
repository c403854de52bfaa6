using Moldau.Coordinators.Groups.Consumer;
using Moldau.Coordinators.Groups.Offsets;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Streams;

/// <summary>Checks who may commit the offsets of a streams group.</summary>
internal static class StreamsCommitCheck
{
    public static ErrorCode Check(StreamsGroup group, OffsetCommitRequest request, short apiVersion)
    {
        if (request.GenerationIdOrMemberEpoch < 0 && group.IsEmpty)
            return ErrorCode.None;
        if (group.Find(request.MemberId) is not { } member)
            return ErrorCode.UnknownMemberId;
        return apiVersion < ConsumerCommitCheck.MemberEpochSince ? ErrorCode.UnsupportedVersion : CheckEpoch(group, member, request);
    }

    public static ErrorCode CheckInTransaction(StreamsGroup group, OffsetCommitRequest request, short apiVersion)
    {
        if (!OffsetCommitOperation.NamesMember(request) || (request.GenerationIdOrMemberEpoch < 0 && group.IsEmpty))
            return ErrorCode.None;
        if (group.Find(request.MemberId) is not { } member)
            return ErrorCode.UnknownMemberId;
        ErrorCode error = CheckEpoch(group, member, request);
        return error != ErrorCode.None && apiVersion < ConsumerCommitCheck.MemberEpochInTransactionsSince
            ? ErrorCode.IllegalGeneration
            : error;
    }

    /// <summary>
    /// A member may be one heartbeat behind: its commit counts if it has all tasks whose topics it commits, and had them in the epoch of the
    /// request already (KIP-1251).
    /// </summary>
    private static ErrorCode CheckEpoch(StreamsGroup group, StreamsMember member, OffsetCommitRequest request)
    {
        int epoch = request.GenerationIdOrMemberEpoch;
        if (epoch == member.Tasks.Epoch)
            return ErrorCode.None;
        if (epoch > member.Tasks.Epoch)
            return ErrorCode.StaleMemberEpoch;
        foreach (OffsetCommitRequest.OffsetCommitRequestTopic topic in request.Topics)
        {
            string? subtopology = group.SubtopologyOf(topic.Name);
            foreach (OffsetCommitRequest.OffsetCommitRequestPartition partition in topic.Partitions)
            {
                int? assigned = subtopology is null ? null : member.Tasks.EpochOf(new TaskId(subtopology, partition.PartitionIndex));
                if (assigned is null || epoch < assigned)
                    return ErrorCode.StaleMemberEpoch;
            }
        }

        return ErrorCode.None;
    }
}
