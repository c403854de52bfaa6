using Moldau.Coordinators.Groups;
using Moldau.Metadata.Configuration;

namespace Moldau.Broker.Coordination.Groups;

/// <summary>Represents the configuration of heartbeats and assignments for one type of groups.</summary>
/// <param name="RebalanceIntervalMs">The value of <c>moldau.rebalance.heartbeat.interval.ms</c>.</param>
/// <param name="Heartbeat">The group key of the heartbeat interval.</param>
/// <param name="HeartbeatLimits">The node's limits for it, which may be narrower than when a group was configured.</param>
/// <param name="Assignment">The group key of the assignment interval.</param>
/// <param name="AssignmentLimits">The node's limits for it.</param>
internal sealed record GroupPaceOptions(
    int RebalanceIntervalMs,
    ConfigKey<int> Heartbeat,
    (int MinMs, int MaxMs) HeartbeatLimits,
    ConfigKey<int> Assignment,
    (int MinMs, int MaxMs) AssignmentLimits
)
{
    /// <summary>Returns the pace of a group. An interval that is set, for the group or for the node, is kept; a default is only the limit.</summary>
    public GroupPace Of(ConfigValues group)
    {
        int assignmentMs = Math.Clamp(group.Get(Assignment), AssignmentLimits.MinMs, AssignmentLimits.MaxMs);
        return new GroupPace
        {
            HeartbeatIntervalMs = Math.Clamp(group.Get(Heartbeat), HeartbeatLimits.MinMs, HeartbeatLimits.MaxMs),
            IsHeartbeatIntervalSet = group.Has(Heartbeat),
            RebalanceIntervalMs = RebalanceIntervalMs,
            MinAssignmentPauseMs = group.Has(Assignment) ? assignmentMs : AssignmentLimits.MinMs,
            MaxAssignmentPauseMs = assignmentMs,
        };
    }
}
