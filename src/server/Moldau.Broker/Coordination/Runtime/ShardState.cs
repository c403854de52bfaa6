namespace Moldau.Broker.Coordination.Runtime;

/// <summary>Specifies whether a shard serves requests.</summary>
internal enum ShardState
{
    /// <summary>The log of the partition is being replayed.</summary>
    Loading,

    /// <summary>The shard serves.</summary>
    Active,

    /// <summary>The shard was unloaded, or its log could not be loaded.</summary>
    Ended,
}
