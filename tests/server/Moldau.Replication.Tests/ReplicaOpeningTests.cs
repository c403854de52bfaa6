using Moldau.Replication.Opening;

namespace Moldau.Replication.Tests;

/// <summary>Follows the verdicts from every combination of facts to their end, as a broker does.</summary>
public sealed class ReplicaOpeningTests
{
    private static readonly bool[] Both = [false, true];

    private static readonly ReplicaFacts Restarted = new() { Candidacy = Candidacy.Only, Backup = BackupCopy.Unread };

    private static IEnumerable<ReplicaFacts> AllFacts =>
        from log in Enum.GetValues<LocalLog>()
        from candidacy in Enum.GetValues<Candidacy>()
        from refill in Enum.GetValues<RefillStage>()
        from backup in Enum.GetValues<BackupCopy>()
        from isGone in Both
        from hasReturned in Both
        // Only the records of a marked log are compared with the backup.
        where backup != BackupCopy.HasLostEnd || (log == LocalLog.Records && hasReturned)
        from isEndUnknown in log == LocalLog.Vanished ? Both : [false]
        from leads in Both
        from isUnclean in Both
        from isFirst in Both
        select new ReplicaFacts
        {
            Log = log,
            Candidacy = candidacy,
            Refill = refill,
            Backup = backup,
            IsDirectoryGone = isGone,
            HasReturned = hasReturned,
            IsEndUnknown = isEndUnknown,
            Leads = leads,
            IsElectionUnclean = isUnclean,
            IsFirstEpoch = isFirst,
        };

    [Fact]
    public void No_facts_give_up_an_only_copy_or_reuse_a_known_offset_unreported()
    {
        HashSet<Verdict> reached = [];
        foreach (ReplicaFacts facts in AllFacts.Concat(AllFacts.Select(static each => each with { IsHeld = true })))
        {
            List<Verdict> steps = Follow(facts);
            reached.UnionWith(steps);
            if (FindBreach(facts, steps) is { } breach)
                Assert.Fail($"{breach}: {facts} leads to {string.Join(", then ", steps)}");
        }

        Assert.Equivalent(typeof(Verdict).GetProperties().Where(static each => each.GetMethod!.IsStatic).Select(ValueOf), reached, true);
        static Verdict ValueOf(System.Reflection.PropertyInfo property) => (Verdict)property.GetValue(null)!;
    }

    [Fact]
    public void An_intact_replica_and_a_new_partition_never_wait_for_the_backup() =>
        Assert.All(
            from facts in AllFacts
            where facts is { Refill: RefillStage.None, IsDirectoryGone: false, HasReturned: false }
            where facts is { Log: LocalLog.Records } or { Log: LocalLog.Missing, IsFirstEpoch: true, IsElectionUnclean: false }
            select Follow(facts),
            static steps => Assert.True(steps[^1] == Verdict.Intact && steps.TrueForAll(static each => each.Notice == Notice.None))
        );

    [Fact]
    public void The_other_replicas_are_asked_about_each_log_that_is_created_without_a_sign_of_a_loss()
    {
        foreach (ReplicaFacts facts in AllFacts.Where(static each => each.Backup == BackupCopy.NotKept))
        {
            Verdict verdict = ReplicaOpening.Decide(facts);
            if (ReplicaOpening.BeginsWithoutTrace(facts))
                Assert.Equal(OpeningAction.Create, verdict.Action);
            else if (facts is { IsElectionUnclean: false, Refill: RefillStage.None })
                Assert.NotEqual(Verdict.New, verdict);
        }
    }

    [Theory]
    [InlineData(LocalLog.Missing, BackupCopy.RestorePending)]
    [InlineData(LocalLog.Missing, BackupCopy.Ahead)]
    [InlineData(LocalLog.Blank, BackupCopy.RestorePending)]
    [InlineData(LocalLog.Unidentified, BackupCopy.RestorePending)]
    [InlineData(LocalLog.Unidentified, BackupCopy.Ahead)]
    [InlineData(LocalLog.Unidentified, BackupCopy.Level)]
    public void A_restore_that_a_release_without_marks_has_begun_is_completed(LocalLog log, BackupCopy backup)
    {
        Assert.Equal(Verdict.BackupUnread, ReplicaOpening.Decide(Restarted with { Log = log }));
        Assert.Equal(OpeningAction.Refill, ReplicaOpening.Decide(Restarted with { Log = log, Backup = backup }).Action);
    }

    private static List<Verdict> Follow(ReplicaFacts facts)
    {
        List<Verdict> steps = [];
        while (steps.Count < 5)
        {
            steps.Add(ReplicaOpening.Decide(facts));
            ReplicaFacts? next = steps[^1].Action switch
            {
                OpeningAction.Create or OpeningAction.Adopt => facts with { Log = LocalLog.Empty },
                OpeningAction.OpenDamaged => facts with { Log = LocalLog.Records },
                OpeningAction.PutAside => facts with { Log = LocalLog.Missing },
                OpeningAction.MarkReturned => facts with { HasReturned = true },
                _ => null,
            };
            if (next is null)
                return steps;
            facts = next.Value;
        }

        throw new InvalidOperationException($"{facts} is never decided");
    }

    private static string? FindBreach(ReplicaFacts facts, List<Verdict> steps)
    {
        bool Does(OpeningAction action) => steps.Exists(each => each.Action == action);
        bool refills = Does(OpeningAction.Refill),
            serves = Does(OpeningAction.Serve),
            beginsEmpty = Does(OpeningAction.Create) || Does(OpeningAction.Adopt),
            isReported = steps.Exists(static each => each.Notice >= Notice.Warning),
            // A marked log has never been served, and one that this run has filled is the backup.
            wasServed = facts.Refill == RefillStage.None,
            // The controller learns of a lost directory, and elects its replica only if there is no other.
            willLead = facts.Candidacy == Candidacy.Only || facts is { Candidacy: Candidacy.Last, IsDirectoryGone: false },
            mayLackSaved = facts.Backup is BackupCopy.Unread or BackupCopy.Ahead or BackupCopy.HasLostEnd,
            isReplaced = refills || Does(OpeningAction.PutAside) || Does(OpeningAction.Create);
        return facts switch
        {
            { IsHeld: true } => steps is [{ Action: OpeningAction.Wait }] ? null : "a held replica is served or changed",
            { Refill: RefillStage.Running } => steps is [{ Action: OpeningAction.Wait }] ? null : "a refill is disturbed",
            { Backup: BackupCopy.NotKept } when refills || Does(OpeningAction.Wait) => "there is no backup",
            { Log: LocalLog.Offline or LocalLog.PerhapsOffline } when !Does(OpeningAction.Refuse) => "an offline log is replaced",
            { Log: LocalLog.Records } when isReplaced && !(facts.Backup == BackupCopy.Ahead && refills && isReported) =>
                "records give way to less than a later history",
            _ when Does(OpeningAction.Continue) && !(facts is { Backup: BackupCopy.HasLostEnd, Leads: true } && isReported) =>
                "a log is continued with what may be another history, or unreported",
            { Log: LocalLog.Unidentified } when Does(OpeningAction.Adopt) => "records of an unknown topic are served",
            { Log: LocalLog.Unidentified, Candidacy: > Candidacy.None }
                when wasServed && isReplaced && !(facts.Backup >= BackupCopy.Level && refills && isReported) =>
                "what may be the only copy is given up",
            { Log: LocalLog.Vanished, Candidacy: >= Candidacy.Last }
                when wasServed && (beginsEmpty || (refills && !(facts.Backup >= BackupCopy.Level && isReported))) =>
                "checkpointed offsets are used again",
            { Log: LocalLog.Vanished } when wasServed && willLead && serves && mayLackSaved => "saved offsets are used again",
            { Log: LocalLog.PerhapsVanished } or { IsEndUnknown: true } when wasServed && willLead && (serves || refills) && !isReported =>
                "a loss is not reported",
            { Log: LocalLog.Missing, IsDirectoryGone: true } when wasServed && willLead && !isReported => "a lost disk is not reported",
            { Log: LocalLog.Missing or LocalLog.Blank or LocalLog.OtherTopic, IsFirstEpoch: false }
                when wasServed && willLead && serves && (mayLackSaved || facts.Backup == BackupCopy.RestorePending) =>
                "an empty log takes the place of the backup",
            { Log: not (LocalLog.Empty or LocalLog.Records), Refill: RefillStage.Begun, Candidacy: >= Candidacy.Last } when serves =>
                "an unfinished refill is served",
            { Log: LocalLog.Records, Leads: true }
            and ({ HasReturned: true } or { IsDirectoryGone: true }) when wasServed && serves && mayLackSaved =>
                "a returned log leads although the partition may have gone on",
            { Log: LocalLog.Empty, Leads: true, IsElectionUnclean: true, Candidacy: Candidacy.Last }
                when wasServed && serves && mayLackSaved => "an empty replica leads although the backup may have records",
            _ => null,
        };
    }
}
