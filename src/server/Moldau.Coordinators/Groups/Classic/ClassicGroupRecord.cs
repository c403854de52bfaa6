using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Classic;

/// <summary>Represents the record of a classic group.</summary>
internal sealed class ClassicGroupRecord(GroupMetadataValue value)
{
    /// <summary>Gets the record's value.</summary>
    public GroupMetadataValue Value { get; } = value;

    /// <summary>Gets an estimate of the memory that the record takes, with the group that is created from it.</summary>
    public long Bytes { get; } =
        2 * StateSizes.Group
        + value.Members.Sum(static member => StateSizes.Member + 2L * (member.Subscription.Length + member.Assignment.Length));

    public int Generation => Value.Generation;

    public string? ProtocolType => string.IsNullOrEmpty(Value.ProtocolType) ? null : Value.ProtocolType;

    public string? ProtocolName => Value.Protocol;

    public string? LeaderId => Value.Leader;

    public long StateTimestampMs => Value.CurrentStateTimestamp;

    public bool HasMembers => Value.Members.Count > 0;

    /// <summary>Creates the members. The record has only one protocol for each, the one that the group has selected.</summary>
    public IReadOnlyList<ClassicMember> CreateMembers()
    {
        var members = new List<ClassicMember>(Value.Members.Count);
        foreach (GroupMetadataValue.MemberMetadata member in Value.Members)
        {
            members.Add(
                new ClassicMember(member.MemberId, member.GroupInstanceId, member.ClientId, member.ClientHost, Value.ProtocolType)
                {
                    // Records before version 1 have no rebalance timeout: the session timeout applied to both.
                    RebalanceTimeoutMs = member.RebalanceTimeout == -1 ? member.SessionTimeout : member.RebalanceTimeout,
                    SessionTimeoutMs = member.SessionTimeout,
                    Protocols = [new MemberProtocol(Value.Protocol ?? "", member.Subscription)],
                    Assignment = member.Assignment,
                }
            );
        }

        return members;
    }
}
