namespace Moldau.Replication.Holding;

/// <summary>Represents a decision of <see cref="ReplicaHolding"/>.</summary>
/// <param name="Hold">What the replica waits for.</param>
/// <param name="Reason">Why, as a clause of a message.</param>
public sealed record HoldVerdict(Hold Hold, string Reason)
{
    public static HoldVerdict NoDoubt { get; } = new(Hold.None, "the other replicas have been asked, or one of them leads first");

    public static HoldVerdict Accepted { get; } = new(Hold.None, "the operator has accepted the loss");

    public static HoldVerdict AllowedByTopic { get; } = new(Hold.None, "the topic allows unclean elections");

    public static HoldVerdict AllowedByBroker { get; } = new(Hold.None, "the broker allows unclean elections");

    public static HoldVerdict GoneBack { get; } =
        new(Hold.ForOperator, "the replica has gone back in time: it may lack acknowledged records, and no other replica is eligible");

    public static HoldVerdict BehindBackup { get; } =
        new(Hold.ForOperator, "the replica has gone back in time: the backup has later records, and there may have been unsaved ones");

    public static HoldVerdict EndUnknown { get; } =
        new(Hold.ForReplicas, "the replica may have lost its last records, and another replica that may have them is away");
}

/// <summary>
/// Decides whether a replica is held back (docs/design/damage.md#held-replicas). As a leader, a replica that lacks acknowledged records
/// would use their offsets again, and have the other replicas truncated.
/// </summary>
public static class ReplicaHolding
{
    /// <summary>Returns the verdict.</summary>
    public static HoldVerdict Decide(in HoldFacts facts) =>
        (DoubtOf(facts), facts) switch
        {
            ({ Hold: Hold.None }, _) => HoldVerdict.NoDoubt,
            (_, { IsLossAccepted: true }) => HoldVerdict.Accepted,
            (_, { TopicAllowsLoss: true }) => facts.BrokerAllowsLoss ? HoldVerdict.AllowedByBroker : HoldVerdict.AllowedByTopic,
            // The topics of coordinators forbid unclean elections. Such a topic still waits for replicas that are away.
            ({ Hold: Hold.ForOperator }, { BrokerAllowsLoss: true }) => AwaitsReplicas(facts)
                ? HoldVerdict.EndUnknown
                : HoldVerdict.AllowedByBroker,
            var (doubt, _) => doubt,
        };

    private static HoldVerdict DoubtOf(in HoldFacts facts) =>
        facts switch
        {
            { IsBehindBackup: true, Prospect: > Prospect.Follows } => HoldVerdict.BehindBackup,
            { Marked: Hold.ForOperator, Prospect: > Prospect.Follows } => HoldVerdict.GoneBack,
            { HasGoneBack: true, Prospect: Prospect.OnlyCandidate } => HoldVerdict.GoneBack,
            _ => AwaitsReplicas(facts) ? HoldVerdict.EndUnknown : HoldVerdict.NoDoubt,
        };

    private static bool AwaitsReplicas(in HoldFacts facts) =>
        facts is { IsReplicaAway: true, Prospect: >= Prospect.LastPresent } and ({ IsEndUnknown: true } or { Marked: Hold.ForReplicas });
}
