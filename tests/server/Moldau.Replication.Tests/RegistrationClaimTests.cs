using Moldau.Replication.Registering;

namespace Moldau.Replication.Tests;

/// <summary>Checks the verdict on every combination of facts.</summary>
public sealed class RegistrationClaimTests
{
    private static readonly bool[] Both = [false, true];

    private static IEnumerable<RegistrationFacts> AllFacts =>
        from sign in Enum.GetValues<LossSign>()
        from run in Enum.GetValues<RecordedRun>()
        from isClean in Both
        from hasFailed in Both
        from hasOther in Both
        from lacksDirectory in Both
        from isShort in Both
        select new RegistrationFacts
        {
            Sign = sign,
            Run = run,
            IsCleanStop = isClean,
            HasFailedDirectory = hasFailed,
            HasDirectoryOfOtherRun = hasOther,
            LacksDirectory = lacksDirectory,
            HasShortLog = isShort,
        };

    [Fact]
    public void After_a_crash_only_a_recorded_run_without_any_finding_has_lost_nothing() =>
        Assert.Equal(
            [new() { Run = RecordedRun.Unanswered }, new RegistrationFacts { Run = RecordedRun.Registered }],
            AllFacts.Where(static facts => !facts.IsCleanStop && BasisOf(facts) != ClaimBasis.None)
        );

    [Fact]
    public void A_clean_stop_counts_unless_there_is_a_sign_of_a_loss_and_never_vouches_for_a_recorded_run() =>
        Assert.All(AllFacts.Where(static facts => facts.IsCleanStop), static facts =>
        {
            Assert.Equal(facts.Sign == LossSign.None, BasisOf(facts) != ClaimBasis.None);
            Assert.Equal(BasisOf(facts with { IsCleanStop = false }) == ClaimBasis.RecordedRun, BasisOf(facts) == ClaimBasis.RecordedRun);
        });

    [Fact]
    public void No_reason_stands_for_two_signs_or_two_claims() =>
        Assert.All(AllFacts.GroupBy(static facts => RegistrationClaim.Decide(facts).Reason), static same =>
            Assert.Single(same.DistinctBy(static facts => (facts.Sign, BasisOf(facts))))
        );

    private static ClaimBasis BasisOf(RegistrationFacts facts) => RegistrationClaim.Decide(facts).Basis;
}
