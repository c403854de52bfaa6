using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Commands.Clusters.Moving;
using Moldau.Operations.Balancing;
using Moldau.Operations.Clusters;
using Moldau.Operations.Diagnosing;
using Moldau.Protocol;

namespace Moldau.Commands.Topics;

/// <summary>Plans the moves of <c>moldau topic alter --replication-factor</c>.</summary>
internal static class FactorPlan
{
    /// <summary>Shows the moves, and warns of the findings that they add. Changes nothing.</summary>
    /// <param name="session">The session.</param>
    /// <param name="topic">The topic.</param>
    /// <param name="factor">The replication factor.</param>
    /// <param name="changes">The changes of the topic's settings that follow the moves.</param>
    /// <exception cref="KafkaException">The topic does not exist, or a partition cannot get the factor.</exception>
    public static async Task<MoveRun> PrepareAsync(Session session, string topic, int factor, IReadOnlyList<ConfigChange> changes)
    {
        ClusterView view = await TopicView.ReadAsync(session, topic);
        BalancePlan plan = BalancePlanner.ChangeFactor(view.ToPlan(), view.PartitionsToPlan(), topic, factor);
        if (Obstacle(view, plan, topic, factor) is { } obstacle)
            throw new KafkaException(ErrorCode.InvalidReplicationFactor, $"nothing was changed: {obstacle}");
        if (!session.Json)
            PlanReport.Write(plan);
        return await MoveRun.PrepareAsync(
            session,
            view,
            plan,
            [.. view.Moving.Values.Where(move => move.Partition.Topic == topic)],
            changes
        );
    }

    /// <summary>Returns why a topic cannot get a replication factor, and what to do; null if the plan gives it to all partitions.</summary>
    internal static string? Obstacle(ClusterView view, BalancePlan plan, string topic, int factor)
    {
        IReadOnlyList<BalancedBroker> brokers = view.ToPlan();
        if (factor > brokers.Count)
            return $"the replication factor {factor} needs {factor} brokers, and the cluster has {brokers.Count}";
        TopicPartition[] leaderless =
        [
            .. view.Partitions.Where(each => each.Id.Topic == topic && each.State.LeaderId < 0).Select(static each => each.Id),
        ];
        if (leaderless.Length > 0)
            return $"there is no leader for {Phrases.Partitions(leaderless)}. 'moldau cluster status' shows which brokers are down";
        if (plan.Unmovable.Count == 0)
            return null;
        string names = Phrases.Partitions(plan.Unmovable);
        HashSet<int> accepted = [.. brokers.Where(static broker => broker.Use != BrokerUse.Closed).Select(static broker => broker.Id)];
        IEnumerable<int> holders = view
            .Partitions.IntersectBy(plan.Unmovable, static each => each.Id)
            .SelectMany(static each => each.State.Replicas);
        if (holders.Where(id => !accepted.Contains(id)).ToArray() is [var refused, ..])
            return $"{names} cannot change with a replica on broker {refused}, which is cordoned or not registered. "
                + $"Run first: moldau cluster drain {refused}";
        int[] unusable =
        [
            .. brokers.Where(static broker => broker.Use is BrokerUse.Unavailable or BrokerUse.Closed).Select(static broker => broker.Id),
        ];
        return $"too few brokers can take a replica of {names}, because "
            + (
                factor > brokers.Count - unusable.Length
                    ? $"these are down or cordoned: {string.Join(", ", unusable)}"
                    : "they lack the free disk space. 'moldau cluster logs' shows it"
            );
    }
}
