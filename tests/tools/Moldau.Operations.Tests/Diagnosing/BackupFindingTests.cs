using Moldau.Commands;
using Moldau.Insight;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Diagnosing.Rules;

namespace Moldau.Operations.Tests.Diagnosing;

/// <summary>Tests what the doctor makes of the reports on the backup.</summary>
public sealed class BackupFindingTests
{
    private static readonly BackupReport Healthy = new() { Store = "s3://bucket/prod", AgeMs = 1000 };

    [Fact]
    public void A_backup_that_has_never_saved_anything_is_critical_at_once_and_one_failed_round_is_a_notice()
    {
        Assert.Empty(Find(Healthy));
        BackupReport failed = Healthy with { FailedRounds = 1, Failure = "Content-MD5 is missing" };
        Assert.Equal(Severity.Notice, Assert.Single(Find(failed)).Severity);
        Finding finding = Assert.Single(Find(failed with { AgeMs = null }));
        Assert.Equal((RuleNames.BackupFailing, Severity.Critical), (finding.Rule, finding.Severity));
        Assert.Contains("Content-MD5 is missing.", finding.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void The_cause_is_reported_instead_of_the_age()
    {
        BackupReport behind = Healthy with { IsBehind = true, Oldest = "lines-0" };
        (BackupReport Report, string Rule)[] cases =
        [
            (behind, RuleNames.BackupBehind),
            (behind with { FailedRounds = 9, LostStore = "it belongs to another cluster" }, RuleNames.StoreLost),
            (behind with { DependentPartitions = 2 }, RuleNames.BackupDependent),
            (behind with { Held = [new HeldBackup("lines", 0, 0, 1000)] }, RuleNames.BackupHeld),
            (Healthy with { Damaged = ["lines-0"] }, RuleNames.BackupDamaged),
            (Healthy with { DamagedPoints = 2 }, RuleNames.BackupDamaged),
            (Healthy with { PointsWaitFor = [3] }, RuleNames.BackupNoPoints),
            (Healthy with { Points = new PointsReport { Obstacle = "lines-0 has no leader" } }, RuleNames.BackupInconsistent),
            (Healthy with { ShorterWindow = new ShorterWindow(7, 86_400_000, 60_000) }, RuleNames.BackupWindow),
            (Healthy with { IsUnverified = true }, RuleNames.BackupUnverified),
            (Healthy with { CarriesSecrets = true }, RuleNames.BackupSecret),
        ];
        Finding[] findings = [.. cases.Select(static each => Assert.Single(Find(each.Report)))];
        Assert.Equal(cases.Select(static each => each.Rule), findings.Select(static each => each.Rule));
        Assert.All(
            findings.SelectMany(static each => each.Remedies).Select(static each => each.Command).OfType<ShellCommand>(),
            static command => Assert.Empty(CommandTree.Root.Parse(command.Arguments).Errors)
        );
    }

    [Theory]
    [InlineData("2", "2", RuleNames.BackupSplit)]
    [InlineData("2", "1 2", null)]
    [InlineData(null, "2", null)]
    public void Brokers_have_two_stores_if_neither_finds_the_rounds_of_the_other(string? run, string seen, string? expected)
    {
        BackupReport[] reports = [Healthy with { Run = "1", SeenRuns = ["1"] }, Healthy with { Run = run, SeenRuns = seen.Split(' ') }];
        Assert.Equal(
            expected,
            BackupRules
                .Apply(reports.Select(static (each, index) => new NodeReport { Node = index, Backup = each }))
                .SingleOrDefault()
                ?.Rule
        );
    }

    [Fact]
    public void The_status_has_the_points_of_the_broker_that_takes_them_and_the_oldest_verification()
    {
        var points = new PointsReport { WindowMs = 86_400_000, OldestAgeMs = 7_200_000 };
        BackupReport[] reports = [Healthy with { VerifiedAgoMs = 9000 }, Healthy with { VerifiedAgoMs = 1000, Points = points }];
        Assert.Equal(
            new BackupStatus(Healthy.Store, 1000, points, 9000),
            BackupStatus.Of(reports.Select(static each => new NodeReport { Backup = each }))
        );
        Assert.Null(BackupStatus.Of([new NodeReport()]));
    }

    private static IEnumerable<Finding> Find(BackupReport backup) =>
        BackupRules.Apply([new NodeReport { Node = 1, Backup = backup }, new NodeReport { Node = 2 }]);
}
