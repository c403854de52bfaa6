using Moldau.Client.Clusters;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Admin;

/// <summary>
/// Describes groups whose assignment the coordinator computes: consumer groups (KIP-848), share groups (KIP-932) and streams groups
/// (KIP-1071). Each type has an API of its own, which does not find the groups of the others.
/// </summary>
internal sealed class TypedGroupDescriptions(AdminRequests requests)
{
    /// <summary>
    /// Returns the description of a group; null if it has the classic protocol, does not exist, or the broker supports none of the others.
    /// </summary>
    public async Task<GroupDescription?> FindAsync(string group, int coordinator, CancellationToken cancellation) =>
        await FindAsync(
            group,
            ApiKey.ConsumerGroupDescribe,
            new ConsumerGroupDescribeRequest { GroupIds = [group] },
            static response => response.Groups is [var found] ? (ErrorCode)found.ErrorCode : ErrorCode.UnknownServerError,
            response => Read(response.Groups[0], coordinator),
            cancellation
        )
        ?? await FindAsync(
            group,
            ApiKey.ShareGroupDescribe,
            new ShareGroupDescribeRequest { GroupIds = [group] },
            static response => response.Groups is [var found] ? (ErrorCode)found.ErrorCode : ErrorCode.UnknownServerError,
            response => Read(response.Groups[0], coordinator),
            cancellation
        )
        ?? await FindAsync(
            group,
            ApiKey.StreamsGroupDescribe,
            new StreamsGroupDescribeRequest { GroupIds = [group] },
            static response => response.Groups is [var found] ? (ErrorCode)found.ErrorCode : ErrorCode.UnknownServerError,
            response => Read(response.Groups[0], coordinator),
            cancellation
        );

    private async Task<GroupDescription?> FindAsync<TResponse>(
        string group,
        ApiKey api,
        IRequest<TResponse> request,
        Func<TResponse, ErrorCode> error,
        Func<TResponse, GroupDescription> read,
        CancellationToken cancellation
    )
        where TResponse : class, IResponse, new()
    {
        try
        {
            return read(
                await requests.CoordinatorAsync($"group '{group}'", CoordinatorKey.Group(group), api, _ => request, error, cancellation)
            );
        }
        catch (KafkaException e) when (e.Code is ErrorCode.UnsupportedVersion or ErrorCode.GroupIdNotFound or ErrorCode.InvalidRequest)
        {
            return null;
        }
    }

    private static GroupDescription Read(ConsumerGroupDescribeResponse.DescribedGroup group, int coordinator) =>
        new(
            group.GroupId,
            ErrorCode.None,
            group.GroupState,
            "consumer",
            group.AssignorName,
            coordinator,
            [
                .. group.Members.Select(static member => new MemberDescription(
                    member.MemberId,
                    member.InstanceId,
                    member.ClientId,
                    member.ClientHost,
                    [
                        .. from topic in member.Assignment.TopicPartitions
                        from partition in topic.Partitions
                        select new TopicPartition(topic.TopicName, partition),
                    ]
                )
                {
                    Epoch = member.MemberEpoch,
                    Subscription = [.. member.SubscribedTopicNames],
                }),
            ]
        )
        {
            Type = "consumer",
        };

    private static GroupDescription Read(ShareGroupDescribeResponse.DescribedGroup group, int coordinator) =>
        new(
            group.GroupId,
            ErrorCode.None,
            group.GroupState,
            "share",
            group.AssignorName,
            coordinator,
            [
                .. group.Members.Select(static member => new MemberDescription(
                    member.MemberId,
                    null,
                    member.ClientId,
                    member.ClientHost,
                    [
                        .. from topic in member.Assignment.TopicPartitions
                        from partition in topic.Partitions
                        select new TopicPartition(topic.TopicName, partition),
                    ]
                )
                {
                    Epoch = member.MemberEpoch,
                    Subscription = [.. member.SubscribedTopicNames],
                }),
            ]
        )
        {
            Type = "share",
        };

    private static GroupDescription Read(StreamsGroupDescribeResponse.DescribedGroup group, int coordinator)
    {
        Dictionary<string, string[]> sources = (group.Topology?.Subtopologies ?? []).ToDictionary(
            static part => part.SubtopologyId,
            static part => (string[])[.. part.SourceTopics, .. part.RepartitionSourceTopics.Select(static topic => topic.Name)],
            StringComparer.Ordinal
        );
        return new GroupDescription(
            group.GroupId,
            ErrorCode.None,
            group.GroupState,
            "streams",
            group.AssignorName ?? "",
            coordinator,
            [
                .. group.Members.Select(member => new MemberDescription(
                    member.MemberId,
                    member.InstanceId,
                    member.ClientId,
                    member.ClientHost,
                    [
                        .. from task in member.Assignment.ActiveTasks
                        from topic in sources.GetValueOrDefault(task.SubtopologyId) ?? []
                        from partition in task.Partitions
                        select new TopicPartition(topic, partition),
                    ]
                )
                {
                    Epoch = member.MemberEpoch,
                    Tasks =
                    [
                        .. Read(StreamsTaskRole.Active, member.Assignment.ActiveTasks),
                        .. Read(StreamsTaskRole.Standby, member.Assignment.StandbyTasks),
                        .. Read(StreamsTaskRole.Warmup, member.Assignment.WarmupTasks),
                    ],
                }),
            ]
        )
        {
            Type = "streams",
        };
    }

    private static IEnumerable<StreamsTask> Read(StreamsTaskRole role, IEnumerable<StreamsGroupDescribeResponse.TaskIds> tasks) =>
        from task in tasks
        from partition in task.Partitions
        select new StreamsTask(role, task.SubtopologyId, partition);
}
