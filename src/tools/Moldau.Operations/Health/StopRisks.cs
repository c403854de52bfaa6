using Moldau.Client.Admin;
using Moldau.Insight;
using Moldau.Operations.Formats;

namespace Moldau.Operations.Health;

/// <summary>Finds what stopping a node would make unavailable, unless other nodes recover first.</summary>
internal static class StopRisks
{
    /// <summary>
    /// Returns the risks as sentences; empty if the node can stop. What no waiting can change is not a risk, such as a partition with a
    /// single replica.
    /// </summary>
    /// <exception cref="Client.KafkaException">Not all brokers report the risks, and the user does not see all topics.</exception>
    public static List<string> Of(ClusterStatus status, int node)
    {
        // Until it is fenced, a broker that has died still counts as in sync.
        List<string> risks =
        [
            .. status.View.Unreachable.Where(broker => broker != node).Select(static broker => $"broker {broker} does not answer"),
        ];
        bool isReported = status.View.Reports.Count > 0 && status.View.Directories.Keys.All(status.View.Reports.ContainsKey);
        risks.AddRange(isReported ? Reported(status.View.Reports.Values, node) : Inferred(status, node));
        if (status.Quorum is { } quorum && HoldsMajority(status, quorum, node))
            risks.Add("the KRaft quorum would lose its majority");
        return risks;
    }

    /// <summary>As <see cref="Of"/>, but counts only the voters that go on fetching. Whatever approves a stop asks this.</summary>
    /// <exception cref="Client.KafkaException">As for <see cref="Of"/>, or the quorum does not answer.</exception>
    public static async Task<List<string>> ConfirmAsync(IClusterAccess cluster, ClusterStatus status, int node)
    {
        if (status.QuorumFailure is { } failure)
            throw failure;
        List<string> risks = Of(status, node);
        return risks.Count == 0 && status.Quorum is { } quorum && quorum.Voters.Any(voter => voter.Id == node)
            ? Of(status with { Quorum = await VoterWatch.ConfirmAsync(cluster, quorum, node) }, node)
            : risks;
    }

    private static IEnumerable<string> Reported(IEnumerable<SurveyReport> reports, int node) =>
        from need in reports.SelectMany(static report => report.Needed)
        where need.Broker == node
        group need by need.Lagging into same
        orderby same.Key
        select same.Key is { } lagging
            ? Shortage(same.Sum(static each => each.Partitions), same.First().Example)
                + $", because the demoted broker {lagging} does not keep up"
            : Shortage(same.Max(static each => each.Partitions), same.First().Example);

    // For brokers of Apache Kafka and of earlier releases. Nobody tells whether a demoted replica keeps up, so none counts.
    private static string[] Inferred(ClusterStatus status, int node)
    {
        if (status.View.Hidden is { } hidden)
            throw hidden;
        PartitionStatus[] reduced =
        [
            .. status.Partitions.Where(each => each.State.Isr.Contains(node) && each.State.Isr.Count < each.State.Replicas.Count),
        ];
        if (Array.Find(reduced, each => !status.MinIsr.ContainsKey(each.Partition.Topic)) is { } unknown)
            return [ClusterStatus.ExplainUnknownMinIsr(unknown.Partition.Topic)];
        PartitionStatus[] needed = Array.FindAll(reduced, each => each.State.Isr.Count <= status.MinIsr[each.Partition.Topic]);
        return needed.Length == 0 ? [] : [Shortage(needed.Length, $"{needed[0].Partition}")];
    }

    private static string Shortage(int partitions, string example) =>
        $"{Numbers.Of(partitions, "partition")} would be below min.insync.replicas, such as {example}";

    private static bool HoldsMajority(ClusterStatus status, QuorumDescription quorum, int node)
    {
        int majority = (quorum.Voters.Count / 2) + 1;
        QuorumReplica[] others = [.. quorum.Voters.Where(voter => voter.Id != node)];
        int active = others.Count(voter =>
            HealthProblems.IsActive(quorum, voter) && status.View.Cluster.Fenced.All(broker => broker.Id != voter.Id)
        );
        return others.Length < quorum.Voters.Count && others.Length >= majority && active < majority;
    }
}
