using Moldau.Operations.Balancing;
using Moldau.Operations.Clusters;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Formats;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds brokers that are idle or carry much more than others, if moving something would help.</summary>
internal static class BalanceRules
{
    public static IEnumerable<Finding> Apply(Evidence evidence)
    {
        if (evidence.Plan is not { } plan)
            yield break;
        if (Imbalance.Of(plan) is { } imbalance)
            yield return new Finding(
                imbalance.Kind == ImbalanceKind.Idle ? RuleNames.BrokerIdle : RuleNames.LoadUneven,
                imbalance.Kind == ImbalanceKind.Leaders ? Severity.Notice : Severity.Warning,
                Subject.Broker(imbalance.Broker.Id),
                $"{imbalance.Text}.{(imbalance.BestMove(plan) is { } move ? $" {Describe(move)}." : "")}",
                [
                    new Remedy(
                        $"A rebalance changes {Numbers.Of(plan.Moves.Count, "partition")} and copies {ByteSize.Text(plan.CopiedBytes)}. It shows its plan, and asks.",
                        ShellCommand.Of("cluster rebalance").With("--throttle", "50M")
                    ),
                ]
            );
        foreach (Finding finding in OfLeaders(evidence.View))
            yield return finding;
    }

    private static string Describe(PlannedMove move) =>
        move.Added.Any()
            ? $"It helps most to move {move.Partition} from broker {string.Join(", ", move.From.Except(move.To))} to broker {string.Join(", ", move.Added)}"
            : $"It helps most to let broker {move.To[0]} lead {move.Partition}";

    // Plans count preferred leaders. After a restart a broker leads nothing, until the controller gives it its partitions back.
    private static IEnumerable<Finding> OfLeaders(ClusterView view) =>
        from partition in view.Partitions
        where partition.State.Replicas.Count > 0
        group partition by partition.State.Replicas[0] into preferred
        let lost = preferred.Where(each => each.State.LeaderId != preferred.Key).Select(static each => each.Id).ToArray()
        where lost.Length * 2 > preferred.Count()
        orderby preferred.Key
        select new Finding(
            RuleNames.LoadUneven,
            Severity.Notice,
            Subject.Broker(preferred.Key),
            $"Load is uneven: others lead {lost.Length} of the {Numbers.Count(preferred.Count(), "partition")} that broker {preferred.Key} should lead, as after a restart: {Phrases.Topics(lost)}.",
            [
                new Remedy(
                    "Give them back now. With auto.leader.rebalance.enable the controller does so within minutes.",
                    ShellCommand.Of("topic elect")
                ),
            ]
        );
}
