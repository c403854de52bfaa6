using Moldau.Broker.Configuration;
using Moldau.Broker.Partitions;
using Moldau.Insight;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Demoting;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>
/// Creates the <see cref="SurveyReport"/> of a node: the health of the topics that a user may not describe, and the brokers that must not
/// stop now. Thread-safe.
/// </summary>
internal sealed class PartitionSurvey(NodeContext node, PartitionTable hosted)
{
    /// <summary>
    /// The lag, in addition to <c>replica.fetch.wait.max.ms</c>, up to which a demoted replica counts as able to rejoin the ISR. A graceful
    /// shutdown waits 2.5 s for such a replica to rejoin.
    /// </summary>
    private const long LagMs = 1500;

    /// <summary>Returns the report for a user, whose ACLs decide which topics are hidden.</summary>
    public SurveyReport Report(Access reader)
    {
        MetadataImage image = node.Metadata.Image;
        Access quiet = reader with { IsQuiet = true };
        TopicImage[] hidden =
        [
            .. image.Topics.All.Where(topic => quiet.Check(ApiKey.Metadata, ResourceType.Topic, topic.Name) != ErrorCode.None),
        ];
        return new()
        {
            HiddenTopics = hidden.Length,
            UnhealthyHiddenTopics = hidden.Count(IsUnhealthy),
            Balances = node.DynamicConfig.Current.Values.Get(MoldauKeys.AutoBalanceEnable),
            ServesMirrors = true,
            Needed =
            [
                .. from need in Needs(image)
                group need.Partition by (need.Broker, need.Lagging) into same
                select new NeededBroker(same.Key.Broker, same.Count(), $"{same.First()}", same.Key.Lagging),
            ],
        };
    }

    // A replica that a reassignment is adding does not make its partition under-replicated, as in the clients' view of health.
    private bool IsUnhealthy(TopicImage topic) =>
        topic.Partitions.Any(each =>
            !each.Value.HasLeader
            || each.Value.Isr.Length < each.Value.Replicas.Length - each.Value.AddingReplicas.Length
            || (each.Value.Leader == node.Options.NodeId && !hosted.TryGet(topic.Name, each.Key, out _))
        );

    // Returns the ISR members without which a partition would fall below min.insync.replicas. A partition with all replicas in sync is left
    // out, because waiting would not make a restart safer. Demoted replicas count as members while they keep up, because they can rejoin.
    private IEnumerable<(int Broker, TopicPartition Partition, int? Lagging)> Needs(MetadataImage image)
    {
        var settings = new TopicSettings(node.DynamicConfig);
        long withinMs = LagMs + node.Options.Values.Get(ReplicationKeys.ReplicaFetchWaitMaxMs);
        DemotionSet demotions = DemotionSet.Empty.Update(image);
        foreach (TopicImage topic in image.Topics.All)
        {
            foreach ((int number, PartitionRegistration partition) in topic.Partitions)
            {
                if (partition.Isr.Length >= partition.Replicas.Length)
                    continue;
                var name = new TopicPartition(topic.Name, number);
                int enough = Math.Min(settings.Of(image, topic.Name).MinInSyncReplicas + 1, partition.Replicas.Length);
                int[] demoted =
                [
                    .. partition.Replicas.Except(partition.Isr).Where(id => demotions.Covers(partition, id) && image.Cluster.IsActive(id)),
                ];
                int[] lagging =
                    partition.Leader == node.Options.NodeId
                        ? [.. demoted.Where(id => hosted.Of(name)?.Replicas.KeepsUp(id, withinMs) != true)]
                        : [];
                int hoped = partition.Isr.Length + demoted.Length;
                if (hoped - lagging.Length >= enough)
                    continue;
                foreach (int broker in partition.Isr)
                    yield return (broker, name, hoped >= enough ? lagging[0] : null);
            }
        }
    }
}
