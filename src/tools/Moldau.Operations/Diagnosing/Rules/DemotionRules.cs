using Moldau.Insight;
using Moldau.Operations.Clusters;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Health;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds brokers and log directories that the controller has demoted, and shows their delays beside those of the others.</summary>
internal static class DemotionRules
{
    public static IEnumerable<Finding> Apply(Evidence evidence) =>
        from broker in evidence.View.Delays.OrderBy(static each => each.Key)
        from delay in broker.Value
        where delay.IsDemoted
        select Demoted(evidence.Status, broker.Key, delay);

    private static Finding Demoted(ClusterStatus status, int broker, DelayReport delay)
    {
        ClusterView view = status.View;
        string subject = delay.Directory is null
            ? $"Broker {broker} is demoted, because its process kept pausing. Longest pause in a second"
            : $"Log directory {delay.Directory} of broker {broker} is demoted, because its flushes were slow or had stalled. Time of a flush";
        IEnumerable<string> peers =
            from peer in view.Delays.OrderBy(static each => each.Key)
            let slowest = peer.Value.Where(each => (each.Directory is null) == (delay.Directory is null)).Max(static each => each.MedianMs)
            where peer.Key != broker && slowest is not null
            select $"{slowest} ms on broker {peer.Key}";
        string own = delay.MedianMs is { } ms ? $"{ms} ms here" : "not measured here lately";
        Remedy drain = new(
            "If it stays slow, give its replicas to the other brokers.",
            ShellCommand.Of("cluster drain", $"{broker}").With("--throttle", "50M")
        );
        return new Finding(
            RuleNames.BrokerDemoted,
            Severity.Warning,
            Subject.Broker(broker),
            $"{subject}: {Phrases.List(peers.Prepend(own))}."
                + Harm.Describe(Harm.By(status, broker).Where(each => each.LacksOnlyDemoted(view))),
            [
                new Remedy(
                    (
                        delay.Directory is null
                            ? "Check the machine for CPU limits, stolen CPU time and swapping."
                            : "Check the disk: it may be failing, at the limit of its volume type, or busy for another program."
                    ) + " The replicas return by themselves after 30 s to 8 minutes without such delays."
                ),
                .. Harm.CanDrain(view, broker) ? [drain] : Array.Empty<Remedy>(),
            ]
        );
    }
}
