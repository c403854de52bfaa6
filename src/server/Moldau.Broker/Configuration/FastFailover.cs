using Moldau.Metadata.Configuration;

namespace Moldau.Broker.Configuration;

/// <summary>Decides which parts of fast failover a node uses. A timeout that an operator has set is never cut short.</summary>
internal static class FastFailover
{
    /// <summary>The interval of heartbeats. The controller's <c>FailureDetector</c> relies on it.</summary>
    public const int HeartbeatIntervalMs = 500;

    /// <summary>Returns whether a voter starts an election as soon as its leader seems to have crashed.</summary>
    public static bool ElectsEarly(ConfigValues values) => !values.Has(QuorumKeys.ControllerQuorumFetchTimeoutMs);

    /// <summary>Returns whether a controller fences brokers before their sessions end.</summary>
    public static bool FencesEarly(ConfigValues values) => !values.Has(NodeKeys.BrokerSessionTimeoutMs);

    /// <summary>Returns whether a broker may be fenced before its session ends.</summary>
    public static bool MayBeFencedEarly(ConfigValues values) =>
        FencesEarly(values)
        && (!values.Has(NodeKeys.BrokerHeartbeatIntervalMs) || values.Get(NodeKeys.BrokerHeartbeatIntervalMs) <= HeartbeatIntervalMs);
}
