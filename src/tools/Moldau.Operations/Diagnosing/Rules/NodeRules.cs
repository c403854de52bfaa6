using Moldau.Operations.Alerts;
using Moldau.Operations.Diagnosing.Observing;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Applies the shipped alerts that compare one gauge of a node with a threshold.</summary>
internal static class NodeRules
{
    private static readonly (string Rule, AlertRule Alert, Remedy[] Remedies)[] Rules =
    [
        (
            RuleNames.CertificateExpires,
            SharedAlerts.CertificateExpires,
            [
                new("Issue a new one and replace the file; no restart is needed. The log of the node names it (event 82 or 237)."),
                new("For the files of 'moldau security init', run 'moldau security renew DIR', with '--ca add' if the CA expires."),
                new("If the file was replaced already, the log of the node says why it keeps the old certificate (event 83)."),
            ]
        ),
        (
            RuleNames.ReplicaFailed,
            SharedAlerts.ReplicaFailed,
            [new("The log of that node has the reason (event 72). Check the disk, and the log with 'moldau log verify'.")]
        ),
        (
            RuleNames.LogNotCompacted,
            SharedAlerts.LogNotCompacted,
            [
                new("The log of the node names the partition and the damage (event 900 or 123), and 'moldau log verify' the file."),
                new(
                    "Let the node find and repair the damage. Compaction then continues by itself. Do not delete the folder of the partition.",
                    ShellCommand.Of("cluster scrub")
                ),
            ]
        ),
    ];

    public static IEnumerable<Finding> Apply(Evidence evidence) =>
        from rule in Rules
        from report in evidence.Insight.Reports
        from gauge in report.Gauges
        where gauge.Name == rule.Alert.Measure && rule.Alert.IsRaisedBy(gauge.Value)
        // A follower that refuses the batches of a damaged leader is not to blame.
        where rule.Rule != RuleNames.ReplicaFailed || gauge.Value > DamageRules.HinderedOn(evidence, report.Node)
        select new Finding(
            rule.Rule,
            // Only the validity of a certificate becomes negative.
            gauge.Value < 0
                ? Severity.Critical
                : Severity.Warning,
            Subject.Broker(report.Node),
            $"{rule.Alert.Describe(gauge.Value, $"broker {report.Node}", gauge.Label)}.",
            rule.Remedies
        );
}
