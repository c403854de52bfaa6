namespace Moldau.Replication.Holding;

/// <summary>Specifies what a replica waits for before it is served.</summary>
public enum Hold
{
    /// <summary>Nothing.</summary>
    None,

    /// <summary>A comparison with other replicas, whose brokers are away.</summary>
    ForReplicas,

    /// <summary>The operator, or the election of another replica.</summary>
    ForOperator,
}

/// <summary>Specifies how likely a replica is to lead, in ascending order.</summary>
public enum Prospect
{
    /// <summary>Another replica leads, and this one has to catch up before it can be elected.</summary>
    Follows,

    /// <summary>Another replica would be elected first, or none at all.</summary>
    NotNext,

    /// <summary>The other members of the ISR are away, and may be fenced before this one.</summary>
    LastPresent,

    /// <summary>No other replica is eligible.</summary>
    OnlyCandidate,
}

/// <summary>Represents everything on which it depends whether a replica is held back.</summary>
public readonly record struct HoldFacts
{
    /// <summary>Gets the hold that a mark on the disk records.</summary>
    public Hold Marked { get; init; }

    /// <summary>Gets how likely the replica is to lead.</summary>
    public Prospect Prospect { get; init; }

    /// <summary>Gets whether its directory is an older copy, or it lacks committed records of another replica and cannot copy them.</summary>
    public bool HasGoneBack { get; init; }

    /// <summary>Gets whether the backup has later records. The other eligible replicas may then be older copies too.</summary>
    public bool IsBehindBackup { get; init; }

    /// <summary>Gets whether damage may have taken records from the end of the log, whose offsets are not known.</summary>
    public bool IsEndUnknown { get; init; }

    /// <summary>Gets whether a registered broker with another replica has not told what that replica has.</summary>
    public bool IsReplicaAway { get; init; }

    /// <summary>Gets whether a <see cref="LossAcceptance"/> names the partition and this incident.</summary>
    public bool IsLossAccepted { get; init; }

    /// <summary>Gets whether <c>unclean.leader.election.enable</c> is in effect for the topic.</summary>
    public bool TopicAllowsLoss { get; init; }

    /// <summary>Gets whether the broker's own file sets that key, whatever the topic says.</summary>
    public bool BrokerAllowsLoss { get; init; }
}
