using Moldau.Coordinators.Groups.Offsets;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups;

/// <summary>Represents a group of any type, as far as requests need it that do not depend on the type.</summary>
internal interface IGroup
{
    string GroupId { get; }

    GroupType Type { get; }

    /// <summary>Gets the protocol type that ListGroups returns.</summary>
    string ProtocolType { get; }

    /// <summary>Gets the state that ListGroups returns.</summary>
    string State { get; }

    /// <summary>Gets whether the group has no members.</summary>
    bool IsEmpty { get; }

    /// <summary>Gets whether the group is deleted when it is empty and its last offset has expired.</summary>
    bool ExpiresWithOffsets { get; }

    /// <summary>Returns whether members subscribe to a topic, so that its offsets are neither deleted nor expire.</summary>
    bool IsSubscribedTo(string topic);

    /// <summary>Returns the partitions in which members are expected to commit offsets.</summary>
    IEnumerable<TopicPartition> AssignedPartitions(IClusterView cluster) => [];

    /// <summary>Returns the time from which the retention of an offset counts; null if it cannot expire now.</summary>
    long? RetentionStartMs(CommittedOffset offset);

    /// <summary>Checks an OffsetCommit.</summary>
    ErrorCode CheckCommit(OffsetCommitRequest request, short apiVersion);

    /// <summary>
    /// Checks a TxnOffsetCommit. Producers commit offsets with the member id and generation of their consumer (KIP-447). Older ones send
    /// neither. The state of a rebalance does not matter: only the end of the transaction tells whether the offsets count.
    /// </summary>
    ErrorCode CheckCommitInTransaction(OffsetCommitRequest request, short apiVersion);

    /// <summary>Checks one partition of a commit whose request has passed the other checks.</summary>
    ErrorCode CheckPartition(OffsetCommitRequest request, Uuid topicId, int partition, short apiVersion) => ErrorCode.None;

    /// <summary>Checks an OffsetFetch.</summary>
    ErrorCode CheckFetch(OffsetFetchRequest.OffsetFetchRequestGroup request);

    /// <summary>Checks an OffsetDelete, apart from the topics that members subscribe to.</summary>
    ErrorCode CheckOffsetDelete();

    /// <summary>Checks a DeleteGroups.</summary>
    ErrorCode CheckDelete();

    /// <summary>Renews the session of a member that has committed offsets, if that counts as a heartbeat.</summary>
    void RenewSession(string memberId, CoordinatorResult result) { }

    /// <summary>Deletes all records of the group, except those of its offsets.</summary>
    void AppendTombstones(CoordinatorResult result);
}
