using System.Diagnostics.CodeAnalysis;
using static Moldau.Metadata.Configuration.Traits;
using static Moldau.Metadata.Configuration.UpdateMode;

namespace Moldau.Metadata.Configuration;

/// <summary>
/// Declares the throttles for replication and for moves between log directories. As in Kafka, they can only be set dynamically, and
/// DescribeConfigs lists them only if they are set.
/// </summary>
public static class ThrottleKeys
{
    private static readonly KeySection Section = new("Throttles");

    public static ConfigKey<long> ReplicaAlterLogDirs { get; } =
        Section.Long(
            "replica.alter.log.dirs.io.max.bytes.per.second",
            long.MaxValue,
            ConfigRule.AtLeast(0),
            Medium(ClusterWide, "Maximum bytes per second that are copied between the log directories of a node.")
        );

    public static ConfigKey<long> LeaderReplication { get; } =
        Section.Long(
            "leader.replication.throttled.rate",
            long.MaxValue,
            ConfigRule.AtLeast(0),
            Medium(ClusterWide, "Maximum bytes per second that a broker sends to throttled followers.")
        );

    public static ConfigKey<long> FollowerReplication { get; } =
        Section.Long(
            "follower.replication.throttled.rate",
            long.MaxValue,
            ConfigRule.AtLeast(0),
            Medium(ClusterWide, "Maximum bytes per second that throttled replicas fetch.")
        );

    /// <summary>Gets the throttle with a name.</summary>
    internal static bool TryGet(string name, [NotNullWhen(true)] out ConfigKey? key)
    {
        key = Section.Keys.FirstOrDefault(throttle => throttle.Name == name);
        return key is not null;
    }
}
