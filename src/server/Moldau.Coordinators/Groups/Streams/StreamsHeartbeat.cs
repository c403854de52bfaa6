using Moldau.Coordinators.Runtime;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Streams;

/// <summary>Represents a StreamsGroupHeartbeat. The message is recycled when it has been answered, and must not be kept.</summary>
internal sealed class StreamsHeartbeat(StreamsGroupHeartbeatRequest request, RequestOrigin origin, ReplyToken token)
{
    public StreamsGroupHeartbeatRequest Request { get; } = request;

    public RequestOrigin Origin { get; } = origin;

    public ReplyToken Token { get; } = token;

    public int MemberEpoch { get; } = request.MemberEpoch;

    /// <summary>Gets which state of the endpoints the member knows.</summary>
    public int EndpointEpoch { get; } = request.EndpointInformationEpoch;

    public short ApiVersion { get; } = origin.ApiVersion;

    /// <summary>Gets whether the member joins, or joins again after an error.</summary>
    public bool Joins { get; } = request.MemberEpoch == 0;

    /// <summary>Gets the tasks that the member says it has; null if it does not say. A member that joins has none.</summary>
    public IReadOnlySet<TaskInRole>? Owned { get; } = OwnedBy(request);

    private static HashSet<TaskInRole>? OwnedBy(StreamsGroupHeartbeatRequest request)
    {
        if (request.MemberEpoch == 0)
            return [];
        if (request.ActiveTasks is null || request.StandbyTasks is null || request.WarmupTasks is null)
            return null;
        return
        [
            .. InRole(request.ActiveTasks, TaskRole.Active),
            .. InRole(request.StandbyTasks, TaskRole.Standby),
            .. InRole(request.WarmupTasks, TaskRole.WarmUp),
        ];
    }

    private static IEnumerable<TaskInRole> InRole(MessageArray<StreamsGroupHeartbeatRequest.TaskIds> tasks, TaskRole role) =>
        tasks.SelectMany(ids => ids.Partitions.Select(partition => new TaskInRole(new TaskId(ids.SubtopologyId, partition), role)));
}
