using Moldau.Replication.Tails;

namespace Moldau.Replication.Tests;

/// <summary>Checks the verdict on every combination of facts, with offsets and epochs before, at and after those of the log.</summary>
public sealed class TailDecisionTests
{
    private const int End = 10,
        Epoch = 5;

    private static readonly bool[] Both = [false, true];

    private static IEnumerable<TailFacts> AllLogs =>
        from last in (int[])[-1, Epoch - 1, Epoch]
        from latest in new[] { last, Epoch }.Distinct()
        from isCommitted in Both
        from isUnclean in Both
        from isUnconfirmed in Both
        from isWithout in last < 0 ? Both : [false]
        select new TailFacts
        {
            End = End,
            LeaderEpoch = Epoch,
            LastEpoch = last,
            LatestEpoch = latest,
            IsEndCommitted = isCommitted,
            IsElectionUnclean = isUnclean,
            IsEpochUnconfirmed = isUnconfirmed,
            IsAskedWithoutEpoch = isWithout,
        };

    private static IEnumerable<TailAnswer> AllAnswers =>
        from outcome in Enum.GetValues<ReadOutcome>()
        from asked in (long[])[End, End + 1]
        from start in (long[])[0, End, End + 1]
        from committed in (long[])[0, End, End + 2]
        from divergence in outcome == ReadOutcome.Read ? (long?[])[null, End - 1] : [null]
        from isInDamage in divergence is null ? [false] : Both
        from first in outcome == ReadOutcome.Read && divergence is null ? (int?[])[null, Epoch - 1, Epoch, Epoch + 1] : [null]
        from continues in first is null ? [false] : Both
        from hadRoom in Both
        from isEligible in Both
        from leadsIn in (int?[])[null, Epoch - 1, Epoch, Epoch + 1]
        from leaderEnd in leadsIn is null ? [null] : (long?[])[null, End, End + 1]
        select new TailAnswer
        {
            Outcome = outcome,
            From = asked,
            LogStart = start,
            HighWatermark = committed,
            DivergesAt = divergence,
            DivergesInDamage = isInDamage,
            FirstEpoch = first,
            Continues = continues,
            HadRoom = hadRoom,
            IsEligible = isEligible,
            LeadsIn = leadsIn,
            LeaderEnd = leaderEnd,
        };

    [Fact]
    public void No_answer_adds_foreign_records_or_hides_acknowledged_ones()
    {
        HashSet<TailAction> reached = [];
        TailAnswer[] answers = [.. AllAnswers];
        foreach (TailFacts log in AllLogs)
        foreach (TailAnswer answer in answers)
        {
            TailVerdict verdict = TailDecision.Decide(log, answer);
            reached.Add(verdict.Action);
            if ((FindWrongStep(log, answer, verdict) ?? FindMissedLoss(log, answer, verdict.Action)) is { } breach)
                Assert.Fail($"{breach}: {log} and {answer} lead to {verdict}");
        }

        Assert.Equal(Enum.GetValues<TailAction>(), reached.Order());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(Epoch)]
    public void A_missing_log_is_created_if_another_replica_has_records(int epoch) => Assert.All(AllAnswers, answer =>
        {
            TailAction action = TailDecision.DecideWithoutLog(epoch, answer).Action;
            bool hasRecords = answer is { IsInLog: true } or { HighWatermark: > 0 } or { LogStart: > 0 } or { LeaderEnd: > 0 };
            Assert.Equal(hasRecords, action == TailAction.Append);
            Assert.True(action != TailAction.Finish || answer.LeadsIn >= epoch);
        });

    [Fact]
    public void Replicas_rank_by_the_epoch_in_which_they_have_all_committed_records_and_then_leaders_first()
    {
        TailAnswer[] current = [new() { LeadsIn = Epoch }, new() { IsEligible = true, FollowsIn = Epoch + 1 }, new() { IsEligible = true }],
            outdated =

            [
                new() { LeadsIn = Epoch - 1, FirstEpoch = 0 },
                new() { IsEligible = true, FollowsIn = Epoch - 1 },
                new() { IsEligible = true, LeadsIn = Epoch - 2 },
                new() { FollowsIn = Epoch, FirstEpoch = Epoch - 2 },
            ];

        Assert.All(current, static answer => Assert.Equal(0, RankOf(answer)));
        Assert.Equal([3, 4, 5, 6], outdated.Select(RankOf));

        static int RankOf(TailAnswer answer) => TailDecision.RankOf(new TailFacts { LeaderEpoch = Epoch }, answer);
    }

    private static string? FindWrongStep(TailFacts log, TailAnswer answer, TailVerdict verdict) =>
        verdict.Action switch
        {
            TailAction.Append when answer is not { From: End, Continues: true, FirstEpoch: <= Epoch } =>
                "the records do not continue the log",
            TailAction.Finish when answer is not { LeadsIn: Epoch, Outcome: ReadOutcome.Read } => "no running leader has answered for all",
            TailAction.AskWithoutEpoch when log.IsAskedWithoutEpoch => "the same question is asked for ever",
            TailAction.AskWithoutEpoch when !log.IsEpochUnconfirmed && !answer.DivergesInDamage => "an intact epoch is given up",
            TailAction.AskFromStart when answer.LogStart <= answer.From => "the same question is asked for ever",
            not (TailAction.Append or TailAction.ReportLack) when verdict.CommittedEnd > 0 => "a loss has no consequence",
            _ => null,
        };

    private static string? FindMissedLoss(TailFacts log, TailAnswer answer, TailAction action) =>
        answer switch
        {
            _ when action is not (TailAction.Skip or TailAction.Finish) => null,
            { Outcome: ReadOutcome.Failed } => "an error counts as an answer",
            { Outcome: ReadOutcome.Tiered } or { Outcome: ReadOutcome.OutOfRange, LogStart: > End } => "a later start is ignored",
            { HighWatermark: > End } and ({ FirstEpoch: <= Epoch } or { Outcome: ReadOutcome.Damaged }) => "committed records are ignored",
            { FirstEpoch: < Epoch } or { FirstEpoch: Epoch, LeadsIn: not Epoch } => "an outdated high watermark is trusted",
            { FirstEpoch: Epoch, LeaderEnd: > End } => "the leader may commit these records with a fetch of the last run",
            { IsEligible: true, DivergesAt: not null, HighWatermark: >= End } when log.LastEpoch < Epoch => "a truncation is undone",
            _ => null,
        };
}
