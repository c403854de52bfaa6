using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Streams;

/// <summary>
/// Validates StreamsGroupHeartbeat before it is routed to a shard. As in Kafka, these errors take precedence over NOT_COORDINATOR and
/// COORDINATOR_LOAD_IN_PROGRESS.
/// </summary>
public static class StreamsRequestCheck
{
    /// <summary>Returns the answer to an invalid request; null if it is valid.</summary>
    public static StreamsHeartbeatAnswer? Refuse(StreamsGroupHeartbeatRequest request)
    {
        if (request.Topology is { } topology && Objection(topology) is { } invalidTopology)
            return StreamsHeartbeatWriter.Refused(invalidTopology);
        return Objection(request) is { } objection
            ? StreamsHeartbeatWriter.Refused(new Refusal(ErrorCode.InvalidRequest, objection))
            : null;
    }

    private static string? Objection(StreamsGroupHeartbeatRequest request)
    {
        int taskLists =
            (request.ActiveTasks is null ? 0 : 1) + (request.StandbyTasks is null ? 0 : 1) + (request.WarmupTasks is null ? 0 : 1);
        return request switch
        {
            { MemberId.Length: 0 } => "MemberId can't be empty.",
            { GroupId.Length: 0 } => "GroupId can't be empty.",
            { InstanceId.Length: 0 } => "InstanceId can't be empty.",
            { RackId.Length: 0 } => "RackId can't be empty.",
            { MemberEpoch: 0, RebalanceTimeoutMs: -1 } => "RebalanceTimeoutMs must be provided in first request.",
            { MemberEpoch: 0, ActiveTasks.Count: > 0 } => "ActiveTasks must be empty when (re-)joining.",
            { MemberEpoch: 0, StandbyTasks.Count: > 0 } => "StandbyTasks must be empty when (re-)joining.",
            { MemberEpoch: 0, WarmupTasks.Count: > 0 } => "WarmupTasks must be empty when (re-)joining.",
            { MemberEpoch: 0, Topology: null } => "Topology must be non-null when (re-)joining.",
            { MemberEpoch: -2, InstanceId: null } => "InstanceId can't be null.",
            { MemberEpoch: < -2 } => $"MemberEpoch is {request.MemberEpoch}, but must be greater than or equal to -2.",
            _ when taskLists is 1 or 2 => "If one task-type is non-null, all must be non-null.",
            { MemberEpoch: not 0, Topology: not null } => "Topology can only be provided when (re-)joining.",
            _ when HasDuplicate(request.TaskOffsets) || HasDuplicate(request.TaskEndOffsets) => "Task offsets contain a task twice.",
            _ => null,
        };
    }

    private static Refusal? Objection(StreamsGroupHeartbeatRequest.TopologyEntry topology)
    {
        if (topology.Subtopologies.Any(static part => part.SourceTopicRegex.Count > 0))
            return new Refusal(ErrorCode.InvalidRequest, "Regular expressions for source topics are not supported yet.");
        if (topology.Epoch < 0)
            return new Refusal(ErrorCode.StreamsInvalidTopologyEpoch, $"The topology epoch is {topology.Epoch}, but must not be negative.");
        if (topology.Subtopologies.DistinctBy(static part => part.SubtopologyId).Count() != topology.Subtopologies.Count)
            return new Refusal(ErrorCode.StreamsInvalidTopology, "Two subtopologies have the same id.");
        StreamsGroupHeartbeatRequest.TopicInfo? changelog = topology
            .Subtopologies.SelectMany(static part => part.StateChangelogTopics)
            .FirstOrDefault(static topic => topic.Partitions != 0);
        return changelog is null
            ? null
            : new Refusal(
                ErrorCode.StreamsInvalidTopology,
                $"Changelog topic {changelog.Name} must have an undefined partition count, but it is set to {changelog.Partitions}."
            );
    }

    private static bool HasDuplicate(MessageArray<StreamsGroupHeartbeatRequest.TaskOffset>? offsets) =>
        offsets is not null && offsets.DistinctBy(static offset => (offset.SubtopologyId, offset.Partition)).Count() != offsets.Count;
}
