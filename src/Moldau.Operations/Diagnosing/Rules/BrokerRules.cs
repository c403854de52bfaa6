using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations.Clusters;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Health;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds nodes that are down, and brokers that run but cannot be used.</summary>
internal static class BrokerRules
{
    // Every node fetches the metadata log at least twice a second, on the listener of the controllers.
    private const long RunningMs = 2000;

    private static readonly Remedy Listeners = new(
        "Set advertised.listeners in its configuration to an address at which clients and the other brokers reach it, and restart it."
    );

    public static IEnumerable<Finding> Apply(Evidence evidence)
    {
        ClusterStatus status = evidence.Status;
        Finding[] brokers = [.. OfBrokers(status)];
        return [.. OfPermission(status), .. OfQuorum(status, brokers), .. brokers, .. OfLinks(status)];
    }

    /// <summary>Returns the brokers about which there is a finding, which also names their partitions.</summary>
    public static IEnumerable<int> Troubled(ClusterStatus status) => OfBrokers(status).Select(static each => int.Parse(each.Subject.Name));

    private static IEnumerable<Finding> OfPermission(ClusterStatus status)
    {
        if (status.Failures.Values.Any(IsForbidden))
            yield return new Finding(
                RuleNames.NotPermitted,
                Severity.Warning,
                Subject.Cluster,
                "This user may not describe the cluster, so that its quorum, disks and clients were not examined.",
                [new Remedy("Let an administrator allow it.", ShellCommand.Of("acl add", "USER", "describe", "cluster"))]
            );
    }

    private static IEnumerable<Finding> OfQuorum(ClusterStatus status, Finding[] brokers)
    {
        if (status.QuorumFailure is { } failure && !AccessErrors.IsRefusal(failure.Code) && failure.Code != ErrorCode.UnsupportedVersion)
            yield return new Finding(
                RuleNames.NoController,
                Severity.Critical,
                Subject.Cluster,
                $"The cluster has no active controller, so that no leader is replaced and no topic can be changed: {failure.Message}.",
                [
                    new Remedy(
                        "Start the missing voters: more than half of them must run and reach each other. Their logs say what they wait for."
                    ),
                ]
            );
        if (status.Quorum is not { } quorum)
            yield break;
        foreach (QuorumReplica voter in quorum.Voters.Where(voter => !HealthProblems.IsActive(quorum, voter)))
        {
            if (!Array.Exists(brokers, each => each.Subject == Subject.Broker(voter.Id)))
                yield return new Finding(
                    RuleNames.VoterMissing,
                    Severity.Warning,
                    Subject.Broker(voter.Id),
                    $"Voter {voter.Id} does not follow the leader of the quorum. Without more than half of the {quorum.Voters.Count} voters there is no controller.",
                    [new Remedy("Start it, or read in its log why it does not reach the others.", ShellCommand.Of("cluster quorum"))]
                );
        }
    }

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

    private static IEnumerable<Finding> OfBrokers(ClusterStatus status)
    {
        ClusterDescription cluster = status.View.Cluster;
        foreach (BrokerEndpoint broker in cluster.Fenced)
            yield return Runs(status, broker.Id) == true
                ? Unusable(status, broker, "runs, but is fenced: it is starting, stopping, or its heartbeats do not arrive")
                : Down(status, broker.Id, $"Broker {broker.Id} ({AddressOf(broker)}) is down.");
        foreach (int id in HealthProblems.Unregistered(status.View))
            yield return Runs(status, id) == true
                ? WrongAddress(status, id, "advertises no address for the listener that this client uses")
                : Down(status, id, $"Broker {id} has replicas, but is down or was removed.");
        foreach (BrokerEndpoint broker in cluster.Brokers)
        {
            if (OfAlive(status, broker) is { } finding)
                yield return finding;
        }
    }

    private static Finding? OfAlive(ClusterStatus status, BrokerEndpoint broker)
    {
        string address = AddressOf(broker);
        if (!status.Failures.TryGetValue(broker.Id, out BrokerFailure? failure))
            return status.SharesAddress(broker) ? WrongAddress(status, broker.Id, $"advertises {address}, as another broker does") : null;
        string reason = failure.Error.Message.TrimEnd('.');
        if (IsForbidden(failure))
            return null;
        if (failure.Error.Code == ErrorCode.InconsistentClusterId)
            return WrongAddress(status, broker.Id, $"its advertised address is wrong: {reason}");
        if (failure.IsReached || failure.IsRefusal)
            return Unusable(status, broker, $"cannot be asked: {reason}");
        return Runs(status, broker.Id) switch
        {
            true => WrongAddress(status, broker.Id, $"its advertised address {address} is wrong, or blocked for this machine ({reason})"),
            false => Down(
                status,
                broker.Id,
                $"Broker {broker.Id} ({address}) is down or hangs, and the controller has not replaced it yet."
            ),
            null => Unusable(status, broker, $"does not answer ({reason}): it is down, or its advertised address is wrong"),
        };
    }

    private static Finding Down(ClusterStatus status, int broker, string text)
    {
        PartitionStatus[] harmed = Harm.By(status, broker);
        return new Finding(
            RuleNames.BrokerDown,
            Led(status, broker).Length > 0 ? Severity.Critical : Harm.SeverityOf(harmed),
            Subject.Broker(broker),
            text + Effects(status, broker),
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
            ]
        );
    }

    private static Finding WrongAddress(ClusterStatus status, int broker, string text) =>
        new(
            RuleNames.BrokerAddress,
            Severity.Critical,
            Subject.Broker(broker),
            $"Broker {broker} runs, but {text}.{Effects(status, broker)}",
            [Listeners]
        );

    private static Finding Unusable(ClusterStatus status, BrokerEndpoint broker, string text) =>
        new(
            RuleNames.BrokerUnusable,
            Led(status, broker.Id).Length > 0 ? Severity.Critical : Harm.SeverityOf(Harm.By(status, broker.Id)),
            Subject.Broker(broker.Id),
            $"Broker {broker.Id} ({AddressOf(broker)}) {text}.{Effects(status, broker.Id)}",
            [
                new Remedy(
                    "Read its log, and compare its listeners, advertised.listeners, certificates and credentials with those of the others."
                ),
            ]
        );

    private static string Effects(ClusterStatus status, int broker)
    {
        TopicPartition[] led = Led(status, broker);
        return (led.Length > 0 ? $" Out of reach, because it leads them: {Phrases.Topics(led)}." : "")
            + Harm.Describe(Harm.By(status, broker).Where(each => each.State.LeaderId != broker));
    }

    private static TopicPartition[] Led(ClusterStatus status, int broker) =>
        [.. status.View.Partitions.Where(each => each.State.LeaderId == broker).Select(static each => each.Id)];

    // Null without a quorum that could tell.
    private static bool? Runs(ClusterStatus status, int node) =>
        status.Quorum is not { } quorum
            ? null
            : quorum.LeaderId == node
                || quorum
                    .Voters.Concat(quorum.Observers)
                    .Any(each => each.Id == node && HealthProblems.SilentMs(quorum, each) <= RunningMs);

    private static bool IsForbidden(BrokerFailure failure) => failure.Error.Code == ErrorCode.ClusterAuthorizationFailed;

    private static string AddressOf(BrokerEndpoint broker) => $"{broker.Host}:{broker.Port}";
}
