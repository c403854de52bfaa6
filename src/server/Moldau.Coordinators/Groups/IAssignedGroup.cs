using Moldau.Coordinators.Groups.Offsets;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;

namespace Moldau.Coordinators.Groups;

/// <summary>Represents a group whose members get their assignment from the coordinator, and not from one of them.</summary>
internal interface IAssignedGroup : IGroup
{
    /// <summary>
    /// Gets or sets the latest timestamp of the group's records, those of offsets aside. For an empty group that is when its last member left:
    /// each departure begins an epoch, also in Kafka, and compaction keeps the record of the last one.
    /// </summary>
    long ChangedMs { get; set; }

    int MemberCount { get; }

    /// <summary>Gets an estimate of the memory that the group takes. Takes constant time.</summary>
    long Bytes { get; }

    bool HasMember(string memberId);

    /// <summary>Called after a load. If the records have no time, or one that is yet to come, the retention of offsets begins now.</summary>
    void OnLoaded(long nowMs) => ChangedMs = ChangedMs > 0 ? Math.Min(ChangedMs, nowMs) : nowMs;

    long? IGroup.RetentionStartMs(CommittedOffset offset) =>
        IsEmpty ? Math.Max(ChangedMs, offset.CommitTimestampMs) : offset.CommitTimestampMs;

    ErrorCode IGroup.CheckOffsetDelete() => ErrorCode.None;

    ErrorCode IGroup.CheckDelete() => IsEmpty ? ErrorCode.None : ErrorCode.NonEmptyGroup;

    /// <summary>Applies a record, except the tombstone of the group.</summary>
    void Replay(CoordinatorRecord record);
}
