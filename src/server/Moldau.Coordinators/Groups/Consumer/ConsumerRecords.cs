using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Consumer;

/// <summary>Creates the records of consumer groups.</summary>
internal static class ConsumerRecords
{
    public static CoordinatorRecord Group(string groupId, int epoch, long metadataHash) =>
        new(GroupKey(groupId), new ConsumerGroupMetadataValue { Epoch = epoch, MetadataHash = metadataHash }, 0);

    public static CoordinatorRecord GroupTombstone(string groupId) => CoordinatorRecord.Tombstone(GroupKey(groupId));

    /// <summary>Deletes what releases before 4.1 have written instead of the metadata hash.</summary>
    public static CoordinatorRecord PartitionMetadataTombstone(string groupId) =>
        CoordinatorRecord.Tombstone(new ConsumerGroupPartitionMetadataKey { GroupId = groupId });

    public static CoordinatorRecord Member(string groupId, string memberId, ConsumerGroupMemberMetadataValue value) =>
        new(MemberKey(groupId, memberId), value, 0);

    public static CoordinatorRecord MemberTombstone(string groupId, string memberId) =>
        CoordinatorRecord.Tombstone(MemberKey(groupId, memberId));

    public static CoordinatorRecord AssignmentEpoch(string groupId, int epoch, long timestampMs) =>
        new(
            AssignmentEpochKey(groupId),
            new ConsumerGroupTargetAssignmentMetadataValue { AssignmentEpoch = epoch, AssignmentTimestamp = timestampMs },
            0
        );

    public static CoordinatorRecord AssignmentEpochTombstone(string groupId) => CoordinatorRecord.Tombstone(AssignmentEpochKey(groupId));

    public static CoordinatorRecord Target(string groupId, string memberId, IReadOnlyDictionary<Uuid, int[]> partitions)
    {
        var value = new ConsumerGroupTargetAssignmentMemberValue();
        foreach ((Uuid topic, int[] ofTopic) in partitions.OrderBy(static topic => topic.Key))
        {
            value.TopicPartitions.Add(
                new ConsumerGroupTargetAssignmentMemberValue.TopicPartition { TopicId = topic, Partitions = [.. ofTopic] }
            );
        }

        return new CoordinatorRecord(TargetKey(groupId, memberId), value, 0);
    }

    public static CoordinatorRecord TargetTombstone(string groupId, string memberId) =>
        CoordinatorRecord.Tombstone(TargetKey(groupId, memberId));

    public static CoordinatorRecord Assignment(string groupId, string memberId, MemberAssignment assignment) =>
        new(AssignmentKey(groupId, memberId), assignment.ToRecord(), 0);

    public static CoordinatorRecord AssignmentTombstone(string groupId, string memberId) =>
        CoordinatorRecord.Tombstone(AssignmentKey(groupId, memberId));

    /// <summary>Returns the record of the topics that a regular expression matches.</summary>
    public static CoordinatorRecord Regex(string groupId, string regex, IEnumerable<string> topics, long timestampMs) =>
        new(
            RegexKey(groupId, regex),
            // The version is the offset of Kafka's metadata image. With 0 a Kafka broker that takes over matches the topics again.
            new ConsumerGroupRegularExpressionValue { Topics = [.. topics.Order(StringComparer.Ordinal)], Timestamp = timestampMs },
            0
        );

    public static CoordinatorRecord RegexTombstone(string groupId, string regex) => CoordinatorRecord.Tombstone(RegexKey(groupId, regex));

    private static ConsumerGroupMetadataKey GroupKey(string groupId) => new() { GroupId = groupId };

    private static ConsumerGroupMemberMetadataKey MemberKey(string groupId, string memberId) =>
        new() { GroupId = groupId, MemberId = memberId };

    private static ConsumerGroupTargetAssignmentMetadataKey AssignmentEpochKey(string groupId) => new() { GroupId = groupId };

    private static ConsumerGroupTargetAssignmentMemberKey TargetKey(string groupId, string memberId) =>
        new() { GroupId = groupId, MemberId = memberId };

    private static ConsumerGroupCurrentMemberAssignmentKey AssignmentKey(string groupId, string memberId) =>
        new() { GroupId = groupId, MemberId = memberId };

    private static ConsumerGroupRegularExpressionKey RegexKey(string groupId, string regex) =>
        new() { GroupId = groupId, RegularExpression = regex };
}
