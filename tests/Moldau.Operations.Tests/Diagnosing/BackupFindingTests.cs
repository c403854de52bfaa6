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
            (Healthy with { CarriesSecrets = true }, RuleNames.BackupSecret),
        ];
        Finding[] findings = [.. cases.Select(static each => Assert.Single(Find(each.Report)))];
        Assert.Equal(cases.Select(static each => each.Rule), findings.Select(static each => each.Rule));
        Assert.All(
            findings.SelectMany(static each => each.Remedies).Select(static each => each.Command).OfType<ShellCommand>(),
            static command => Assert.Empty(CommandTree.Root.Parse(command.Arguments).Errors)
        );
    }

    private static IEnumerable<Finding> Find(BackupReport backup) =>
        BackupRules.Apply([new NodeReport { Node = 1, Backup = backup }, new NodeReport { Node = 2 }]);
}
