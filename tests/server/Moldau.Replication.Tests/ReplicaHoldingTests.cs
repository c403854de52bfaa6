using Moldau.Protocol;
using Moldau.Replication.Holding;

namespace Moldau.Replication.Tests;

/// <summary>Checks the verdict on every combination of facts.</summary>
public sealed class ReplicaHoldingTests
{
    private static readonly bool[] Both = [false, true];

    private static IEnumerable<HoldFacts> AllFacts =>
        from marked in Enum.GetValues<Hold>()
        from prospect in Enum.GetValues<Prospect>()
        from hasGoneBack in Both
        from isBehindBackup in Both
        from isEndUnknown in Both
        from isAway in Both
        from isAccepted in Both
        from byTopic in Both
        from byBroker in Both
        select new HoldFacts
        {
            Marked = marked,
            Prospect = prospect,
            HasGoneBack = hasGoneBack,
            IsBehindBackup = isBehindBackup,
            IsEndUnknown = isEndUnknown,
            IsReplicaAway = isAway,
            IsLossAccepted = isAccepted,
            TopicAllowsLoss = byTopic,
            BrokerAllowsLoss = byBroker,
        };

    [Fact]
    public void No_doubtful_replica_leads_unasked_and_no_other_is_held()
    {
        Assert.All(AllFacts, static facts => Assert.Null(FindBreach(facts, ReplicaHolding.Decide(facts).Hold)));
        Assert.Equal(7, AllFacts.Select(static facts => ReplicaHolding.Decide(facts)).Distinct().Count());
    }

    [Fact]
    public void A_hold_outlasts_a_restart_that_has_only_its_mark() => Assert.All(AllFacts, static facts =>
        {
            Hold hold = ReplicaHolding.Decide(facts).Hold;
            Assert.Equal(
                hold,
                ReplicaHolding.Decide(facts with { Marked = hold, HasGoneBack = false, IsBehindBackup = false, IsEndUnknown = false }).Hold
            );
        });

    [Theory]
    [InlineData("a-0@1a", true)]
    [InlineData(" a-0 ,b-1 @ 1A ", true)]
    [InlineData("b-1@2b,a-0@1a,c-0@3c", true)]
    [InlineData("a-0@2b,b-1@1a", false)]
    [InlineData("b-1@1a,a-0", false)]
    [InlineData("a-1@1a", false)]
    [InlineData("A-0@1a", false)]
    [InlineData("a@1a", false)]
    [InlineData("@1a", false)]
    [InlineData("true", false)]
    public void An_acceptance_covers_only_the_partitions_that_it_names_with_their_code(string value, bool covers) =>
        Assert.Equal(covers, new LossAcceptance(value.Split(',')).Covers(new TopicPartition("a", 0), "1a"));

    private static string? FindBreach(HoldFacts facts, Hold hold) =>
        (facts, hold) switch
        {
            ({ IsLossAccepted: true } or { TopicAllowsLoss: true }, _) => hold == Hold.None ? null : "an accepted loss is refused",
            ({ Prospect: Prospect.Follows }, not Hold.None) => "a follower cannot catch up",
            ({ IsBehindBackup: true, BrokerAllowsLoss: false, Prospect: > Prospect.Follows }, _) => hold == Hold.ForOperator
                ? null
                : "a replica that is behind the backup leads",
            ({ Marked: Hold.None, HasGoneBack: false, IsEndUnknown: false }, not Hold.None) => "an intact replica is held",
            ({ Marked: not Hold.ForOperator, HasGoneBack: false }, Hold.ForOperator) => "damage needs an operator",
            ({ IsReplicaAway: false }, Hold.ForReplicas) => "a replica waits for nobody",
            ({ IsEndUnknown: true, IsReplicaAway: true, Prospect: >= Prospect.LastPresent }, Hold.None) => "an absent replica is truncated",
            ({ BrokerAllowsLoss: true }, _) => hold == Hold.ForOperator ? "the broker's setting has no effect" : null,
            ({ HasGoneBack: true, Prospect: Prospect.OnlyCandidate }, not Hold.ForOperator) => "an older copy leads",
            ({ Marked: Hold.ForOperator, Prospect: not Prospect.Follows }, not Hold.ForOperator) => "an election ends a hold",
            _ => null,
        };
}
