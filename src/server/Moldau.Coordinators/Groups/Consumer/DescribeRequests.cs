using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Described = Moldau.Protocol.Messages.ConsumerGroupDescribeResponse;

namespace Moldau.Coordinators.Groups.Consumer;

/// <summary>Handles ConsumerGroupDescribe for one group.</summary>
internal sealed class DescribeRequests(IShardContext context, GroupDirectory directory, ConsumerRebalance rebalance)
{
    private const sbyte ClassicMember = 0,
        ConsumerMemberType = 1;

    public static Described.DescribedGroup Refused(string groupId, ErrorCode error, string? message = null) =>
        new()
        {
            GroupId = groupId,
            ErrorCode = (short)error,
            ErrorMessage = message,
        };

    public Described.DescribedGroup Describe(string groupId)
    {
        IGroup? found = directory.Find(groupId);
        if (found is not ConsumerGroup group)
        {
            string message = found is null ? $"Group {groupId} not found." : $"Group {groupId} is not a consumer group.";
            return Refused(groupId, ErrorCode.GroupIdNotFound, message);
        }

        var described = new Described.DescribedGroup
        {
            GroupId = groupId,
            GroupState = group.State,
            GroupEpoch = group.Epoch,
            AssignmentEpoch = group.AssignmentEpoch,
            AssignorName = rebalance.AssignorOf(group),
        };
        foreach (ConsumerMember member in group.Members())
            described.Members.Add(Describe(group, member));
        return described;
    }

    private Described.Member Describe(ConsumerGroup group, ConsumerMember member)
    {
        ConsumerGroupMemberMetadataValue metadata = member.Metadata;
        return new Described.Member
        {
            MemberId = member.Id,
            InstanceId = metadata.InstanceId,
            RackId = metadata.RackId,
            MemberEpoch = member.Assignment.Epoch,
            ClientId = metadata.ClientId,
            ClientHost = metadata.ClientHost,
            SubscribedTopicNames = [.. metadata.SubscribedTopicNames],
            SubscribedTopicRegex = metadata.SubscribedTopicRegex,
            // The member is responsible for the partitions that it has to give up until it has.
            Assignment = Describe(member.Assignment.Held),
            TargetAssignment = Describe(group.TargetPartitionsOf(member.Id)),
            MemberType = member.UsesClassicProtocol ? ClassicMember : ConsumerMemberType,
        };
    }

    private Described.AssignmentEntry Describe(IEnumerable<TopicIdPartition> partitions)
    {
        var assignment = new Described.AssignmentEntry();
        foreach (var topic in partitions.GroupBy(static partition => partition.TopicId).OrderBy(static topic => topic.Key))
        {
            if (context.Cluster.Find(topic.Key) is not { } existing)
                continue;
            assignment.TopicPartitions.Add(
                new Described.TopicPartitionsEntry
                {
                    TopicId = topic.Key,
                    TopicName = existing.Name,
                    Partitions = [.. topic.Select(static partition => partition.Partition).Order()],
                }
            );
        }

        return assignment;
    }
}
