using Moldau.Operations.Clusters;
using Moldau.Operations.Health;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Says what partitions that are not healthy mean for their users.</summary>
internal static class Harm
{
    /// <summary>Returns the partitions that lack the replica on a broker, or that it leads without serving them.</summary>
    public static PartitionStatus[] By(ClusterStatus status, int broker) =>
        [
            .. status.Partitions.Where(each =>
                each.State.Replicas.Contains(broker)
                && (!each.State.Isr.Contains(broker) || each.State.LeaderId < 0 || each.State.LeaderId == broker)
            ),
        ];

    /// <summary>Returns a sentence for each degree of harm, the worst first, each with a space in front.</summary>
    public static string Describe(IEnumerable<PartitionStatus> partitions) =>
        string.Concat(
            partitions
                .GroupBy(static each => each.Health, static each => each.Partition)
                .OrderByDescending(static same => same.Key)
                .Select(static same => $" {Meaning(same.Key)}: {Phrases.Topics(same)}.")
        );

    public static Severity SeverityOf(IEnumerable<PartitionStatus> partitions) =>
        partitions.Any(static each => each.Health > PartitionHealth.UnderReplicated) ? Severity.Critical : Severity.Warning;

    /// <summary>
    /// Returns the last resort for partitions without a leader; nothing if there are none that another replica could lead.
    /// </summary>
    public static IEnumerable<Remedy> LastResort(IEnumerable<PartitionStatus> partitions) =>
        partitions.Any(static each => each.State is { LeaderId: < 0, Replicas.Count: > 1 })
            ?
            [
                new Remedy(
                    "Only if the replicas that were in sync are lost for good, let the others lead. That gives up the newest records. An empty replica first gets those of the backup, if there is one.",
                    ShellCommand.Of("topic elect").With("--unclean")
                ),
            ]
            : [];

    /// <summary>Returns whether each replica on a broker has a running broker to go to.</summary>
    public static bool CanDrain(ClusterView view, int broker) =>
        view.Partitions.All(each =>
            !each.State.Replicas.Contains(broker) || view.Cluster.Brokers.Any(other => !each.State.Replicas.Contains(other.Id))
        );

    private static string Meaning(PartitionHealth health) =>
        health switch
        {
            PartitionHealth.Offline => "Neither readable nor writable",
            PartitionHealth.UnderMinIsr => "Refusing writes with acks=all",
            _ => "Working with fewer replicas",
        };
}
