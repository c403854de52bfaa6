using Moldau.Coordinators.Groups.Consumer;
using Moldau.Coordinators.Groups.Offsets;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Classic;

/// <summary>Represents a classic group in the directory of groups.</summary>
internal sealed class ClassicGroupEntry(ClassicGroup group) : IGroup
{
    public string GroupId => group.GroupId;

    public GroupType Type => GroupType.Classic;

    public string ProtocolType => group.ProtocolType ?? "";

    public string State => group.State.ToString();

    public bool IsEmpty => group.IsEmpty;

    public bool ExpiresWithOffsets => group.IsEmpty && group.PendingMemberCount == 0;

    public bool IsSubscribedTo(string topic) => group.IsSubscribedTo(topic);

    public IEnumerable<TopicPartition> AssignedPartitions(IClusterView cluster) =>
        group.UsesConsumerProtocol
            ? TopicIdPartition.Named(
                group.Members.SelectMany(member => EmbeddedProtocol.ReadAssignment(member.Assignment, cluster) ?? []),
                cluster
            )
            : [];

    /// <summary>
    /// If the group has members, the topics they subscribe to must be known, which is so in stable consumer groups only. In an empty group
    /// the retention time begins when the last member has left, or with a later commit: otherwise offsets that an administrator has reset, or
    /// that a consumer without membership goes on committing, would be deleted soon after.
    /// </summary>
    public long? RetentionStartMs(CommittedOffset offset)
    {
        bool canExpire =
            group.ProtocolType is null
            || group.IsEmpty
            || (group is { UsesConsumerProtocol: true, State: ClassicGroupState.Stable } && group.SubscribedTopics is not null);
        if (!canExpire)
            return null;
        bool sinceEmpty = group.ProtocolType is not null && group.IsEmpty;
        return sinceEmpty ? Math.Max(group.StateTimestampMs, offset.CommitTimestampMs) : offset.CommitTimestampMs;
    }

    /// <summary>
    /// Members commit with their member id and generation. Commits without a generation are accepted while the group is empty: consumers
    /// that assign partitions themselves send them, and administrators who reset offsets.
    /// </summary>
    public ErrorCode CheckCommit(OffsetCommitRequest request, short apiVersion)
    {
        if (request.GenerationIdOrMemberEpoch < 0 && group.IsEmpty)
            return ErrorCode.None;
        if (!OffsetCommitOperation.NamesMember(request))
            return ErrorCode.UnknownMemberId;
        ErrorCode error = CheckMember(request);

        // The member does not have the assignment of this generation yet, so that its offsets belong to the last one.
        return error == ErrorCode.None && group.State == ClassicGroupState.CompletingRebalance ? ErrorCode.RebalanceInProgress : error;
    }

    public ErrorCode CheckCommitInTransaction(OffsetCommitRequest request, short apiVersion) =>
        !OffsetCommitOperation.NamesMember(request) || (request.GenerationIdOrMemberEpoch < 0 && group.IsEmpty)
            ? ErrorCode.None
            : CheckMember(request);

    public ErrorCode CheckFetch(OffsetFetchRequest.OffsetFetchRequestGroup request) => ErrorCode.None;

    /// <summary>
    /// Offsets of a group with members can be deleted only if its members are consumers, for topics to which they do not subscribe
    /// (KIP-496).
    /// </summary>
    public ErrorCode CheckOffsetDelete() => group.IsEmpty || group.UsesConsumerProtocol ? ErrorCode.None : ErrorCode.NonEmptyGroup;

    public ErrorCode CheckDelete() => group.IsEmpty ? ErrorCode.None : ErrorCode.NonEmptyGroup;

    public void RenewSession(string memberId, CoordinatorResult result)
    {
        if (group.Find(memberId) is { } member)
            result.SetTimer(new SessionTimer(group.GroupId, memberId), member.SessionTimeoutMs);
    }

    /// <summary>Deletes the record of the group. As in Kafka, a group that has only offsets gets a tombstone too.</summary>
    public void AppendTombstones(CoordinatorResult result) => result.Append(GroupRecords.GroupTombstone(group.GroupId));

    private ErrorCode CheckMember(OffsetCommitRequest request)
    {
        ErrorCode error = group.Validate(request.MemberId, request.GroupInstanceId);
        return error == ErrorCode.None && !group.IsCurrent(request.MemberId, request.GenerationIdOrMemberEpoch)
            ? ErrorCode.IllegalGeneration
            : error;
    }
}
