using Moldau.Operations.Clusters;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Health;
using Moldau.Protocol;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds partitions that are not healthy although their brokers and disks are, and moves that cannot end.</summary>
internal static class PartitionRules
{
    public static IEnumerable<Finding> Apply(Evidence evidence)
    {
        ClusterStatus status = evidence.Status;
        HashSet<PartitionStatus> explained =
        [
            .. BrokerRules.Troubled(status).Union(DiskRules.Troubled(status)).SelectMany(id => Harm.By(status, id)),
            .. status.Partitions.Where(each => each.LacksOnlyDemoted(status.View)),
        ];
        HashSet<TopicPartition> hindered = [.. TierRules.Hindered(evidence), .. DamageRules.Hindered(evidence)];
        PartitionStatus[] others = [.. status.Partitions.Where(each => !explained.Contains(each) && !hindered.Contains(each.Partition))];
        if (others.Length > 0)
            yield return UnreachedLeader(status.View, others) ?? Unhealthy(evidence, others);
        ClusterView view = status.View;
        HashSet<int> alive = [.. view.Cluster.Brokers.Select(static broker => broker.Id)];
        if (MoveObstacles.Of([.. view.Moving.Values], alive, OngoingReassignments.LeaderlessOf(view.Topics)) is { } obstacles)
            yield return Stuck(view.Moving.Keys, obstacles);
    }

    /// <summary>Returns the finding about moves that cannot end.</summary>
    public static Finding Stuck(IEnumerable<TopicPartition> partitions, MoveObstacles obstacles) =>
        new(
            RuleNames.MoveStuck,
            Severity.Warning,
            Subject.Cluster,
            $"The moves of {Phrases.Topics(partitions)} cannot end.",
            [new Remedy(obstacles.Explain()), new Remedy("Or cancel all moves.", ShellCommand.Of("cluster rebalance").With("--cancel"))]
        );

    // One follower may just be slow. If several are behind only in the partitions of one leader, they probably cannot connect to it.
    private static Finding? UnreachedLeader(ClusterView view, PartitionStatus[] partitions)
    {
        int leader = partitions[0].State.LeaderId;
        int[] late = LateBrokers(partitions);
        if (late.Length < 2 || !partitions.All(each => each.State.LeaderId == leader && each.State.Isr is [var only] && only == leader))
            return null;
        if (partitions.Any(each => view.Moving.ContainsKey(each.Partition)))
            return null;
        return new Finding(
            RuleNames.BrokerAddress,
            Harm.SeverityOf(partitions),
            Subject.Broker(leader),
            $"Broker {leader} runs, but brokers {string.Join(", ", late)} do not copy what it leads: the address that it advertises to them "
                + $"is probably wrong or blocked.{Harm.Describe(partitions)}",
            [
                new Remedy(
                    "Their logs name the address and the error (event 70). Correct its entry for inter.broker.listener.name in "
                        + "advertised.listeners, and restart it.",
                    ShellCommand.Of("config describe", "broker").With("--name", $"{leader}").With("--all")
                ),
                new Remedy("If they have only just restarted, wait until their lag is 0.", ShellCommand.Of("cluster status")),
            ]
        );
    }

    private static int[] LateBrokers(PartitionStatus[] partitions) =>
        [.. partitions.SelectMany(static each => each.State.Replicas.Except(each.State.Isr)).Distinct().Order()];

    private static Finding Unhealthy(Evidence evidence, PartitionStatus[] partitions)
    {
        int[] late = LateBrokers(partitions);
        bool isThrottled = partitions.Any(each =>
            evidence.Settings.GetValueOrDefault((each.Partition.Topic, TopicKeys.Throttled), "").Length > 0
        );
        string cause =
            late.Length == 0
                ? "Partitions are not served although their brokers run."
                : $"Replicas on {(late.Length == 1 ? "broker" : "brokers")} {string.Join(", ", late)} are not in sync{(isThrottled ? ", and their replication is throttled" : "")}.";
        Remedy lift = new("Remove the limits. That also cancels moves in progress.", ShellCommand.Of("cluster rebalance").With("--cancel"));
        return new Finding(
            RuleNames.PartitionsUnhealthy,
            Harm.SeverityOf(partitions),
            late is [int only] ? Subject.Broker(only) : Subject.Cluster,
            cause + Harm.Describe(partitions),
            [
                .. isThrottled ? [lift] : Array.Empty<Remedy>(),
                new Remedy(
                    "After a restart, wait until the lag of the broker is 0. Otherwise its log says why: it may be too slow, or not reach the leaders.",
                    ShellCommand.Of("cluster status")
                ),
                .. Harm.LastResort(partitions),
            ]
        );
    }
}
