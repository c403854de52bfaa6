using System.Collections.Immutable;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Share;

/// <summary>Creates and reads the records of share groups.</summary>
internal static class ShareGroupRecords
{
    /// <summary>Returns the id of the group that a record belongs to; null if it is not one of a share group.</summary>
    public static string? GroupOf(IMessage key) =>
        key switch
        {
            ShareGroupMetadataKey each => each.GroupId,
            ShareGroupMemberMetadataKey each => each.GroupId,
            ShareGroupTargetAssignmentMetadataKey each => each.GroupId,
            ShareGroupTargetAssignmentMemberKey each => each.GroupId,
            ShareGroupCurrentMemberAssignmentKey each => each.GroupId,
            ShareGroupStatePartitionMetadataKey each => each.GroupId,
            _ => null,
        };

    public static CoordinatorRecord Group(string groupId, int epoch, long topicsHash) =>
        new(new ShareGroupMetadataKey { GroupId = groupId }, new ShareGroupMetadataValue { Epoch = epoch, MetadataHash = topicsHash }, 0);

    public static CoordinatorRecord Member(string groupId, string memberId, ShareMember member) =>
        new(
            new ShareGroupMemberMetadataKey { GroupId = groupId, MemberId = memberId },
            new ShareGroupMemberMetadataValue
            {
                RackId = member.Rack,
                ClientId = member.ClientId,
                ClientHost = member.ClientHost,
                SubscribedTopicNames = [.. member.Topics],
            },
            0
        );

    public static CoordinatorRecord AssignmentEpoch(string groupId, int epoch, long timestampMs) =>
        new(
            new ShareGroupTargetAssignmentMetadataKey { GroupId = groupId },
            new ShareGroupTargetAssignmentMetadataValue { AssignmentEpoch = epoch, AssignmentTimestamp = timestampMs },
            0
        );

    public static CoordinatorRecord Target(string groupId, string memberId, IReadOnlyDictionary<Uuid, int[]> assignment) =>
        new(
            new ShareGroupTargetAssignmentMemberKey { GroupId = groupId, MemberId = memberId },
            new ShareGroupTargetAssignmentMemberValue
            {
                TopicPartitions =
                [
                    .. assignment.Select(static topic => new ShareGroupTargetAssignmentMemberValue.TopicPartition
                    {
                        TopicId = topic.Key,
                        Partitions = [.. topic.Value],
                    }),
                ],
            },
            0
        );

    /// <summary>Returns the record of the assignment that a member has.</summary>
    public static CoordinatorRecord Current(string groupId, string memberId, ShareMember member) =>
        new(
            new ShareGroupCurrentMemberAssignmentKey { GroupId = groupId, MemberId = memberId },
            new ShareGroupCurrentMemberAssignmentValue
            {
                MemberEpoch = member.Epoch,
                PreviousMemberEpoch = member.FormerEpoch,
                AssignedPartitions =
                [
                    .. member.Current.Select(static topic => new ShareGroupCurrentMemberAssignmentValue.TopicPartitions
                    {
                        TopicId = topic.Key,
                        Partitions = [.. topic.Value],
                    }),
                ],
            },
            0
        );

    /// <summary>Returns the record of the topics that the share coordinator has a state for.</summary>
    public static CoordinatorRecord Topics(string groupId, IEnumerable<KeyValuePair<Uuid, ShareTopic>> topics)
    {
        var value = new ShareGroupStatePartitionMetadataValue();
        foreach ((Uuid id, ShareTopic topic) in topics)
        {
            if (topic.Initializing.Count > 0)
                value.InitializingTopics.Add(Info(id, topic.Name, topic.Initializing));
            if (topic.Initialized.Count > 0)
                value.InitializedTopics.Add(Info(id, topic.Name, topic.Initialized));
            if (topic.IsDeleting)
                value.DeletingTopics.Add(new() { TopicId = id, TopicName = topic.Name });
        }

        return new CoordinatorRecord(new ShareGroupStatePartitionMetadataKey { GroupId = groupId }, value, 0);
    }

    public static ImmutableSortedDictionary<Uuid, ShareTopic> TopicsOf(ShareGroupStatePartitionMetadataValue value)
    {
        var topics = ImmutableSortedDictionary.CreateBuilder<Uuid, ShareTopic>();
        ShareTopic Find(Uuid id, string name) => topics.GetValueOrDefault(id) ?? new ShareTopic(name);
        foreach (var topic in value.InitializingTopics)
            topics[topic.TopicId] = Find(topic.TopicId, topic.TopicName) with { Initializing = [.. topic.Partitions.Order()] };
        foreach (var topic in value.InitializedTopics)
            topics[topic.TopicId] = Find(topic.TopicId, topic.TopicName) with { Initialized = [.. topic.Partitions.Order()] };
        foreach (var topic in value.DeletingTopics)
            topics[topic.TopicId] = Find(topic.TopicId, topic.TopicName) with { IsDeleting = true };
        return topics.ToImmutable();
    }

    public static IReadOnlyDictionary<Uuid, int[]> AssignmentOf(ShareGroupTargetAssignmentMemberValue? value) =>
        value?.TopicPartitions.ToDictionary(static topic => topic.TopicId, static topic => topic.Partitions.Order().ToArray())
        ?? ShareAssignment.None;

    public static IReadOnlyDictionary<Uuid, int[]> AssignmentOf(ShareGroupCurrentMemberAssignmentValue value) =>
        value.AssignedPartitions.ToDictionary(static topic => topic.TopicId, static topic => topic.Partitions.Order().ToArray());

    /// <summary>Deletes the records of a member. Kafka cannot load a partition in which a member is deleted before its assignments.</summary>
    public static void AppendMemberTombstones(string groupId, string memberId, CoordinatorResult result)
    {
        result.Append(CoordinatorRecord.Tombstone(new ShareGroupCurrentMemberAssignmentKey { GroupId = groupId, MemberId = memberId }));
        result.Append(CoordinatorRecord.Tombstone(new ShareGroupTargetAssignmentMemberKey { GroupId = groupId, MemberId = memberId }));
        result.Append(CoordinatorRecord.Tombstone(new ShareGroupMemberMetadataKey { GroupId = groupId, MemberId = memberId }));
    }

    private static ShareGroupStatePartitionMetadataValue.TopicPartitionsInfo Info(Uuid id, string name, IEnumerable<int> partitions) =>
        new()
        {
            TopicId = id,
            TopicName = name,
            Partitions = [.. partitions],
        };
}
