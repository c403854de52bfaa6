using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Share;

/// <summary>Handles ShareGroupDescribe for one group.</summary>
internal static class ShareGroupDescription
{
    public static ShareGroupDescribeResponse.DescribedGroup Of(ShareGroup group, string assignor, IClusterView cluster)
    {
        var described = new ShareGroupDescribeResponse.DescribedGroup
        {
            GroupId = group.GroupId,
            GroupState = group.State,
            GroupEpoch = group.Epoch,
            AssignmentEpoch = group.AssignmentEpoch,
            AssignorName = assignor,
        };
        foreach ((string memberId, ShareMember member) in group.Members)
        {
            var entry = new ShareGroupDescribeResponse.Member
            {
                MemberId = memberId,
                RackId = member.Rack,
                MemberEpoch = member.Epoch,
                ClientId = member.ClientId,
                ClientHost = member.ClientHost,
                SubscribedTopicNames = [.. member.Topics],
            };
            foreach ((Uuid topicId, int[] partitions) in member.Current.OrderBy(static topic => topic.Key))
            {
                // Topics that have been deleted are left out.
                if (cluster.Find(topicId) is { } topic)
                    entry.Assignment.TopicPartitions.Add(
                        new()
                        {
                            TopicId = topicId,
                            TopicName = topic.Name,
                            Partitions = [.. partitions],
                        }
                    );
            }

            described.Members.Add(entry);
        }

        return described;
    }

    public static ShareGroupDescribeResponse.DescribedGroup Refused(string groupId, ErrorCode error, string? message = null) =>
        new()
        {
            GroupId = groupId,
            ErrorCode = (short)error,
            ErrorMessage = message,
        };
}
