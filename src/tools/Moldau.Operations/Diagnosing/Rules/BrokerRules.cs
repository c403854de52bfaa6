using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Health;
using Moldau.Protocol;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Turns the verdicts of <see cref="HealthProblems"/> on nodes into findings, with their effects and remedies.</summary>
internal static class BrokerRules
{
    private static readonly Finding NotPermitted = new(
        RuleNames.NotPermitted,
        Severity.Warning,
        Subject.Cluster,
        "This user may not describe the cluster, so that its quorum, disks and clients were not examined.",
        [new Remedy("Let an administrator allow it.", ShellCommand.Of("acl add", "USER", "describe", "cluster"))]
    );

    private static readonly Remedy StartVoters =
            new("Start the missing voters: more than half of them must run and reach each other. Their logs say what they wait for."),
        StartVoter = new("Start it, or read in its log why it does not reach the others.", ShellCommand.Of("cluster quorum")),
        Listeners =
            new(
                "Set advertised.listeners in its configuration to an address at which clients and the other brokers reach it, and restart it."
            ),
        Compare =
            new("Read its log, and compare its listeners, advertised.listeners, certificates and credentials with those of the others.");

    public static IEnumerable<Finding> Apply(Evidence evidence)
    {
        ClusterStatus status = evidence.Status;
        NodeProblem[] problems = [.. HealthProblems.OfNodes(status)];
        if (problems.Any(static each => each.Fault == NodeFault.Forbidden))
            yield return NotPermitted;
        foreach (NodeProblem problem in problems)
        {
            if (problem.IsOutage)
                yield return OfOutage(status, problem);
            else if (problem.Fault == NodeFault.NoController)
                yield return new Finding(RuleNames.NoController, Severity.Critical, Subject.Cluster, problem.Cause, [StartVoters]);
            // The finding about a broker also explains why its node is missing as a voter.
            else if (problem.Fault == NodeFault.VoterMissing && !problems.Any(other => other.IsOutage && other.Node == problem.Node))
                yield return new Finding(
                    RuleNames.VoterMissing,
                    Severity.Warning,
                    Subject.Broker(problem.Node),
                    problem.Cause,
                    [StartVoter]
                );
        }

        foreach (Finding finding in OfLinks(status))
            yield return finding;
    }

    /// <summary>Returns the brokers about which there is a finding, which also names their partitions.</summary>
    public static IEnumerable<int> Troubled(ClusterStatus status) =>
        HealthProblems.OfNodes(status).Where(static each => each.IsOutage).Select(static each => each.Node);

    private static IEnumerable<Finding> OfLinks(ClusterStatus status) =>
        from link in status.BrokenLinks
        group link by link.To ?? link.From into links
        select new Finding(
            RuleNames.BrokerAddress,
            Severity.Critical,
            Subject.Broker(links.Key),
            $"The network between the brokers is broken, so that writes with acks=all and transactions may wait: {string.Join("; ", links)}.",
            [
                new Remedy(
                    "Check the network and firewalls, and the entry for inter.broker.listener.name in advertised.listeners.",
                    ShellCommand.Of("config describe", "broker").With("--name", $"{links.Key}").With("--all")
                ),
            ]
        );

    private static Finding OfOutage(ClusterStatus status, NodeProblem problem)
    {
        int broker = problem.Node;
        PartitionStatus[] harmed = Harm.By(status, broker);
        TopicPartition[] led = [.. status.View.Partitions.Where(each => each.State.LeaderId == broker).Select(static each => each.Id)];
        string text =
            problem.Cause
            + (led.Length > 0 ? $" Out of reach, because it leads them: {Phrases.Topics(led)}." : "")
            + Harm.Describe(harmed.Where(each => each.State.LeaderId != broker));
        Severity severity = led.Length > 0 ? Severity.Critical : Harm.SeverityOf(harmed);
        return problem.Fault switch
        {
            NodeFault.WrongAddress => new Finding(RuleNames.BrokerAddress, Severity.Critical, Subject.Broker(broker), text, [Listeners]),
            NodeFault.Unusable => new Finding(RuleNames.BrokerUnusable, severity, Subject.Broker(broker), text, [Compare]),
            _ => new Finding(RuleNames.BrokerDown, severity, Subject.Broker(broker), text, RemediesForDown(status, broker, harmed)),
        };
    }

    private static Remedy[] RemediesForDown(ClusterStatus status, int broker, PartitionStatus[] harmed) =>
        [
            new Remedy("Read its log, and start it: its replicas catch up without help."),
            Harm.CanDrain(status.View, broker)
                ? new Remedy(
                    "If it will not come back, give its replicas to the other brokers.",
                    ShellCommand.Of("cluster drain", $"{broker}")
                )
                : new Remedy(
                    $"If it will not come back, start another node with node.id={broker} and empty, formatted directories: it copies what other replicas have."
                ),
            .. Harm.LastResort(harmed),
        ];
}
