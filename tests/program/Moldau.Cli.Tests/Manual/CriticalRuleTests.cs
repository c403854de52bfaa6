using System.Text.RegularExpressions;
using Moldau.Insight;
using Moldau.Operations.Diagnosing;
using Moldau.Processes;
using static Moldau.Operations.Diagnosing.RuleNames;

namespace Moldau.Cli.Tests.Manual;

/// <summary>Checks that each critical problem that a broker knows of is named by <c>cluster status</c>, and has an alert.</summary>
public sealed partial class CriticalRuleTests
{
    // ClusterStatus.Problems has their symptoms.
    private static readonly string[] OfHealth =
    [
        NoController,
        BrokerDown,
        BrokerUnusable,
        DiskFailed,
        DiskFull,
        PartitionsUnhealthy,
        RecordsLost,
        ReplicaDamaged,
        PartitionHeld,
    ];

    // Examination.GlanceAsync reads their evidence.
    private static readonly string[] OfGlance =
    [
        ResourceLow,
        CertificateExpires,
        TierBehind,
        TierReadsFail,
        TierReplicaWaits,
        StoreLost,
        BackupFailing,
        BackupSplit,
        BackupHeld,
        BackupDamaged,
        MirrorStopped,
        MirrorFailing,
        MirrorPaused,
        MirrorBehind,
        MirrorLost,
        TableFailing,
        TableAccessLost,
        TableUnattended,
        TableBehind,
    ];

    // Only a Connect worker knows.
    private static readonly string[] UnknownToBrokers = [ConnectorFailed, ConnectorIncomplete, ConnectorSkipping];

    // They share a method or a file with a critical rule.
    private static readonly string[] NeverCritical =
    [
        ConnectorRetrying,
        VoterMissing,
        DiskFilling,
        ReplicaFailed,
        LogNotCompacted,
        MirrorSchemas,
        MirrorLateWrites,
        TableOwnerUnchecked,
        TableChangeIgnored,
        TableGaps,
        TableErrorRows,
    ];

    private static IEnumerable<string> KnownToBrokers => [.. OfHealth, .. OfGlance, .. KnownProblem.Rules];

    [Fact]
    public void Each_rule_that_can_be_critical_is_classified()
    {
        string folder = Path.Join(RepositoryFolder.Root, "src", "tools", "Moldau.Operations", "Diagnosing", "Rules");
        IEnumerable<string> critical =
            from file in Directory.GetFiles(folder, "*.cs").Select(static path => File.ReadAllText(path).ReplaceLineEndings("\n"))
            from member in Member().Split(file)
            where Critical().IsMatch(member)
            from Match name in Name().Matches(Name().IsMatch(member) && !Variable().IsMatch(member) ? member : file)
            select (string)typeof(RuleNames).GetField(name.Groups[1].Value)!.GetValue(null)!;

        Assert.Equal(
            string.Join(' ', KnownToBrokers.Concat(UnknownToBrokers).Concat(NeverCritical).Order(StringComparer.Ordinal)),
            string.Join(' ', critical.Distinct().Order(StringComparer.Ordinal))
        );
    }

    [Fact]
    public void Each_one_that_brokers_know_of_names_a_shipped_alert()
    {
        string[] rows = ManualPage.Read("docs/reference/doctor-rules.md").Split('\n');
        string shipped = ManualPage.Read("deploy/monitoring/alerts.yml");
        Assert.All(KnownToBrokers, rule =>
        {
            MatchCollection alerts = Alert().Matches(rows.Single(row => row.StartsWith($"| `{rule}` ", StringComparison.Ordinal)));
            Assert.NotEmpty(alerts);
            Assert.All(alerts, alert => Assert.Contains($"- alert: {alert.Groups[1].Value}\n", shipped, StringComparison.Ordinal));
        });
    }

    [GeneratedRegex(@"\n    (?=private|public)")]
    private static partial Regex Member();

    [GeneratedRegex(@"Severity\.Critical|Harm\.SeverityOf")]
    private static partial Regex Critical();

    [GeneratedRegex(@"RuleNames\.(\w+)")]
    private static partial Regex Name();

    [GeneratedRegex(@"\brule[,.]")]
    private static partial Regex Variable();

    [GeneratedRegex(@"`(Moldau\w+)`")]
    private static partial Regex Alert();
}
