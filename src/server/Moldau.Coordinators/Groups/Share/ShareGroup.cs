using System.Collections.Immutable;
using Moldau.Coordinators.Groups.Offsets;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Share;

/// <summary>Represents a share group (KIP-932), as its records describe it. Immutable: <see cref="With(CoordinatorRecord)"/> applies a record.</summary>
internal sealed record ShareGroup(string GroupId) : IGroup
{
    public GroupType Type => GroupType.Share;

    public string ProtocolType => Type.Name();

    public string State => IsEmpty ? "Empty" : "Stable";

    public bool IsEmpty => Members.Count == 0;

    /// <summary>Gets an estimate of the memory that the group takes.</summary>
    public long Bytes => StateSizes.AssignedGroup + StateSizes.Of(GroupId) + (long)StateSizes.Member * (Members.Count + Topics.Count);

    public bool ExpiresWithOffsets => false;

    /// <summary>Gets the group epoch, which increases when members, subscriptions, topics or offsets change.</summary>
    public int Epoch { get; init; } = 1;

    /// <summary>Gets the hash of the topics that members subscribe to, by which a change is noticed.</summary>
    public long TopicsHash { get; init; }

    /// <summary>Gets the group epoch of the last assignment.</summary>
    public int AssignmentEpoch { get; init; } = 1;

    /// <summary>Gets when the last assignment was made; 0 if there is none.</summary>
    public long AssignmentTimestampMs { get; init; }

    public ImmutableSortedDictionary<string, ShareMember> Members { get; init; } =
        ImmutableSortedDictionary.Create<string, ShareMember>(StringComparer.Ordinal);

    /// <summary>Gets the topics that the share coordinator has a state for.</summary>
    public ImmutableSortedDictionary<Uuid, ShareTopic> Topics { get; init; } = ImmutableSortedDictionary<Uuid, ShareTopic>.Empty;

    /// <summary>Gets the names of the topics that members subscribe to, in ordinal order.</summary>
    public IEnumerable<string> SubscribedTopics =>
        Members.Values.SelectMany(static member => member.Topics).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal);

    /// <summary>Returns the cost of the assignment that the members have as their targets.</summary>
    public AssignmentCost LastAssignment() =>
        AssignmentCost.OfPartitions(Members.Values.Select(static member => (member.Topics.Count, member.Target.Values)));

    /// <summary>Returns the group after a record of it, which does not delete the group.</summary>
    public ShareGroup With(CoordinatorRecord record) =>
        (record.Key, record.Value) switch
        {
            (_, ShareGroupMetadataValue value) => this with { Epoch = value.Epoch, TopicsHash = value.MetadataHash },
            (_, ShareGroupTargetAssignmentMetadataValue value) => this with
            {
                AssignmentEpoch = value.AssignmentEpoch,
                AssignmentTimestampMs = value.AssignmentTimestamp,
            },
            (_, ShareGroupStatePartitionMetadataValue value) => this with { Topics = ShareGroupRecords.TopicsOf(value) },
            (ShareGroupStatePartitionMetadataKey, null) => this with { Topics = Topics.Clear() },
            (ShareGroupMemberMetadataKey key, null) => this with { Members = Members.Remove(key.MemberId) },
            (ShareGroupMemberMetadataKey key, ShareGroupMemberMetadataValue value) => With(key.MemberId, member =>
                member with
                {
                    Rack = value.RackId,
                    ClientId = value.ClientId,
                    ClientHost = value.ClientHost,
                    Topics = [.. value.SubscribedTopicNames],
                }
            ),
            // A tombstone may outlive its member.
            (ShareGroupTargetAssignmentMemberKey key, null) when !Members.ContainsKey(key.MemberId) => this,
            (ShareGroupTargetAssignmentMemberKey key, _) => With(key.MemberId, member =>
                member with
                {
                    Target = ShareGroupRecords.AssignmentOf((ShareGroupTargetAssignmentMemberValue?)record.Value),
                }
            ),
            (ShareGroupCurrentMemberAssignmentKey key, ShareGroupCurrentMemberAssignmentValue value) => With(key.MemberId, member =>
                member with
                {
                    Epoch = value.MemberEpoch,
                    FormerEpoch = value.PreviousMemberEpoch,
                    Current = ShareGroupRecords.AssignmentOf(value),
                }
            ),
            _ => this,
        };

    public bool IsSubscribedTo(string topic) => false;

    public long? RetentionStartMs(CommittedOffset offset) => null;

    // A share group has no committed offsets.
    public ErrorCode CheckCommit(OffsetCommitRequest request, short apiVersion) => ErrorCode.GroupIdNotFound;

    public ErrorCode CheckCommitInTransaction(OffsetCommitRequest request, short apiVersion) => ErrorCode.GroupIdNotFound;

    public ErrorCode CheckFetch(OffsetFetchRequest.OffsetFetchRequestGroup request) => ErrorCode.GroupIdNotFound;

    public ErrorCode CheckOffsetDelete() => ErrorCode.GroupIdNotFound;

    // The states of its partitions are deleted before, by another request: another group with the same id would find them.
    public ErrorCode CheckDelete() =>
        !IsEmpty ? ErrorCode.NonEmptyGroup
        : Topics.Count > 0 ? ErrorCode.GroupDeletionFailed
        : ErrorCode.None;

    public void AppendTombstones(CoordinatorResult result)
    {
        foreach (string memberId in Members.Keys)
            ShareGroupRecords.AppendMemberTombstones(GroupId, memberId, result);
        result.Append(CoordinatorRecord.Tombstone(new ShareGroupTargetAssignmentMetadataKey { GroupId = GroupId }));
        result.Append(CoordinatorRecord.Tombstone(new ShareGroupStatePartitionMetadataKey { GroupId = GroupId }));
        result.Append(CoordinatorRecord.Tombstone(new ShareGroupMetadataKey { GroupId = GroupId }));
    }

    private ShareGroup With(string memberId, Func<ShareMember, ShareMember> change)
    {
        ShareMember before = Members.GetValueOrDefault(memberId) ?? new ShareMember();
        return this with { Members = Members.SetItem(memberId, change(before)) };
    }
}
