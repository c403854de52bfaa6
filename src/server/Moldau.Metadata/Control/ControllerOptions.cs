using System.Collections.Immutable;
using Moldau.Protocol;
using Moldau.Security.Sasl;

namespace Moldau.Metadata.Control;

/// <summary>Options for the <see cref="Controller"/>.</summary>
public sealed record ControllerOptions
{
    /// <summary>Gets the id of the cluster.</summary>
    public required string ClusterId { get; init; }

    /// <summary><c>node.id</c></summary>
    public required int NodeId { get; init; }

    /// <summary>Gets the node ids of the voters at the start. Later changes are set in <see cref="Controller.QuorumNodeIds"/>.</summary>
    public required ImmutableArray<int> QuorumNodeIds { get; init; }

    /// <summary>Gets the rules for configuration keys.</summary>
    public required IConfigRules ConfigRules { get; init; }

    /// <summary>Gets the source of randomness.</summary>
    public required IControllerRandom Random { get; init; }

    /// <summary>
    /// Gets the incarnation id of the broker in this process; null if there is none. Its earlier runs have ended, because a process locks
    /// its data directories.
    /// </summary>
    public Uuid? LocalBroker { get; init; }

    /// <summary>Gets the id of the log directory that has the metadata log of this node; null if it is unknown.</summary>
    public Uuid? MetadataDirectory { get; init; }

    /// <summary>
    /// Gets whether a volume of this node ignores case in names. Topics whose names differ only in case would share a directory.
    /// </summary>
    public bool IgnoresTopicCase { get; init; }

    /// <summary>Gets whether this node cannot create folders with one of the <see cref="DeviceNames"/>.</summary>
    public bool ReservesDeviceNames { get; init; }

    /// <summary>Gets whether an authorizer is configured. Without one, access control entries cannot be changed.</summary>
    public bool HasAuthorizer { get; init; }

    /// <summary>Gets the rules for delegation tokens; null if there is no <c>delegation.token.secret.key</c>.</summary>
    public DelegationTokenOptions? DelegationTokens { get; init; }

    /// <summary><c>num.partitions</c></summary>
    public int DefaultPartitions { get; init; } = 1;

    /// <summary><c>default.replication.factor</c></summary>
    public short DefaultReplicationFactor { get; init; } = 1;

    /// <summary><c>delete.topic.enable</c></summary>
    public bool DeleteTopicEnable { get; init; } = true;

    /// <summary><c>broker.session.timeout.ms</c></summary>
    public long SessionTimeoutMs { get; init; } = 9_000;

    /// <summary>Gets whether brokers that allow it are fenced before their session ends, if they seem to have failed.</summary>
    public bool FencesEarly { get; init; }

    /// <summary>
    /// <c>metadata.max.idle.interval.ms</c>: at least one record is written per interval, so that the lag of followers can be measured; 0:
    /// never.
    /// </summary>
    public long MaxIdleIntervalMs { get; init; } = 500;

    /// <summary><c>auto.leader.rebalance.enable</c></summary>
    public bool AutoLeaderRebalance { get; init; } = true;

    /// <summary><c>leader.imbalance.check.interval.seconds</c>, in milliseconds.</summary>
    public long LeaderImbalanceCheckIntervalMs { get; init; } = 300_000;

    /// <summary><c>unclean.leader.election.interval.ms</c></summary>
    public long UncleanLeaderElectionIntervalMs { get; init; } = 300_000;
}

/// <summary>Options for delegation tokens.</summary>
/// <param name="Secrets">Derives the secrets of tokens from <c>delegation.token.secret.key</c>.</param>
/// <param name="LifetimeMaxMs"><c>delegation.token.max.lifetime.ms</c></param>
/// <param name="ExpiryMs"><c>delegation.token.expiry.time.ms</c></param>
public sealed record DelegationTokenOptions(TokenSecrets Secrets, long LifetimeMaxMs, long ExpiryMs);
