using System.Globalization;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Simulation.Tests.Groups.Watching;

/// <summary>
/// Reads the heartbeats of the three protocols, and what a member of a consumer group says and hears in the classic one: its generation is the
/// epoch. Partitions are named by their numbers: each group reads a single topic.
/// </summary>
internal static class HeartbeatReader
{
    /// <summary>Returns the group and the heartbeat; null for other requests.</summary>
    public static (string Group, Beat Beat)? Read(Exchange exchange) =>
        exchange.Request switch
        {
            ConsumerGroupHeartbeatRequest request => (
                request.GroupId,
                new(
                    exchange.Client,
                    request.MemberId,
                    request.InstanceId,
                    request.MemberEpoch,
                    Names(request.TopicPartitions?.SelectMany(static topic => topic.Partitions))
                )
            ),
            ShareGroupHeartbeatRequest request => (
                request.GroupId,
                // Members of share groups do not say what they have: nobody waits for it.
                new(exchange.Client, request.MemberId, null, request.MemberEpoch, new SortedSet<string>())
            ),
            StreamsGroupHeartbeatRequest request => (
                request.GroupId,
                new(
                    exchange.Client,
                    request.MemberId,
                    request.InstanceId,
                    request.MemberEpoch,
                    Names(request.ActiveTasks?.SelectMany(static tasks => Tasks(tasks.SubtopologyId, tasks.Partitions)))
                )
            ),
            // The id may not be known yet, and a client has one member at a time.
            JoinGroupRequest request => (
                request.GroupId,
                new(exchange.Client, exchange.Client, request.GroupInstanceId, 0, Kept(request)) { IsRejoin = true }
            ),
            SyncGroupRequest request => (
                request.GroupId,
                new(exchange.Client, exchange.Client, request.GroupInstanceId, request.GenerationId, null)
            ),
            LeaveGroupRequest request => (request.GroupId, new(exchange.Client, exchange.Client, null, -1, null)),
            _ => null,
        };

    /// <summary>Returns the answer to a heartbeat.</summary>
    public static BeatAnswer Read(Exchange exchange, IResponse response) =>
        response switch
        {
            JoinGroupResponse answer => new((ErrorCode)answer.ErrorCode, answer.GenerationId, null),
            SyncGroupResponse answer => new(
                (ErrorCode)answer.ErrorCode,
                ((SyncGroupRequest)exchange.Request).GenerationId,
                answer.ErrorCode == 0 ? Assigned(answer.Assignment) : null
            ),
            LeaveGroupResponse answer => new((ErrorCode)answer.ErrorCode, 0, null),
            ConsumerGroupHeartbeatResponse answer => new(
                (ErrorCode)answer.ErrorCode,
                answer.MemberEpoch,
                Names(answer.Assignment?.TopicPartitions.SelectMany(static topic => topic.Partitions))
            ),
            ShareGroupHeartbeatResponse answer => new(
                (ErrorCode)answer.ErrorCode,
                answer.MemberEpoch,
                Names(answer.Assignment?.TopicPartitions.SelectMany(static topic => topic.Partitions))
            ),
            StreamsGroupHeartbeatResponse answer => new(
                (ErrorCode)answer.ErrorCode,
                answer.MemberEpoch,
                Names(answer.ActiveTasks?.SelectMany(static tasks => Tasks(tasks.SubtopologyId, tasks.Partitions)))
            ),
            _ => throw new ArgumentException($"{response.Key} is no heartbeat", nameof(response)),
        };

    private static SortedSet<string> Kept(JoinGroupRequest request)
    {
        var subscription = new ConsumerProtocolSubscription();
        RecordFraming.ReadVersioned(request.Protocols[0].Metadata, subscription);
        return Names(subscription.OwnedPartitions.SelectMany(static topic => topic.Partitions))!;
    }

    private static SortedSet<string> Assigned(byte[] bytes)
    {
        var assignment = new ConsumerProtocolAssignment();
        if (bytes.Length > 0)
            RecordFraming.ReadVersioned(bytes, assignment);
        return Names(assignment.AssignedPartitions.SelectMany(static topic => topic.Partitions))!;
    }

    private static SortedSet<string>? Names(IEnumerable<int>? partitions) =>
        Names(partitions?.Select(static partition => partition.ToString(CultureInfo.InvariantCulture)));

    private static SortedSet<string>? Names(IEnumerable<string>? names) => names is null ? null : new(names, StringComparer.Ordinal);

    private static IEnumerable<string> Tasks(string subtopology, IEnumerable<int> partitions) =>
        partitions.Select(partition => string.Create(CultureInfo.InvariantCulture, $"{subtopology}_{partition}"));
}
