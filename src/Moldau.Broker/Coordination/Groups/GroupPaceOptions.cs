using Moldau.Coordinators.Groups;
using Moldau.Metadata.Configuration;

namespace Moldau.Broker.Coordination.Groups;

/// <summary>Represents a group key with the node's limits for it, which may be narrower than when a group was configured.</summary>
internal sealed record BoundedKey(ConfigKey<int> Key, int Min, int Max)
{
    public BoundedKey(ConfigValues node, ConfigKey<int> key, ConfigKey<int> min, ConfigKey<int> max)
        : this(key, node.Get(min), node.Get(max)) { }

    public int Of(ConfigValues group) => Math.Clamp(group.Get(Key), Min, Max);
}

/// <summary>Represents the configuration of heartbeats and assignments for one type of groups.</summary>
/// <param name="RebalanceIntervalMs">The value of <c>moldau.rebalance.heartbeat.interval.ms</c>.</param>
/// <param name="Heartbeat">The group key of the heartbeat interval.</param>
/// <param name="Assignment">The group key of the assignment interval.</param>
internal sealed record GroupPaceOptions(int RebalanceIntervalMs, BoundedKey Heartbeat, BoundedKey Assignment)
{
    /// <summary>Returns the pace of a group. An interval that is set, for the group or for the node, is kept; a default is only the limit.</summary>
    public GroupPace Of(ConfigValues group)
    {
        int assignmentMs = Assignment.Of(group);
        return new GroupPace
        {
            HeartbeatIntervalMs = Heartbeat.Of(group),
            IsHeartbeatIntervalSet = group.Has(Heartbeat.Key),
            RebalanceIntervalMs = RebalanceIntervalMs,
            MinAssignmentPauseMs = group.Has(Assignment.Key) ? assignmentMs : Assignment.Min,
            MaxAssignmentPauseMs = assignmentMs,
        };
    }
}
