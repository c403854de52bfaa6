using Moldau.Broker.Configuration;
using Moldau.Broker.Partitions;
using Moldau.Insight;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Demoting;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>Creates the <see cref="SurveyReport"/> of a node. Thread-safe.</summary>
internal sealed class PartitionSurvey(NodeContext node, PartitionTable hosted)
{
    /// <summary>
    /// How far a demoted replica may be behind, besides the time for which its fetch waits. A graceful shutdown waits 2.5 s for it to
    /// rejoin the ISR.
    /// </summary>
    private const long LagMs = 1500;

    /// <summary>Returns the report for a reader.</summary>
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

    // As for clients, a replica that is still being copied is not missing.
    private bool IsUnhealthy(TopicImage topic) =>
        topic.Partitions.Any(each =>
            !each.Value.HasLeader
            || each.Value.Isr.Length < each.Value.Replicas.Length - each.Value.AddingReplicas.Length
            || (each.Value.Leader == node.Options.NodeId && !hosted.TryGet(topic.Name, each.Key, out _))
        );

    // What no waiting can change is not a need, such as that of a partition with a single replica.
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
